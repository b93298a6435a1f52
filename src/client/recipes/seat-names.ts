/**
 * Names the keys of a session in queues, and recognizes them later among the other keys of its lease. A key that was given up can come
 * back at any time (stray-keys.ts), and a session may use millions of locks. So the memory for this is bounded:
 *
 *     job/694d9b1c            as Go names it; used in the first queues of the session only, because each name must be remembered
 *     job/694d9b1c/k3f9x2-7   all other keys; the random part shows that this session has made them
 */
import { clientLimits } from "../limits.js";

/** A name as Go's. The program itself can use it too, for example with the server's lock service. */
interface PlainName {
  /** The create revision of the session's last key with this name. Undefined if it may create one at any time. */
  revision: bigint | undefined;
  /** A request about the key may be on its way, so no new task gets the name. */
  isRetired: boolean;
}

export class SeatNames {
  private readonly plain = new Map<string, PlainName>();
  private readonly lease: string;
  private readonly marked: RegExp;
  private readonly mark = Math.floor(Math.random() * 2 ** 32).toString(36);
  private count = 0;

  constructor(lease: bigint) {
    // As `%x` in Go prints it. Negative ids get a minus sign, because Go's lease ids are signed.
    this.lease = lease.toString(16);
    this.marked = new RegExp(`/${this.lease}/${this.mark}-\\d+$`);
  }

  /** All keys of the session in its first queues begin with one of these. */
  get plainNames(): readonly string[] {
    return [...this.plain.keys()];
  }

  /** A name for a new key in the queue with this prefix. */
  next(prefix: string, isInUse: (name: string) => boolean): string {
    // As the server returns it: a lone surrogate has no UTF-8.
    const name = Buffer.from(prefix).toString() + this.lease;
    if (!this.plain.has(name) && this.plain.size < clientLimits.clientPlainSeatNamesMax)
      this.plain.set(name, { revision: 0n, isRetired: false });
    const isFree = this.plain.get(name)?.isRetired === false && !isInUse(name);
    return isFree ? name : `${name}/${this.mark}-${++this.count}`;
  }

  /** The session has created a key. `revision` is undefined if the request got no answer. */
  created(name: string, revision: bigint | undefined): void {
    const plain = this.plain.get(name);
    if (plain?.revision === undefined) return;
    if (revision === undefined) plain.isRetired = true;
    if (revision === undefined || revision > plain.revision) plain.revision = revision;
  }

  /** The key is about to be deleted. Returns the create revision above which it is not the session's, if there is one. */
  retire(name: string): bigint | undefined {
    const plain = this.plain.get(name);
    if (plain !== undefined) plain.isRetired = true;
    return plain?.revision;
  }

  /** True if the session has given this name to a key. */
  isOwn(name: string): boolean {
    return this.plain.has(name) || this.marked.test(name);
  }
}
