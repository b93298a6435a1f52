/** A leaf of the key tree: a page of keys (key-page.ts) with their revisions (key-revisions.ts). */
import { assert } from "../../../base/assert.js";
import type { Revision } from "../../../base/brand.js";
import type { KeyId } from "../contract.js";
import type { Arena } from "./arena.js";
import { KeyNode } from "./key-branch.js";
import { copyPart } from "./key-bytes.js";
import { KeyHistory } from "./key-history.js";
import { KeyPage } from "./key-page.js";
import { RevisionReader, revisionBytesMax, type SizedRevision, writeRevision } from "./key-revisions.js";

/** A put that finds so many bytes of revisions in the page, about ten revisions, moves them to the key's history. */
const recentBytesMax = 96;
const afterAllSubs = Number.POSITIVE_INFINITY;

const reader = new RevisionReader();
const encoded = new Uint8Array(revisionBytesMax);

/** What the revisions of one key take, in bytes of keys and values. `KeyLeaf.useAt` sets it. */
export class KeyUse {
  /** The size of the newest revision; 0 if the key does not exist. */
  bytes = 0;
  /** The size of the revisions before it, which the next compaction drops. */
  olderBytes = 0;
  /** The newest revision, which may be a tombstone. */
  main: Revision = 0;
  exists = false;
}

/** Gets each revision that a compaction removes from the index. */
export type DropListener = (main: Revision, sub: number) => void;

/** A revision that a method returns is valid until the next call on any leaf. */
export class KeyLeaf extends KeyNode {
  page = new KeyPage();
  /** No compaction below this revision drops anything here. */
  prunableFrom: Revision = Number.POSITIVE_INFINITY;
  previous: KeyLeaf | undefined = undefined;
  next: KeyLeaf | undefined = undefined;
  private histories: Map<KeyId, KeyHistory> | undefined = undefined;

  /** `number` names the leaf outside the heap. */
  constructor(readonly number: number) {
    super();
  }

  get firstPage(): KeyPage {
    return this.page;
  }

  /** Adds a key with its first revision. */
  insert(slot: number, key: string, id: KeyId, revision: SizedRevision, arena: Arena): void {
    const { page } = this;
    const length = writeRevision(encoded, revision);
    page.insert(slot, key, id, length, arena);
    copyPart(encoded, 0, length, page.bytes, page.revisionsStart(slot));
    if (revision.version === 0) this.prunableAt(revision.main);
  }

  /** Adds the newest revision of a key. A full member must be able to delete all its keys, so a delete takes only its own few bytes. */
  add(slot: number, revision: SizedRevision, arena: Arena): void {
    const { page } = this;
    const recentBytes = page.entryEnd(slot) - page.revisionsStart(slot);
    const retires = recentBytes >= recentBytesMax && !(revision.version === 0 && this.isLive(slot));
    if (retires) this.retire(slot, arena);
    this.write(slot, retires ? recentBytes : 0, revision, arena);
    this.prunableAt(revision.main);
  }

  /** Replaces the only revision of a key. */
  replace(slot: number, revision: SizedRevision, arena: Arena): void {
    const { end } = this.newest(slot);
    assert(end === this.page.entryEnd(slot), "a replaced revision is the only one of its key");
    this.write(slot, end - this.page.revisionsStart(slot), revision, arena);
    if (revision.version === 0) this.prunableAt(revision.main);
  }

  /** False if the newest revision is a tombstone. Its version is its first byte. */
  isLive(slot: number): boolean {
    return this.page.bytes[this.page.revisionsStart(slot)] !== 0;
  }

  newest(slot: number): RevisionReader {
    reader.read(this.page.bytes, this.page.revisionsStart(slot));
    return reader;
  }

  /** Returns the newest revision at or below `atMain`, which may be a tombstone. Those of `atMain` count only below `subEnd`. */
  revisionAt(slot: number, atMain: Revision, subEnd = afterAllSubs): RevisionReader | undefined {
    return this.newest(slot).isBefore(atMain, subEnd) ? reader : this.olderAt(slot, atMain, subEnd);
  }

  /** Returns the first revision of a key from `fromMain` on; Infinity if there is none. */
  firstChangeFrom(slot: number, fromMain: Revision): Revision {
    let first = Number.POSITIVE_INFINITY;
    this.newest(slot);
    do {
      if (reader.main < fromMain) return first;
      first = reader.main;
    } while (this.readOlder(slot));
    const history = this.historyAt(slot);
    if (history === undefined) return first;
    const row = history.find(fromMain, 0, reader) + 1;
    if (row === history.count) return first;
    history.read(row, reader);
    return reader.main;
  }

  /** Sets `use` to what the key of `slot` takes at `atMain`. Returns false if it was created later. */
  useAt(slot: number, atMain: Revision, use: KeyUse): boolean {
    if (this.revisionAt(slot, atMain) === undefined) return false;
    use.main = reader.main;
    use.exists = reader.version > 0;
    use.bytes = reader.sizeBytes;
    // A tombstone is stored with its key.
    const keyBytes = this.page.keyLength(slot);
    const stored = (): number => (reader.main > atMain ? 0 : reader.sizeBytes || keyBytes);
    use.olderBytes = use.exists ? 0 - stored() : 0;
    this.newest(slot);
    do use.olderBytes += stored();
    while (this.readOlder(slot));
    const history = this.historyAt(slot);
    for (let row = 0; history !== undefined && row < history.count; row++) {
      history.read(row, reader);
      use.olderBytes += stored();
    }
    return true;
  }

  /** Call it after the key `id` has moved here from the page of `source`. */
  takeHistory(id: KeyId, source: KeyLeaf): void {
    this.prunableAt(source.prunableFrom);
    const history = source.histories?.get(id);
    if (history === undefined) return;
    source.forgetHistory(id);
    this.histories ??= new Map();
    this.histories.set(id, history);
  }

