/**
 * Replaces a leader whose process has ended, without waiting for the election timeout. The evidence is that its connections closed
 * and its port refuses new ones (`PeerEvents.gone`). Silence is no evidence.
 *
 * Wrong evidence, such as a firewall that rejects, does no harm. Voters that still hear the leader ignore the pre-vote. And a voter
 * forgets its leader only when no lease can be renewed on the strength of its last heartbeat response (leader-leases.ts).
 *
 * The voters campaign one after the other, in the order of their ids, so that they do not split the vote.
 */
import type { MemberId, Term } from "../../base/brand.js";
import { forgetLeaderMs } from "../../core/member/leader-leases.js";
import { noMember } from "../../core/raft/message.js";
import { jointVoterIds } from "../../core/raft/quorum.js";
import type { PartContext } from "../context.js";
import { News } from "../news.js";
import type { Settings } from "../settings.js";

/** The first campaign waits this long, because the other voters forget the leader at about the same time. */
const firstCampaignMs = 5;
/** Campaigns of each voter. The first can come before the others have their evidence. After the last, the election timeout applies. */
const campaignsMax = 3;

export class EarlyElection {
  private heartbeatAtMs = 0;
  private cancel: (() => void) | undefined;

  constructor(
    private readonly options: Settings<"memberId" | "heartbeatMs" | "preVote" | "degradedMitigation">,
    private readonly deps: PartContext<"core" | "driver" | "clock" | "logger" | "peers">,
  ) {
    const { core, driver } = deps;
    driver.onHeartbeat((from) => {
      if (from === core.raft.state.leader) this.hearLeader();
    });
    driver.on("behind", News.Leader, () => this.hearLeader());
    // Without pre-vote, wrong evidence would depose a live leader.
    if (options.preVote && options.degradedMitigation) driver.onPeerGone((peer) => this.gone(peer));
  }

  stop(): void {
    this.cancel?.();
    this.cancel = undefined;
  }

  private hearLeader(): void {
    const { core, clock } = this.deps;
    const { leader } = core.raft.state;
    if (leader === noMember || leader === this.options.memberId) return;
    this.heartbeatAtMs = clock.monotonicMs();
    this.stop();
  }

  private gone(peer: MemberId): void {
    const { core, driver, clock, logger, peers } = this.deps;
    const { leader, term, tracker } = core.raft.state;
    if (peer !== leader || this.cancel !== undefined) return;
    this.cancel = clock.after(Math.max(0, this.heartbeatAtMs + forgetLeaderMs - clock.monotonicMs()), () => {
      this.cancel = undefined;
      if (core.raft.state.term !== term) return;
      logger.info("member/election", "the leader has exited; starting an election early", {
        "leader-id": peer.toString(16),
      });
      driver.push({ type: "forgetLeader" });
      const voters = jointVoterIds(tracker.config).filter((id) => id !== peer);
      const rank = voters.indexOf(this.options.memberId);
      // An election takes two syncs and two round trips.
      const roundTripMs = Math.max(0, ...voters.map((id) => peers.about(id).roundTripMs ?? 0));
      const slotMs = this.options.heartbeatMs / 3 + 2 * roundTripMs;
      if (rank >= 0)
        this.campaign(term, firstCampaignMs + rank * slotMs, voters.length * slotMs, campaignsMax);
    });
  }

  private campaign(term: Term, delayMs: number, roundMs: number, left: number): void {
    const { core, driver, clock } = this.deps;
    this.cancel = clock.after(delayMs, () => {
      this.cancel = undefined;
      if (core.raft.state.term !== term || core.raft.state.leader !== noMember) return;
      driver.push({ type: "campaign" });
      if (left > 1) this.campaign(term, roundMs, roundMs, left - 1);
    });
  }
}
