/**
 * The lease of every key that has one, and the keys of every lease. With it, a put or delete can detach its key from the old lease
 * without reading the old pair. The keys of a lease form a ring in a table outside the heap, and the lease knows the first (LeaseBook).
 */
import { assert } from "../../../base/assert.js";
import type { LeaseId } from "../../../base/brand.js";
import { type KeyInterval, keyAfter, keyAlone } from "../../../base/collections/key-interval.js";
import type { KeyId, KeyRing, LeaseBook } from "../contract.js";
import type { KeyIndex } from "./key-index.js";
import type { KeyTable } from "./key-table.js";

const column = { next: 0, previous: 1, leaseLow: 2, leaseHigh: 3 } as const;
/** Converts a lease ID to two columns and back. */
const halves = new DataView(new ArrayBuffer(8));

/** What a running transaction has changed. It may detach millions of keys, but attaches only those that its request names. */
class AttachmentChanges {
  readonly attached = new Set<KeyId>();
  /** Keys that had a lease before it, and that lease for each. */
  readonly detached: KeyId[] = [];
  readonly detachedFrom: KeyRing[] = [];
}

export class LeasedKeys {
  /** False if no revision in the store has a lease, so that reads need not look for one. */
  wasUsed = false;
  /** The number of keys that have a lease. */
  count = 0;
  /** Their length together. */
  keyBytes = 0;
  /** True while a transaction runs whose part so far nobody may see. */
  private isHidden = false;
  private hidden: AttachmentChanges | undefined;

  constructor(
    private readonly book: LeaseBook,
    private readonly index: KeyIndex,
  ) {}

  exists(lease: LeaseId): boolean {
    return this.book.find(lease) !== undefined;
  }

  /** Returns the lease of the newest revision of a key; 0: none. */
  leaseOf(id: KeyId): LeaseId {
    const { rows } = this;
    if (this.count === 0 || rows.get(id, column.next) === 0) return 0n;
    halves.setInt32(0, rows.get(id, column.leaseHigh));
    halves.setInt32(4, rows.get(id, column.leaseLow));
    return halves.getBigInt64(0);
  }

  /** From now on, `idsOf` does not change until `show`. */
  hide(): void {
    assert(this.hidden === undefined, "one transaction runs at a time");
    this.isHidden = true;
  }

  show(): void {
    this.isHidden = false;
    this.hidden = undefined;
  }

  /** The keys of `lease` in no particular order, as at the revision of the store. None if it does not exist. */
  idsOf(lease: LeaseId): readonly KeyId[] {
    const ring = this.book.find(lease);
    if (ring === undefined) return [];
    const { hidden, rows } = this;
    const ids = hidden?.detached.filter((_, at) => hidden.detachedFrom[at] === ring) ?? [];
    for (let id = ring.firstKey, left = ring.keyCount; left > 0; id = rows.get(id, column.next), left--)
      if (hidden?.attached.has(id) !== true) ids.push(id);
    return ids;
  }

  /**
   * True if each key of a lease lies in a range that `holds`, after the part of a transaction that has run. To copy every key out of the
   * index is slow, and usually one permission covers them all.
   */
  everyKey(ring: KeyRing, holds: (range: KeyInterval) => boolean): boolean {
    if (ring.keyCount > 1 && holds(this.boundsOf(ring))) return true;
    for (let id = ring.firstKey, left = ring.keyCount; left > 0; id = this.rows.get(id, column.next), left--)
      if (!holds(keyAlone(this.index.keyOf(id)))) return false;
    return true;
  }

  /** Detaches a key from its lease and attaches it to `lease`, which must exist; 0: to none. */
  move(id: KeyId, lease: LeaseId): void {
    const before = this.leaseOf(id);
    if (before === lease) return;
    if (this.isHidden) this.hidden ??= new AttachmentChanges();
    if (before !== 0n) this.detach(id, before);
    if (lease !== 0n) this.attach(id, lease);
  }

  /** The same for a stored revision. A key whose lease has ended in the meantime gets none. */
  restore(id: KeyId, lease: LeaseId): void {
    this.wasUsed ||= lease !== 0n;
    this.move(id, lease !== 0n && this.exists(lease) ? lease : 0n);
  }

  private get rows(): KeyTable {
    return this.index.leaseRows;
  }

  /** The smallest interval with all keys of a lease, which must have one. */
  private boundsOf(ring: KeyRing): KeyInterval {
    const { index, rows } = this;
    let lowest = ring.firstKey;
    let highest = rows.get(lowest, column.previous);
    for (let id = ring.firstKey, left = ring.keyCount; left > 0; id = rows.get(id, column.next), left--) {
      if (index.compare(id, lowest) < 0) lowest = id;
      if (index.compare(id, highest) > 0) highest = id;
    }
    return { start: index.keyOf(lowest), end: keyAfter(index.keyOf(highest)) };
  }

  private attach(id: KeyId, lease: LeaseId): void {
    const { rows } = this;
    const ring = this.book.find(lease);
    assert(ring !== undefined, "a key is put on a lease that exists");
    rows.add(id, id);
    halves.setBigInt64(0, lease);
    rows.set(id, column.leaseHigh, halves.getInt32(0));
    rows.set(id, column.leaseLow, halves.getInt32(4));
    if (ring.keyCount === 0) ring.firstKey = id;
    else this.link(rows.get(ring.firstKey, column.previous), id);
    this.link(id, ring.firstKey);
    this.tally(id, ring, 1);
    this.wasUsed = true;
    this.hidden?.attached.add(id);
  }

  private detach(id: KeyId, lease: LeaseId): void {
    const { rows, hidden } = this;
    const ring = this.book.find(lease);
    assert(ring !== undefined, "a lease outlives its keys");
    const next = rows.get(id, column.next);
    this.link(rows.get(id, column.previous), next);
    if (ring.firstKey === id) ring.firstKey = next;
    rows.remove(id);
    this.tally(id, ring, -1);
    if (hidden === undefined || hidden.attached.has(id)) return;
    hidden.detached.push(id);
    hidden.detachedFrom.push(ring);
  }

  private link(previous: KeyId, next: KeyId): void {
    this.rows.set(previous, column.next, next);
    this.rows.set(next, column.previous, previous);
  }

  private tally(id: KeyId, ring: KeyRing, change: 1 | -1): void {
    ring.keyCount += change;
    this.count += change;
    this.keyBytes += change * this.index.keyLength(id);
  }
}
