/**
 * Shortens the wait for the first election after a start, as etcd's --initial-election-tick-advance does. A lone
 * member need not wait for others. A member whose peers answer would hear from a leader at once, if there were one;
 * pre-votes keep it from disturbing a leader in any case.
 */

import type { PartContext } from "../context.js";
import type { Settings } from "../settings.js";

/** A new member waits for this before it leads: mostly one that a test starts. */
const lookIntervalMs = 10;
/** After so many checks, the election timeout has run out by itself; etcd gives up after 5 s too. */
const looksMax = 500;

/** Call the result to stop looking. */
export function hurryFirstElection(
  options: Settings<"electionTicks" | "advanceFirstElection">,
  { core, driver, peers, clock }: PartContext<"core" | "driver" | "peers" | "clock">,
): () => void {
  let looks = 0;
  let stop = (): void => {};
  const look = (): void => {
    const { length } = core.state.membership.members();
    const alone = length === 1;
    const met = options.advanceFirstElection && peers.activeCount > 1;
    looks++;
    if (!alone && !met && looks < looksMax) return;
    stop();
    looks = looksMax;
    if (core.raft.state.leader !== 0n) return;
    if (alone) driver.push({ type: "campaign" });
    else if (met)
      for (let tick = 2; tick < options.electionTicks; tick++)
        driver.push({ type: "tick", nowMs: clock.monotonicMs() });
  };
  // A lone member that restarts knows that it is alone; a new one learns it from its first entries.
  look();
  if (looks < looksMax) stop = clock.every(lookIntervalMs, look);
  return () => stop();
}
