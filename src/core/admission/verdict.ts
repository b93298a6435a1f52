/**
 * Decides whether a call is refused when it is first in its client's queue. It is, if it would miss its deadline. So a burst that fits its
 * deadline is served, and so is the backlog after an election.
 *
 * A flood asks for more than can be served within its deadlines, so some of its calls fail in any case. If those were the newest, all others would start
 * at their last moment, and any delay on the way back would make them late too. So the oldest are refused, but only until the rest of the
 * queue fits. Refusals therefore cannot cause further ones: callers that all get their turns within their deadline never have such a queue.
 *
 * Example: deadlines are 2 s, a write takes 0.1 s, and a client gets 1,000 turns a second. The first refusal comes after a wait of 1.9 s. Its
 * queue then stays at 1,900 calls. If it offers 2,000 a second, those that are served have waited for 0.95 s.
 */
import { assert } from "../../base/assert.js";

export interface Deadline {
  readonly startedMs: number;
  /** The caller's deadline, or the member's own timeout if it has none. */
  readonly untilMs: number;
}

export interface Outlook {
  readonly nowMs: number;
  /** How long such a call takes once it has started. */
  readonly takesMs: number;
  /** The time that the client's other waiting calls need, at the pace at which this one has moved up. */
  readonly backlogMs: number;
  /** When the client's first call was refused. Infinite if it is not being refused. */
  readonly refusedSinceMs: number;
}

export function isRefused({ startedMs, untilMs }: Deadline, outlook: Outlook): boolean {
  const { nowMs, takesMs, backlogMs, refusedSinceMs } = outlook;
  assert(backlogMs >= 0 && takesMs >= 0, "a call starts and ends in the future");
  if (nowMs + takesMs >= untilMs) return true;
  // The pace of an earlier call says nothing about the load: it may have waited for an election, or for the window to open.
  return startedMs > refusedSinceMs && backlogMs + takesMs >= untilMs - startedMs;
}
