/** Runs a function in one process at a time: while the process leads an election, or while it holds a lock. */
import type { BytesLike, Compare, QuorateClient } from "../index.js";
import { Election } from "./election.js";
import type { HeldEntry } from "./held-entry.js";
import { Mutex } from "./mutex.js";
import { checkArguments, entryLost, sessionLost } from "./recipe-error.js";
import { untilDone } from "./retries.js";
import { isAbortBy, type Report, Task, type TaskOptions, withSignalOf } from "./task.js";

/** What the function of `whileLeader` or `whileLocked` gets. */
export interface Holding {
  /** Aborted when the leadership or the lock is lost, when the task is stopped, and when the function has ended. */
  readonly signal: AbortSignal;
  /** A transaction condition that is true while this process leads or holds the lock. */
  readonly fence: Compare;
  /** Larger than that of every earlier holder. Other systems can use it to refuse an earlier holder. */
  readonly fencingRevision: bigint;
}

export interface LeaderOptions extends TaskOptions {
  /** What observers of the election see while this process leads, such as its address. Default: an empty value. */
  readonly value?: BytesLike | undefined;
}

/**
 * Campaigns in an election, and calls `run` when this process leads. After a loss it waits until `run` has ended, and campaigns again.
 *
 * - If `run` returns while the process leads, the process resigns, and the task is done.
 * - If it throws an error of the client that passes, as in an outage, it is called again after a pause, and the process keeps the lead.
 * - Any other error ends the task, unless the lead was lost or the task was stopped before.
 *
 * Errors: `RecipeError` bad-name for an empty name; `TypeError` if `run` is no function.
 */
export function whileLeader(
  client: QuorateClient,
  name: string,
  run: (holding: Holding) => unknown,
  options: LeaderOptions = {},
): Task {
  checkArguments(name, run);
  const election = new Election(client, name);
  return new Task(client, options, async (session, stop, report) => {
    const held = await election.campaign(session, options.value ?? "", { signal: stop });
    await hold({ client, held, fence: held.isLeader(), stop, report }, run);
  });
}

/** Waits for a lock, and calls `run` while this process holds it. All else is as with `whileLeader`. */
export function whileLocked(
  client: QuorateClient,
  name: string,
  run: (holding: Holding) => unknown,
  options: TaskOptions = {},
): Task {
  checkArguments(name, run);
  return new Task(client, options, async (session, stop, report) => {
    const held = await new Mutex(session, name).lock({ signal: stop });
    await hold({ client, held, fence: held.isOwner(), stop, report }, run);
  });
}

interface HoldContext {
  readonly client: QuorateClient;
  /** The end of the task's session releases it. */
  readonly held: HeldEntry;
  readonly fence: Compare;
  readonly stop: AbortSignal;
  readonly report: Report;
}

/** Resolves when `run` has finished its work. Errors: `RecipeError` session-lost after a loss or a stop; those of `run` that do not pass. */
function hold(
  { client, held, fence, stop, report }: HoldContext,
  run: (holding: Holding) => unknown,
): Promise<void> {
  const { lost, fencingRevision } = held;
  const runOnce = async (signal: AbortSignal): Promise<void> => {
    try {
      await run({ signal, fence, fencingRevision });
    } catch (error) {
      if (!signal.aborted) throw error;
      if (!isAbortBy(signal, error)) report(error);
    }
  };
  return withSignalOf([lost, stop], async (over) => {
    const [ran] = await Promise.allSettled([untilDone(over, () => withSignalOf([over], runOnce), report)]);
    // The function may have returned or thrown because its fence failed, before the signal showed the loss.
    const check = await untilDone(over, () => client.txn().if(fence).commit({ signal: over }));
    if (ran.status === "rejected") {
      if (check?.succeeded === true || stop.aborted) throw ran.reason;
      report(ran.reason);
    }
    if (check === undefined) throw sessionLost(over.reason);
    if (!check.succeeded) throw entryLost();
  });
}
