/**
 * Counts requests by the prefix of their first key, by user, by the address of the client and by call, for people who ask what makes the load.
 * Names can be of any number, so only the most frequent are kept (Misra and Gries, "Finding repeated elements", 1982): a new name
 * without a place takes one from the count of each other. So a count is too low by 1 / `busyNamesMax` of all requests at most.
 *
 * Counting costs time at each request. So it begins when somebody asks, and ends when nobody has asked for a while.
 */

import { bytesToLatin1, latin1ToBytes, utf8Bytes } from "../../base/bytes.js";
import type { Identity } from "../../core/auth/caller.js";
import type { Clock } from "../../core/ports/clock.js";
import type { BusyName } from "../../gen/quorate.js";
import { hostOf } from "../../loop/client.js";
import { loadLimits } from "./limits.js";

interface BusyNamesAnswer {
  readonly prefixes: readonly BusyName[];
  readonly users: readonly BusyName[];
  readonly addresses: readonly BusyName[];
  readonly calls: readonly BusyName[];
}

export const nobody: BusyNamesAnswer = { prefixes: [], users: [], addresses: [], calls: [] };
/** An answer covers at least this time, also if several readers ask. */
const shortestMs = 900;
/** Longer than the interval of a reader. */
const countedMsMax = 30_000;

export class BusyNames {
  private readonly prefixes = new FrequentNames(latin1ToBytes);
  private readonly users = new FrequentNames(utf8Bytes);
  private readonly addresses = new FrequentNames(utf8Bytes);
  private readonly calls = new FrequentNames(utf8Bytes);
  private sinceMs = 0;
  private answer = nobody;
  private stopLater: (() => void) | undefined;

  constructor(private readonly clock: Pick<Clock, "monotonicMs" | "after">) {}

  /** True while somebody asks. Call `count` only then. */
  get isCounting(): boolean {
    return this.stopLater !== undefined;
  }

  /** `peer`: "host:port" of the client. `call`: "KV/Range". */
  count(key: Uint8Array | undefined, identity: Identity, peer: string, call: string): void {
    this.calls.count(call);
    this.addresses.count(hostOf({ peer }));
    if (key !== undefined) this.prefixes.count(prefixOf(key));
    if (identity.kind === "user") this.users.count(identity.name);
  }

  /** The most frequent since the last answer, the first one first. The first answer is empty. */
  busiest(): BusyNamesAnswer {
    const nowMs = this.clock.monotonicMs();
    const passedMs = nowMs - this.sinceMs;
    if (!this.isCounting || passedMs >= shortestMs) {
      this.answer = this.isCounting
        ? {
            prefixes: this.prefixes.take(passedMs),
            users: this.users.take(passedMs),
            addresses: this.addresses.take(passedMs),
            calls: this.calls.take(passedMs),
          }
        : nobody;
      this.sinceMs = nowMs;
    }
    this.stopLater?.();
    this.stopLater = this.clock.after(countedMsMax, () => {
      this.stopLater = undefined;
      this.prefixes.take(1);
      this.users.take(1);
      this.addresses.take(1);
      this.calls.take(1);
    });
    return this.answer;
  }

  close(): void {
    this.stopLater?.();
    this.stopLater = undefined;
  }
}

class FrequentNames {
  private counts = new Map<string, number>();

  constructor(private readonly bytesOf: (name: string) => Uint8Array) {}

  count(name: string): void {
    const { counts } = this;
    const known = counts.get(name);
    if (known !== undefined) counts.set(name, known + 1);
    else if (counts.size < loadLimits.busyNamesMax) counts.set(name, 1);
    else this.lowerAll();
  }

  /** Returns the most frequent names, and starts again. */
  take(passedMs: number): readonly BusyName[] {
    const sorted = [...this.counts].sort(([, a], [, b]) => b - a).slice(0, loadLimits.busyNamesShownMax);
    this.counts = new Map();
    return sorted.map(([name, count]) => ({
      name: this.bytesOf(name),
      requestsPerSecond: (1_000 * count) / passedMs,
    }));
  }

  /** Each count that it lowers was raised before, so a request costs the same on average, however many names there are. */
  private lowerAll(): void {
    for (const [name, count] of this.counts)
      if (count === 1) this.counts.delete(name);
      else this.counts.set(name, count - 1);
  }
}

const slash = 0x2f;
/** The characters that end the first part of a key that has no slash. */
const dividers = new Set(Buffer.from(":.-_|#"));
const [zero, nine] = [0x30, 0x39];

/**
 * "/registry/pods/" for "/registry/pods/default/a", "app/" for "app/a", "user:" for "user:17", "key" for "key17". A key without parts
 * is its own prefix.
 */
function prefixOf(key: Uint8Array): string {
  const inspected = key.subarray(0, loadLimits.busyNameBytesMax);
  // A slash at the beginning ends no part.
  const first = inspected.indexOf(slash, 1);
  if (first >= 0) {
    const second = inspected.indexOf(slash, first + 1);
    return bytesToLatin1(inspected, 0, (second >= 0 ? second : first) + 1);
  }
  for (let at = 1; at < inspected.length; at++) {
    const byte = inspected[at]!;
    if (dividers.has(byte)) return bytesToLatin1(inspected, 0, at + 1);
    if (byte >= zero && byte <= nine) return bytesToLatin1(inspected, 0, at);
  }
  return bytesToLatin1(inspected);
}
