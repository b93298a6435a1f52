/**
 * The members tell each other how far they have got (core/identity/watermarks.ts). Reports travel both ways with the probe that each sends when a
 * link comes up, and then every five seconds. Messages of their own cost five members at a light load a twentieth of their CPU time.
 */
import { limits } from "../../base/limits.js";
import type { KnownPeers } from "../../core/identity/lineage.js";
import type { PartContext } from "../context.js";
import type { Settings } from "../settings.js";

/** False for a learner, which counts for no quorum and can simply catch up, and without fsync, where a power failure can take any entry. */
export function keepsItsEntries(
  { memberId, fsync }: Settings<"memberId" | "fsync">,
  core: PartContext<"core">["core"],
): boolean {
  return fsync && core.raft.state.tracker.progress.get(memberId)?.isLearner === false;
}

/** Saves the watermarks of all peers in one write, which takes about a millisecond of CPU time. While the log stands still, nothing is written. */
export function saveWatermarks({
  driver,
  knownPeers,
}: PartContext<"driver"> & { knownPeers: Pick<KnownPeers, "saveWatermarks"> }): void {
  let untilMs = 0;
  driver.onTick((nowMs) => {
    if (nowMs >= untilMs && knownPeers.saveWatermarks()) untilMs = nowMs + limits.watermarkSaveMs;
  });
}
