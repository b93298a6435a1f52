/** Tells the leader's core what its timing of leases depends on: how far away its quorum is, and whether the members can listen. */
import { limits } from "../../base/limits.js";
import { isDistant } from "../../core/member/leader-leases.js";
import { noMember } from "../../core/raft/message.js";
import type { PartContext } from "../context.js";
import type { Settings } from "../settings.js";

/**
 * Long turns delay expiries by so many of them, however long the overload lasts. A keep-alive waits for the turn in which it arrives, and
 * for the one that forwards or answers it.
 */
const keepAliveTurns = 2;

export class LeaseTiming {
  private readonly electionMs: number;
  private tickedMs = Number.POSITIVE_INFINITY;
  private reportedMs = Number.NEGATIVE_INFINITY;

  constructor(
    private readonly options: Settings<"memberId" | "heartbeatMs" | "electionTicks" | "renewalTimeoutMs">,
    private readonly deps: PartContext<"core" | "driver" | "peers" | "clock" | "loop">,
  ) {
    this.electionMs = options.electionTicks * options.heartbeatMs;
    deps.driver.onTick((nowMs) => this.tick(nowMs));
  }

  /** Another member cannot listen. It repeats that twice in each election timeout. */
  hearBacklog(delayMs: number): void {
    const { core, clock } = this.deps;
    core.leases.delayExpiry(delayMs, clock.monotonicMs() + this.electionMs);
  }

  private tick(nowMs: number): void {
    const { core, loop } = this.deps;
    const turnMs = nowMs - this.tickedMs;
    this.tickedMs = nowMs;
    const hasLeases = core.state.leases.count > 0;
    const usesWindow = hasLeases && core.raft.state.role === "leader" && this.isQuorumDistant();
    core.leases.window.resize(usesWindow ? this.lowestExtensionMs() : 0);
    if (!hasLeases) return;
    // Keep-alives wait at their clients during a handshake, and in their sockets during a long turn.
    // The shortest lease has an election timeout left when its client renews it. The wait for a handshake does not bound the delay that
    // its client needs: that may be its second attempt.
    if (loop.handshakes.backlogMs() > this.electionMs)
      this.reportBacklog(limits.leaseExpiryDelayMsMax, nowMs);
    else if (turnMs > this.electionMs)
      this.reportBacklog(Math.min(Math.ceil(keepAliveTurns * turnMs), limits.leaseExpiryDelayMsMax), nowMs);
  }

  private reportBacklog(delayMs: number, nowMs: number): void {
    const { core, peers } = this.deps;
    const { memberId, renewalTimeoutMs } = this.options;
    const { leader } = core.raft.state;
    if (leader === memberId) core.leases.delayExpiry(delayMs, nowMs);
    else if (leader !== noMember && nowMs - this.reportedMs >= this.electionMs / 2) {
      this.reportedMs = nowMs;
      // The next report replaces a lost one. etcd lacks the RPC.
      peers.ask(leader, "delayExpiry", delayMs, renewalTimeoutMs).catch(() => {});
    }
  }

  private isQuorumDistant(): boolean {
    const { core, peers } = this.deps;
    const { voters } = core.raft.state.tracker.config;
    return 2 * voters.filter((id) => isDistant(peers.about(id).roundTripMs ?? 0)).length >= voters.length;
  }

  /** The lowest lease extension of all members. Learners count too, because the next leader may promote one. */
  private lowestExtensionMs(): number {
    const { core, peers } = this.deps;
    const others = [...core.raft.state.tracker.progress.keys()].filter((id) => id !== this.options.memberId);
    return Math.min(this.electionMs, ...others.map((id) => peers.about(id).leaseExtensionMs ?? 0));
  }
}