  /**
   * Does a part of the work of `prune`: drops up to `rowsMax` of the oldest revisions of long histories. Returns true when at most one chunk
   * of each is left to drop.
   */
  trimHistories(compacted: Revision, rowsMax: number, dropped: DropListener, arena: Arena): boolean {
    let left = rowsMax;
    for (const history of this.histories?.values() ?? []) {
      if (history.sealedRows === 0) continue;
      const rows = Math.min(deadRows(history, compacted), history.sealedRows, left);
      dropRows(history, rows, dropped, arena);
      left -= rows;
      if (left === 0) return false;
    }
    return true;
  }

  /** Drops the revisions that no read at `compacted` or later can see. `removed` gets each key that has none left, with its last one. */
  prune(
    compacted: Revision,
    dropped: DropListener,
    removed: (id: KeyId, main: Revision) => void,
    arena: Arena,
  ): void {
    const { page } = this;
    const keptBytes: number[] = [];
    this.prunableFrom = Number.POSITIVE_INFINITY;
    for (let slot = 0; slot < page.size; slot++) {
      keptBytes.push(this.pruneKey(slot, compacted, dropped, arena));
      if (keptBytes[slot] === 0) removed(page.idAt(slot), this.newest(slot).main);
    }
    page.truncate(keptBytes, arena);
    assert(this.live <= page.size, "a compaction drops no key that exists");
    if (this.live < page.size || this.histories !== undefined) this.prunableAt(compacted + 1);
  }

  protected countParts(start: string | undefined, end: string | undefined, atMain: Revision): number {
    const { page } = this;
    const first = start === undefined ? 0 : page.lowerBound(start);
    const stop = page.lowerBound(end);
    const isNewest = this.changedMain <= atMain;
    if (isNewest && this.live === page.size) return stop - first;
    let live = 0;
    for (let slot = first; slot < stop; slot++)
      if (isNewest ? this.isLive(slot) : (this.revisionAt(slot, atMain)?.version ?? 0) > 0) live++;
    return live;
  }

  protected bytesOfParts(start: string | undefined, end: string | undefined): number {
    const stop = this.page.lowerBound(end);
    let bytes = 0;
    for (let slot = this.page.lowerBound(start ?? ""); slot < stop; slot++)
      bytes += this.newest(slot).sizeBytes;
    return bytes;
  }

  private write(slot: number, removedBytes: number, revision: SizedRevision, arena: Arena): void {
    const { page } = this;
    const length = writeRevision(encoded, revision);
    if (length !== removedBytes) page.splice(slot, removedBytes, length, arena);
    copyPart(encoded, 0, length, page.bytes, page.revisionsStart(slot));
  }

  private prunableAt(main: Revision): void {
    this.prunableFrom = Math.min(this.prunableFrom, main);
  }

  /** Reads the revision before the one that was read last. False if the page has no more. */
  private readOlder(slot: number): boolean {
    if (reader.end === this.page.entryEnd(slot)) return false;
    reader.read(this.page.bytes, reader.end);
    return true;
  }

  private olderAt(slot: number, atMain: Revision, subEnd: number): RevisionReader | undefined {
    while (this.readOlder(slot)) if (reader.isBefore(atMain, subEnd)) return reader;
    return (this.historyAt(slot)?.find(atMain, subEnd, reader) ?? -1) < 0 ? undefined : reader;
  }

  private historyAt(slot: number): KeyHistory | undefined {
    return this.histories?.get(this.page.idAt(slot));
  }

  private forgetHistory(id: KeyId): void {
    this.histories?.delete(id);
    if (this.histories?.size === 0) this.histories = undefined;
  }

  /** Copies the recent revisions of a key to its history. */
  private retire(slot: number, arena: Arena): void {
    const history = this.historyAt(slot) ?? new KeyHistory();
    this.histories ??= new Map();
    this.histories.set(this.page.idAt(slot), history);
    let rows = 1;
    for (this.newest(slot); this.readOlder(slot);) rows++;
    history.extend(rows, arena);
    let row = history.count - 1;
    for (history.set(row, this.newest(slot)); this.readOlder(slot);) history.set(--row, reader);
  }

  /** Returns how many bytes of the key's recent revisions stay. */
  private pruneKey(slot: number, compacted: Revision, dropped: DropListener, arena: Arena): number {
    const start = this.page.revisionsStart(slot);
    let keptBytes = 0;
    let isReplaced = false;
    this.newest(slot);
    do {
      if (isReplaced || reader.isTombstoneBelow(compacted)) dropped(reader.main, reader.sub);
      else {
        if (keptBytes > 0) this.prunableAt(compacted + 1);
        keptBytes = reader.end - start;
      }
      isReplaced = reader.main <= compacted;
    } while (this.readOlder(slot));
    const history = this.historyAt(slot);
    if (history === undefined) return keptBytes;
    const rows = isReplaced ? history.count : deadRows(history, compacted);
    dropRows(history, rows, dropped, arena);
    if (history.count === 0) this.forgetHistory(this.page.idAt(slot));
    return keptBytes;
  }
}

function dropRows(history: KeyHistory, rows: number, dropped: DropListener, arena: Arena): void {
  for (let row = 0; row < rows; row++) {
    history.read(row, reader);
    dropped(reader.main, reader.sub);
  }
  history.dropFirst(rows, arena);
}

/** The last row is dead too if one of the key's recent revisions is at or below `compacted`. */
function deadRows(history: KeyHistory, compacted: Revision): number {
  const seen = history.find(compacted, afterAllSubs, reader);
  return seen < 0 || reader.isTombstoneBelow(compacted) ? seen + 1 : seen;
}
