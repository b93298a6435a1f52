/**
 * Names the lock keys of a session, and recognizes them later among the other keys of its lease.
 *
 *     job/694d9b1c            as in Go. The program may have such keys too, so the session remembers which ones it has released
 *     job/694d9b1c/k3f9x2-7   while that name is not free. The random part shows that this session has made the key
 */
import { clientLimits } from "../limits.js";

export class KeyNames {
  /** The highest create revision of all keys that the session has released. */
  newestRevision = 0n;
  /** By name without a suffix, least recent first: the highest create revision of a released key. */
  readonly released = new Map<string, bigint>();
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
    return this.suffix.test(name) || revision <= (this.released.get(name) ?? -1n);
  }

  /** Forgets the oldest names above the limit. */
  trim(): void {
    for (const name of this.released.keys()) {
      if (this.released.size <= clientLimits.clientReleasedLockNamesMax) return;
      this.released.delete(name);
    }
  }
}
