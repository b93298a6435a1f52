/** Users or roles by name, each with its record in the store. */

import { assert } from "../../base/assert.js";
import type { Revision } from "../../base/brand.js";
import { LargeMap } from "../../base/collections/large-map.js";
import type { StateRecords } from "../../base/state-records.js";

interface Row<Item> {
  readonly item: Item;
  readonly recordKey: string;
  readonly memoryBytes: number;
}

interface RecordCodec<Item> {
  readonly encode: (item: Item) => Uint8Array;
  readonly decode: (bytes: Uint8Array) => Item;
  /** The memory of its list of roles or permissions, beside their names and keys. */
  readonly listBytes: (item: Item) => number;
}

/** A user, a role or a permission, beside its names and keys. */
export const itemBytes = 600;

export class StoredTable<Item extends { readonly name: string }> {
  private readonly rows = new LargeMap<string, Row<Item>>();
  private sorted: readonly string[] | undefined;
  /** The memory of all items, for admission and the metrics. */
  memoryBytes = 0;
  /** The length of all names together. */
  nameCharacters = 0;

  constructor(
    private readonly prefix: string,
    private readonly codec: RecordCodec<Item>,
    private readonly records: StateRecords,
  ) {
    for (const [recordKey, bytes] of records.listState(prefix))
      this.keep(codec.decode(bytes), recordKey, bytes);
  }

  get(name: string): Item | undefined {
    return this.rows.get(name)?.item;
  }

  /** The sorted names. Each listing is a log entry that all members apply, so the list is kept until a name is added or removed. */
  names(): readonly string[] {
    this.sorted ??= sortedNames([...this.rows.keys()]);
    return this.sorted;
  }

  /** The revision that `set` got for the new item. 0 for one from a file of etcd, which does not record that. Undefined without the item. */
  addedRevision(name: string): Revision | undefined {
    const row = this.rows.get(name);
    return row && (Number(row.recordKey.slice(this.prefix.length)) || 0);
  }

  memoryBytesOf(name: string): number {
    return this.rows.get(name)?.memoryBytes ?? 0;
  }

  *all(): Iterable<Item> {
    for (const { item } of this.rows.values()) yield item;
  }

  /**
   * Adds or replaces the item with this name. A new record is named after the revision, which adds only one item. A name can
   * be longer than the key of a record.
   */
  set(item: Item, revision: Revision): void {
    const recordKey = this.rows.get(item.name)?.recordKey ?? this.prefix + revision;
    const bytes = this.codec.encode(item);
    this.keep(item, recordKey, bytes);
    this.records.setState(recordKey, bytes);
  }

  delete(name: string): void {
    const row = this.rows.get(name);
    if (row === undefined) return;
    this.rows.delete(name);
    this.sorted = undefined;
    this.count(row, -1);
    assert(this.rows.size > 0 || this.memoryBytes === 0, "the memory of a table is that of its rows");
    this.records.setState(row.recordKey, undefined);
  }

  private keep(item: Item, recordKey: string, encoded: Uint8Array): void {
    // It is kept encoded and decoded, and a decoded character can take two bytes.
    const memoryBytes = itemBytes + this.codec.listBytes(item) + 3 * encoded.length;
    const row = { item, recordKey, memoryBytes };
    const before = this.rows.get(item.name);
    if (before === undefined) this.sorted = undefined;
    else this.count(before, -1);
    this.count(row, 1);
    this.rows.set(item.name, row);
  }

  private count({ item: { name }, memoryBytes }: Row<Item>, sign: 1 | -1): void {
    this.memoryBytes += sign * memoryBytes;
    this.nameCharacters += sign * name.length;
  }
}

/** Sorts in the order of their UTF-8 bytes, as in etcd. That is the order of their code points, so no name is copied. */
export function sortedNames(names: readonly string[]): readonly string[] {
  return [...names].sort((a, b) => {
    let at = 0;
    while (at < a.length && a.charCodeAt(at) === b.charCodeAt(at)) at++;
    return (a.codePointAt(at) ?? -1) - (b.codePointAt(at) ?? -1);
  });
}
