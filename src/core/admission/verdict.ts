/**
 * Decides whether a call is refused: only if it would miss its deadline. At first that is judged when it is first, and not by a forecast.
 * So a burst that fits its deadline is served, and so is the backlog after an election.
 *
 * A queue that is always full would start each call at its last moment, and any delay on the way back would make all of them late. So a client
 * that keeps missing deadlines gets a growing margin, and then its calls are judged on arrival too. As many of them are served as without
 * that, but its queue is short.
 *
 * Patient callers that repeat their refused calls look like a flood while they are throttled so, and have a smaller share (queue.ts). So a
 * throttle lasts only a deadline, and as long as the series has lasted. Then the queue may grow again. That of a flood grows until a call
 * is refused at its head, which starts the next throttle. That of patient callers stops short of it, and their series ends.
 *
 * Example: deadlines are 2 s, and a write takes 0.1 s. The first refusal comes after a wait of 1.9 s. If they continue for 1.5 s, a call that
 * would wait for more than 0.5 s is refused at once. The first throttle lasts 2 s. A miss 1 s after its end starts one of 5 s.
 */
import { assert } from "../../base/assert.js";

export interface Deadline {
  readonly startedMs: number;
  /** The caller's deadline, or the member's own timeout if it has none. */
  readonly untilMs: number;
}

/** A series of refusals of one client. */
export interface RefusalSeries {
  readonly sinceMs: number;
  readonly marginMs: number;
  /** Until then, the margin also applies on arrival, and the client has a smaller share. */
  readonly throttledUntilMs: number;
  /** When it is forgotten, unless it continues. */
  readonly untilMs: number;
}

interface WaitForecast {
  readonly nowMs: number;
  /** The forecast for a call that has just arrived; 0 when it is first. */
  readonly waitMs: number;
  /** How long such a call takes once it has started. */
  readonly takesMs: number;
}

type Verdict = { readonly kind: "serve" } | { readonly kind: "refuse"; readonly misses: RefusalSeries };

/** The largest margin, as a part of the time for which a call could wait. A forecast gets it twice. */
const marginPartMax = 3 / 8;
/** A series ends after so many deadlines in any case. Its client may be a patient one by now, which only the margin refuses. */
const seriesDeadlinesMax = 16;
const serve: Verdict = { kind: "serve" };

export function verdictOf(
  call: Deadline,
  misses: RefusalSeries | undefined,
  { nowMs, waitMs, takesMs }: WaitForecast,
): Verdict {
  assert(waitMs >= 0 && takesMs >= 0, "a call starts and ends in the future");
  const series =
    misses !== undefined && nowMs < misses.untilMs
      ? misses
      : { sinceMs: nowMs, marginMs: 0, throttledUntilMs: Number.NEGATIVE_INFINITY };
  const patienceMs = call.untilMs - call.startedMs;
  const marginMsMax = marginPartMax * Math.max(0, patienceMs - takesMs);
  const isForecast = waitMs > 0;
  const isThrottled = nowMs < series.throttledUntilMs;
  // The misses were few, or those of calls with much shorter deadlines.
  if (isForecast && (!isThrottled || 2 * series.marginMs <= marginMsMax)) return serve;
  const ownMarginMs = (isForecast ? 2 : 1) * Math.min(series.marginMs, marginMsMax);
  if (nowMs + waitMs + takesMs + ownMarginMs < call.untilMs) return serve;

  const { sinceMs } = series;
  const lastedMs = nowMs - sinceMs;
  // Slower than the clock, so that a backlog which shrinks gets away from it.
  const marginMs = Math.max(series.marginMs, Math.min(lastedMs / 2, marginMsMax));
  // A call that has arrived under the throttle says nothing about the load.
  const throttledUntilMs =
    call.startedMs >= series.throttledUntilMs ? nowMs + patienceMs + lastedMs : series.throttledUntilMs;
  // After a throttle, the queue needs a further deadline to grow again.
  const untilMs = Math.min(
    nowMs + (isThrottled ? 2 : 1) * patienceMs,
    sinceMs + seriesDeadlinesMax * patienceMs,
  );
  return { kind: "refuse", misses: { sinceMs, marginMs, throttledUntilMs, untilMs } };
}
