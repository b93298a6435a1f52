/** The slowest requests of the last minutes, for people who ask what is slow now. */

import { copyBytes } from "../../base/bytes.js";
import { limits } from "../../base/limits.js";
import type { MeasuredRequest, RequestName } from "../../core/apply/request-times.js";
import type { SlowRequest } from "../../gen/quorate.js";

const minuteMs = 60_000;

interface Minute {
  readonly number: number;
  /** The slowest first. */
  readonly requests: SlowRequest[];
}

export class SlowRequests {
  /** The newest last. */
  private minutes: readonly Minute[] = [];

  constructor(private readonly nowMs: () => number) {}

  /** Call it only for requests of at least `noticedMs`. */
  add(kind: RequestName, failed: boolean, tookMs: number, measured: MeasuredRequest): void {
    const tookUs = BigInt(Math.round(tookMs * 1_000));
    const atMs = this.nowMs();
    const { requests } = this.minuteOf(atMs);
    const isFull = requests.length === limits.slowRequestsMax;
    if (isFull && requests.at(-1)!.tookUs >= tookUs) return;
    if (isFull) requests.pop();
    const { key, user, bytes } = measured.about();
    const place = requests.findIndex((other) => other.tookUs < tookUs);
    requests.splice(place === -1 ? requests.length : place, 0, {
      atMs: BigInt(atMs),
      tookUs,
      kind,
      // The request itself can be freed.
      key: copyBytes(key.subarray(0, limits.slowRequestKeyBytesMax)),
      user,
      bytes: BigInt(bytes),
      failed,
    });
  }

  /** The slowest first. */
  list(): readonly SlowRequest[] {
    const oldest = Math.floor(this.nowMs() / minuteMs) - limits.slowRequestMinutes;
    return this.minutes
      .filter(({ number }) => number > oldest)
      .flatMap(({ requests }) => requests)
      .sort((a, b) => Number(b.tookUs - a.tookUs));
  }

  private minuteOf(atMs: number): Minute {
    const number = Math.floor(atMs / minuteMs);
    const newest = this.minutes.at(-1);
    if (newest?.number === number) return newest;
    const next = { number, requests: [] };
    this.minutes = [...this.minutes, next].slice(-limits.slowRequestMinutes);
    return next;
  }
}
