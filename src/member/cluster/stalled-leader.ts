/**
 * Transfers leadership off a leader that can commit nothing although its heartbeats are answered, because all its links drop large
 * packets. Raft's own check of the quorum does not see that. A quorum with slow disks is not this case: it answers the transport's
 * probes (`PeerState.isStalled`).
 */
import type { Index } from "../../base/brand.js";
import type { PartContext } from "../context.js";
import type { Settings } from "../settings.js";

/** A large entry on a slow link looks the same for a while, and the transfer discards it. Requests time out after about twice this. */
const stalledElectionsMax = 3;

export function replaceStalledLeader(
  { memberId, electionTicks }: Settings<"memberId" | "electionTicks">,
  { core, driver, peers, logger }: PartContext<"core" | "driver" | "peers" | "logger">,
): void {
  let committed: Index = 0;
  // Not in a row: a new connection answers probes until the next large message.
  let stalledTicks = 0;
  driver.onTick(() => {
    const { role, log, tracker } = core.raft.state;
    const isWaiting = role === "leader" && log.committed === committed && committed < log.lastIndex();
    committed = log.committed;
    if (!isWaiting) {
      stalledTicks = 0;
      return;
    }
    const { voters } = tracker.config;
    const stalled = voters.filter((id) => id !== memberId && peers.about(id).isStalled);
    if (2 * stalled.length <= voters.length || ++stalledTicks < stalledElectionsMax * electionTicks) return;
    // If this successor does not win, the next attempt follows after an election timeout.
    stalledTicks -= electionTicks;
    const [target] = [...tracker.progress]
      .filter(([id, { isActive }]) => isActive && stalled.includes(id))
      .sort(([, a], [, b]) => b.match - a.match)
      .map(([id]) => id);
    if (target === undefined) return;
    logger.warn("member/election", "entries reach no quorum on any route; transferring leadership", {
      "transferee-member-id": target.toString(16),
    });
    // A tick can come in the middle of a request or a turn (ticks.ts).
    queueMicrotask(() =>
      driver.guard(() => driver.push({ type: "transferLeadership", target, isForced: true })),
    );
  });
}
