/** Tells the other members how far this one has got (core/identity/watermarks.ts). While its log stands still, nothing is sent or written. */
import type { Index, MemberId } from "../../base/brand.js";
import { isStoreError } from "../../base/etcd/errors.js";
import { limits } from "../../base/limits.js";
import type { KnownPeers } from "../../core/identity/lineage.js";
import type { Watermarks } from "../../core/identity/watermarks.js";
import type { PartContext } from "../context.js";
import type { Settings } from "../settings.js";

interface Report {
  /** The peer has the watermark up to here. */
  index: Index;
  /** The earliest time of the next report, on the monotonic clock. */
  readonly untilMs: number;
}

export function reportWatermarks(
  { memberId, fsync }: Settings<"memberId" | "fsync">,
  { core, driver, peers, watermarks }: PartContext<"core" | "driver" | "peers"> & { watermarks: Watermarks },
): void {
  // A power failure can then take any entry.
  if (!fsync) return;
  const reports = new Map<MemberId, Report>();
  driver.onTick((nowMs) => {
    const { progress } = core.raft.state.tracker;
    const { own } = watermarks;
    // A learner counts for no quorum, and can simply catch up.
    if (own === undefined || progress.get(memberId)?.isLearner !== false) return;
    for (const id of progress.keys()) {
      const { index = 0, untilMs = 0 } = reports.get(id) ?? {};
      if (id === memberId || index >= own.index || nowMs < untilMs || !peers.about(id).isActive) continue;
      const report = { index, untilMs: nowMs + limits.watermarkIntervalMs };
      const done = (): void => {
        report.index = own.index;
      };
      reports.set(id, report);
      peers
        .ask(id, "watermark", own, limits.peerAnswerMsMax)
        .then(done, (error) => isStoreError(error, "NotCapable") && done());
    }
  });
}

/** Saves the watermarks of all peers in one write. With a write for each, five members at 25 puts a second need a tenth more CPU time. */
export function saveWatermarks({
  driver,
  knownPeers,
}: PartContext<"driver"> & { knownPeers: Pick<KnownPeers, "saveWatermarks"> }): void {
  let untilMs = 0;
  driver.onTick((nowMs) => {
    if (nowMs >= untilMs && knownPeers.saveWatermarks()) untilMs = nowMs + limits.watermarkIntervalMs;
  });
}
