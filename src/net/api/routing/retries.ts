/**
 * Recognizes a redirected call when it comes back, because its client has no better endpoint. clientv3 does not number its attempts. But
 * they have the same connection, method, bytes and deadline, and a pause between them.
 *
 * A loop that sends the same request under one deadline, at the pace of those attempts, looks the same. So a count may delay a call, but
 * alone it is no proof.
 */
import { crc32c } from "../../../base/crc32c.js";
import { limits } from "../../../base/limits.js";
import type { Clock } from "../../../core/ports/clock.js";
import type { RoutedCall } from "./detour.js";

/** clientv3 pauses for 22 ms at least. What comes sooner is another call, or the repetition of a refused stream. */
const pauseMsMin = 15;
/** Two pauses, and the time that a busy client or network adds. */
const pauseMsMax = 250;
/** The deadlines of two attempts differ by the time that they were on their way. */
const deadlineSlackMsMin = 10;

/** The attempts of one call at this member. */
export class Attempts {
  /** Those that came after a pause. */
  count = 1;
  /** The same, since one came without a pause. */
  inRow = 1;
  /** True if the newest attempt came without a pause. */
  isImmediate = false;
  /** True if the attempt before the newest was refused: gRPC repeats a refused call only once. Whoever refuses sets it. */
  wasRefused = false;
  /** True if the attempt before the newest waited here, and no other came meanwhile. */
  wasHeldAlone = false;
  /** Attempts that wait here now. */
  private held = 0;
  /** All attempts, and how many there had been when the last wait began. */
  private readonly seen = { all: 1, beforeHold: 0 };
  private answeredMs: number;
  private countedMs: number;

  constructor(
    public firstMs: number,
    private readonly deadlineMs: number,
  ) {
    this.answeredMs = firstMs;
    this.countedMs = firstMs;
  }

  isOver(nowMs: number): boolean {
    return this.held === 0 && nowMs - this.answeredMs > pauseMsMax;
  }

  /** The deadline of a new call moves with the time, and that of a repeated one stays. */
  hasDeadline(deadlineMs: number, nowMs: number): boolean {
    const slackMs = Math.max(deadlineSlackMsMin, (nowMs - this.firstMs) / 2);
    return deadlineMs === this.deadlineMs || Math.abs(deadlineMs - this.deadlineMs) < slackMs;
  }

  add(nowMs: number): void {
    this.isImmediate = nowMs - this.answeredMs < pauseMsMin;
    this.wasHeldAlone = this.held === 0 && this.seen.all++ === this.seen.beforeHold;
    this.inRow = this.isImmediate ? 1 : this.inRow + 1;
    this.answeredMs = nowMs;
    if (nowMs - this.countedMs < pauseMsMin) return;
    this.countedMs = nowMs;
    this.count++;
  }

  /** The newest attempt is the first of another call. */
  restart(): void {
    this.count = 1;
    this.inRow = 1;
    this.firstMs = this.answeredMs;
  }

  /** Lets an attempt wait here. The pause before the next one counts from the end of the wait. */
  async hold(wait: Promise<void>, clock: Pick<Clock, "monotonicMs">): Promise<void> {
    this.seen.beforeHold = this.held++ === 0 ? this.seen.all : 0;
    await wait;
    this.held--;
    this.answeredMs = clock.monotonicMs();
  }
}

export class Retries {
  /** By connection, method and request; the one that was seen last is the last. */
  private readonly calls = new Map<string, Attempts[]>();

  constructor(private readonly clock: Pick<Clock, "monotonicMs">) {}

  /** Counts an attempt, and returns those of its call. */
  note({ method, call, request }: RoutedCall): Attempts {
    const nowMs = this.clock.monotonicMs();
    const deadlineMs = nowMs + (call.timeoutMs ?? Number.POSITIVE_INFINITY);
    const key = `${call.peer} ${method.path} ${crc32c(request)}`;
    const alike = (this.calls.get(key) ?? []).filter((attempts) => !attempts.isOver(nowMs));
    const known = alike.find((attempts) => attempts.hasDeadline(deadlineMs, nowMs));
    known?.add(nowMs);
    const attempts = known ?? new Attempts(nowMs, deadlineMs);
    if (known === undefined && alike.length < limits.redirectedAlikeMax) alike.push(attempts);
    this.calls.delete(key);
    this.calls.set(key, alike);
    this.forgetOld(nowMs);
    return attempts;
  }

  private forgetOld(nowMs: number): void {
    for (const [key, alike] of this.calls) {
      const isOld = alike.every((attempts) => attempts.isOver(nowMs));
      if (!isOld && this.calls.size <= limits.redirectedCallsMax) return;
      this.calls.delete(key);
    }
  }
}
