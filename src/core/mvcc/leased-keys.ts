/**
 * The lease of every key that has one. With it, a put or delete can detach its key from the old lease without
 * reading the old pair. The lease module stores the other direction (see LeaseBook).
 */
import { assert } from "../../base/assert.js";
import type { LeaseId } from "../../base/brand.js";
import { KeyMap } from "../../base/key-map.js";
import { limits } from "../../base/limits.js";
import type { Steps } from "../../base/steps.js";
import type { LeaseBook } from "./contract.js";

export class LeasedKeys {
  /** False if no revision in the store has a lease, so that reads need not look for one. */
  wasUsed = false;
  private readonly leaseByKey = new KeyMap<LeaseId>();
  /** True while a transaction runs whose part so far nobody may see. */
  private isHidden = false;
  /** The keys that it has moved, with their lease before it. */
  private hidden: KeyMap<LeaseId> | undefined;

  constructor(private readonly book: LeaseBook) {}

  /** The number of keys that have a lease. */
  get count(): number {
    return this.leaseByKey.size;
  }

  /** Their length together. */
  get keyBytes(): number {
    return this.leaseByKey.keyBytes;
  }

  exists(lease: LeaseId): boolean {
    return this.book.exists(lease);
  }

  /** Returns the lease of the newest revision of `key`; 0: none. */
  leaseOf(key: string): LeaseId {
    return this.leaseByKey.get(key) ?? 0n;
  }

  /** From now on, `keysOf` does not change until `show`. */
  hide(): void {
    assert(this.hidden === undefined, "one transaction runs at a time");
    this.isHidden = true;
  }

  show(): void {
    this.isHidden = false;
    this.hidden = undefined;
  }

  /** The keys of `lease` in no particular order, as at the revision of the store. */
  keysOf(lease: LeaseId): readonly string[] {
    const keys = this.book.keysOf(lease);
    const { hidden } = this;
    if (hidden === undefined) return keys;
    const moved = [...hidden].filter(([, before]) => before === lease).map(([key]) => key);
    return keys.filter((key) => hidden.get(key) === undefined).concat(moved);
  }

  /** Detaches `key` from its lease and attaches it to `lease`, which must exist; 0: to none. */
  move(key: string, lease: LeaseId): void {
    if (lease === 0n && this.leaseByKey.isEmpty) return;
    const before = this.leaseByKey.get(key) ?? 0n;
    if (before === lease) return;
    if (this.isHidden) {
      this.hidden ??= new KeyMap();
      if (this.hidden.get(key) === undefined) this.hidden.set(key, before);
    }
    if (before !== 0n) this.book.detach(before, key);
    if (lease === 0n) {
      this.leaseByKey.delete(key);
      return;
    }
    this.wasUsed = true;
    this.leaseByKey.set(key, lease);
    this.book.attach(lease, key);
  }

  /** Like `move`, but does not change the book: during a restore the newest revision of a key is not known yet. */
  restore(key: string, lease: LeaseId): void {
    if (lease !== 0n) {
      this.wasUsed = true;
      this.leaseByKey.set(key, lease);
    } else if (!this.leaseByKey.isEmpty) this.leaseByKey.delete(key);
  }

  /** Attaches all restored keys to their leases. A key whose lease has ended in the meantime gets none. */
  *finishRestore(): Steps<void> {
    let attached = 0;
    for (const [key, lease] of this.leaseByKey) {
      if (++attached % limits.sliceKeysMax === 0) yield;
      if (this.book.exists(lease)) this.book.attach(lease, key);
      else this.leaseByKey.delete(key);
    }
  }
}
