/**
 * Names the lock keys of a session, and recognizes them later among the other keys of its lease.
 *
 *     job/694d9b1c            as in Go. The program may have such keys too, so the session remembers which ones it has released
 *     job/694d9b1c/k3f9x2-7   while that name is not free. The random part shows that this session has made the key
 *
 * A session may release millions of names. Of the older ones it keeps only the highest create revision, and as exceptions the program's
 * own keys of that form.
 */
import { clientLimits } from "../limits.js";

export class KeyNames {
  /** The highest create revision of all keys that the session has released. */
  newestRevision = 0n;
  /** The highest create revision of a released key, by name without its suffix. The least recently released name comes first. */
  readonly released = new Map<string, bigint>();
  /** The highest create revision among the names that were dropped from `released`. */
  private forgottenRevision = -1n;
  /** The program's keys with the form of a lock key, when names were last dropped. */
  private foreign = new Set<string>();
  private readonly mark = Math.floor(Math.random() * 2 ** 32).toString(36);
  private readonly suffix = new RegExp(`/${this.mark}-\\d+$`);
  private count = 0;

  constructor(private readonly lease: bigint) {}

  /** A name for a new key in the queue with this prefix. */
  next(prefix: string, isFree: (name: string) => boolean): string {
    // As the server returns it: a lone surrogate has no UTF-8. A negative lease id keeps its sign, as in Go.
    const name = Buffer.from(prefix).toString() + this.lease.toString(16);
    return isFree(name) ? name : `${name}/${this.mark}-${++this.count}`;
  }

  /** The key is about to be deleted. A failover or a restore can bring it back. */
  release(name: string, revision: bigint): void {
    const plain = name.replace(this.suffix, "");
    const before = this.released.get(plain) ?? 0n;
    this.released.delete(plain);
    this.released.set(plain, plain === name && revision > before ? revision : before);
    if (revision > this.newestRevision) this.newestRevision = revision;
  }

  /** True if the session has made this key, unless a waiter still has it. Without a revision: true if that is possible. */
  isOwn(name: string, revision = 0n): boolean {
    if (this.suffix.test(name) || revision <= (this.released.get(name) ?? -1n)) return true;
    return revision <= this.forgottenRevision && this.isPlain(name) && !this.foreign.has(name);
  }

  /** True for a name as in Go, whoever has made the key. */
  isPlain(name: string): boolean {
    return name.endsWith(`/${this.lease.toString(16)}`);
  }

  get isFull(): boolean {
    return this.released.size > clientLimits.clientReleasedLockNamesMax;
  }

  /**
   * Drops the older half of the names. `foreign` has all of the program's keys that were created up to `upTo`. If it is unknown, the
   * session no longer recognizes those names.
   */
  trim(upTo: bigint, foreign: readonly string[] | undefined): void {
    if (foreign !== undefined) this.foreign = new Set(foreign);
    for (const [name, revision] of this.released) {
      if (this.released.size <= clientLimits.clientReleasedLockNamesMax / 2) return;
      if (revision > upTo) continue;
      this.released.delete(name);
      if (foreign !== undefined && revision > this.forgottenRevision) this.forgottenRevision = revision;
    }
  }
}
