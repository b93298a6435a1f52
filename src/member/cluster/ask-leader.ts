/** Repeats an RPC to the leader, whichever member leads, until a leader answers it. */

import type { MemberId } from "../../base/brand.js";
import { isStoreError, storeError } from "../../base/etcd/errors.js";
import type { Deadline } from "../../core/admission/verdict.js";
import type { PartContext } from "../context.js";
import { pause } from "../timers/pause.js";
import type { LeaderWatch } from "./leader-watch.js";

/** Pause before a leader that did not answer is asked again; etcd waits as long. */
const retryPauseMs = 50;
/** The errors that do not depend on who leads. */
const finalCodes = ["RequestTooManyRequests", "NotCapable", "Canceled"] as const;

/** Errors: Timeout, TimeoutDueToLeaderFail, Stopped, RequestTooManyRequests, NotCapable, Canceled. */
export async function askLeader<Answer>(
  { startedMs, untilMs }: Deadline,
  ask: (leader: MemberId, timeoutMs: number) => PromiseLike<Answer | "notLeader">,
  {
    leaders,
    clock,
    isStopped,
  }: PartContext<"clock"> & { readonly leaders: LeaderWatch; readonly isStopped: () => boolean },
): Promise<Answer> {
  while (true) {
    if (isStopped()) throw storeError("Stopped");
    const leftMs = untilMs - clock.monotonicMs();
    if (leftMs <= 0) throw leaders.timeoutError(startedMs);
    if (!(await leaders.until((leader) => leader !== 0n, { limitMs: leftMs, clock }))) continue;
    const answer = await attempt(() => ask(leaders.current, leftMs));
    if (answer !== "notLeader") return answer as Answer;
    await pause(clock, retryPauseMs);
  }
}

/** Returns "notLeader" also for failures that another leader may not have. */
async function attempt<Answer>(ask: () => PromiseLike<Answer | "notLeader">): Promise<Answer | "notLeader"> {
  try {
    return await ask();
  } catch (error) {
    // Drops `hadNoEffect`: an earlier attempt may have had an effect.
    if (isStoreError(error, "Stopped")) throw storeError("Stopped");
    if (finalCodes.some((code) => isStoreError(error, code))) throw error;
    return "notLeader";
  }
}
