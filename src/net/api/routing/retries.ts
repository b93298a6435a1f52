/**
 * Recognizes a redirected call when it comes back, because its client has no better endpoint: it has the same connection, method and
 * bytes, and less time left. A loop of equal calls without deadlines of their own looks the same, so the result is no proof.
 */
import { crc32c } from "../../../base/crc32c.js";
import { limits } from "../../../base/limits.js";
import type { Clock } from "../../../core/ports/clock.js";
import type { RoutedCall } from "./policy.js";

/** After a longer pause, an equal call is a new one, ms: well above the backoff of a client that retries. */
const pauseMsMax = 250;

/** Equal calls of one connection that follow each other closely. */
export class Attempts {
  /** How long the newest one seems to have been coming back, ms. */
  ageMs = 0;
  /** The time between the answer to the one before and the newest one, ms. */
  pauseMs = 0;
  /** For a policy that answers with a reset: it has done so to the one before. */
  wasReset = false;
  private held = 0;
  private timeoutMsMax = 0;
  private firstMs: number;

  constructor(private answeredMs: number) {
    this.firstMs = answeredMs;
  }

  isOver(nowMs: number): boolean {
    return this.held === 0 && nowMs - this.answeredMs > pauseMsMax;
  }

  add(nowMs: number, timeoutMs: number | undefined): void {
    this.timeoutMsMax = Math.max(this.timeoutMsMax, timeoutMs ?? 0);
    const spentMs = timeoutMs === undefined ? Number.POSITIVE_INFINITY : this.timeoutMsMax - timeoutMs;
    this.ageMs = Math.min(nowMs - this.firstMs, spentMs);
    this.pauseMs = nowMs - this.answeredMs;
    this.answeredMs = nowMs;
  }

  /** The next one is another call. */
  restart(): void {
    this.firstMs = this.answeredMs;
  }

  /** Lets an attempt wait here. The pause before the next one counts from the end of the wait. */
  async hold(wait: Promise<void>, clock: Pick<Clock, "monotonicMs">): Promise<void> {
    this.held++;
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
    const key = `${call.peer} ${method.path} ${crc32c(request)}`;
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
