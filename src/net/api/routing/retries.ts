/**
 * Tells how long a redirected call has been coming back, because its client has no better endpoint: it has the same connection, method
 * and bytes, and less time left. A loop of equal calls without deadlines of their own looks the same, so the result is no proof.
 */

import { crc32c } from "../../../base/crc32c.js";
import { limits } from "../../../base/limits.js";
import type { Clock } from "../../../core/ports/clock.js";
import { hostOf } from "../../../loop/client.js";
import type { RoutedCall } from "./policy.js";

/** A client that retries backs off. An equal call after a shorter or longer pause is a new one, ms. */
const backoffMs = { min: 15, max: 250 };
/** A call that has been coming back for so long has no other endpoint that serves it, ms. */
export const comesBackMsMax = 200;

/** Equal calls of one connection that follow each other closely. */
class Attempts {
  /** How long the newest one seems to have been coming back, ms. */
  ageMs = 0;
  /** True if the newest one came without a backoff: it is a new call, or one of several concurrent ones. */
  isImmediate = false;
  /** The attempts since the last immediate one. */
  inRow = 0;
  /** True if the one before the newest was reset, which gRPC repeats once. Whoever resets it sets this. */
  wasReset = false;
  private held = 0;
  /** The age at which the last one timed out, ms. */
  private timedOutMs = 0;
  /** True if the last one waited here, and no other came meanwhile. */
  private wasHeldAlone = false;
  private timeoutMsMax = 0;
  private firstMs: number;

  constructor(private answeredMs: number) {
    this.firstMs = answeredMs;
  }

  get keepsComingBack(): boolean {
    return this.ageMs >= comesBackMsMax;
  }

  /** True if the newest one is gRPC's repetition of a stream that was reset, also from far away. Call `restart` with the reset. */
  get repeatsStream(): boolean {
    return this.isImmediate || this.ageMs >= backoffMs.min / 2;
  }

  isOver(nowMs: number): boolean {
    return this.held === 0 && nowMs - this.answeredMs > backoffMs.max;
  }

  add(nowMs: number, timeoutMs: number | undefined): void {
    this.isImmediate = nowMs - this.answeredMs < backoffMs.min;
    this.inRow = this.isImmediate ? 1 : this.inRow + 1;
    this.answeredMs = nowMs;
    // There are no concurrent calls, so another member has served the last one.
    if (this.isImmediate && this.wasHeldAlone && this.held === 0) this.restart();
    this.wasHeldAlone = false;
    this.timeoutMsMax = Math.max(this.timeoutMsMax, timeoutMs ?? 0);
    const spentMs = timeoutMs === undefined ? Number.POSITIVE_INFINITY : this.timeoutMsMax - timeoutMs;
    this.ageMs = Math.min(nowMs - this.firstMs, spentMs);
  }

  /** What came before was another call. */
  restart(): void {
    this.firstMs = this.answeredMs;
    this.ageMs = 0;
    this.timedOutMs = 0;
  }

  /** True once in each `timeoutMs` of the age of a call. `ageMs`: that of the attempt which is being answered. */
  timesOut(ageMs: number, timeoutMs: number): boolean {
    if (ageMs - this.timedOutMs < timeoutMs) return false;
    this.timedOutMs = ageMs;
    return true;
  }

  /** Lets an attempt wait here. The pause before the next one counts from the end of the wait. */
  async hold(wait: Promise<void>, clock: Pick<Clock, "monotonicMs">): Promise<void> {
    this.wasHeldAlone = this.held++ === 0;
    await wait;
    this.held--;
    this.answeredMs = clock.monotonicMs();
  }
}

export class Retries {
  /** The one that was seen last is the last. */
  private readonly calls = new Map<string, Attempts>();

  constructor(private readonly clock: Pick<Clock, "monotonicMs">) {}

  /** Counts an attempt, and returns those of its call. */
  note({ method, call, request }: RoutedCall): Attempts {
    const nowMs = this.clock.monotonicMs();
    const key = `${senderOf(call, nowMs)} ${method.path} ${crc32c(request)}`;
    const known = this.calls.get(key);
    const attempts = known === undefined || known.isOver(nowMs) ? new Attempts(nowMs) : known;
    attempts.add(nowMs, call.timeoutMs);
    this.calls.delete(key);
    this.calls.set(key, attempts);
    for (const [oldKey, old] of this.calls) {
      if (!old.isOver(nowMs) && this.calls.size <= limits.redirectedCallsMax) break;
      this.calls.delete(oldKey);
    }
    return attempts;
  }
}

/** True if the next attempt of this call may look like a new call: see `senderOf`. */
export function isUntraceable({ opensConnection, timeoutMs }: RoutedCall["call"]): boolean {
  return opensConnection === true && timeoutMs === undefined;
}

/** nginx gives each attempt a connection of its own, and all its clients one host. There only the deadline tells their calls apart. */
function senderOf({ peer, opensConnection, timeoutMs }: RoutedCall["call"], nowMs: number): string {
  if (opensConnection !== true || timeoutMs === undefined) return peer;
  return `${hostOf({ peer })} ${Math.round((nowMs + timeoutMs) / comesBackMsMax)}`;
}
