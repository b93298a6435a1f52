/** The members of the cluster as this one knows them, and leadership transfer. */

import type { MemberId } from "../../base/brand.js";
import { storeError } from "../../base/etcd/errors.js";
import type { Caller } from "../../core/auth/caller.js";
import type { MemberRecord } from "../../core/membership/member-record.js";
import type { PeerState } from "../../core/ports/peer-transport.js";
import { askOthers } from "../ask-others.js";
import type { PartContext } from "../context.js";
import type { Cluster } from "../contract.js";
import type { Settings } from "../settings.js";
import type { LeaderWatch } from "./leader-watch.js";

/** The process must be gone 1.5 s after SIGTERM. A leadership transfer usually takes two round trips and two disk writes. */
const handOverMsMax = 700;
/** A member that has not taken over after this time is probably dead or cut off. */
const heirMsMax = 300;
/** A cluster that starts waits for the answer. */
const settledMsMax = 500;

export class ClusterControl implements Cluster {
  constructor(
    private readonly options: Settings<"memberId" | "requestTimeoutMs">,
    private readonly deps: PartContext<"core" | "driver" | "peers" | "clock"> & {
      readonly leaders: LeaderWatch;
    },
  ) {}

  get leader(): MemberId {
    return this.deps.leaders.current;
  }

  get isWithoutLeader(): boolean {
    const { leaders, clock } = this.deps;
    return leaders.isWithoutLeader(clock.monotonicMs());
  }

  get isCutOff(): boolean {
    const { leader } = this;
    if (leader !== this.options.memberId) return leader === 0n || !this.about(leader).isActive;
    const voters = this.members().filter(({ isLearner }) => !isLearner);
    return 2 * voters.filter(({ id }) => this.about(id).isActive).length <= voters.length;
  }

  get isLearner(): boolean {
    return this.deps.core.state.membership.member(this.options.memberId)?.isLearner ?? false;
  }

  members(): readonly MemberRecord[] {
    return this.deps.core.state.membership.members();
  }

  async isSettled(): Promise<boolean> {
    const { core, peers } = this.deps;
    if (core.state.standby.isSettled) return true;
    const own = { memberId: this.options.memberId, members: this.members(), peers };
    const answers = await askOthers("describe", undefined, settledMsMax, own);
    return answers.some(({ answer }) => answer !== "silent" && answer.isSettled);
  }

  about(id: MemberId): PeerState {
    return this.deps.peers.about(id);
  }

  async moveLeader(target: MemberId, caller: Caller): Promise<void> {
    const { core, driver, leaders, clock } = this.deps;
    if (core.raft.state.leader !== this.options.memberId) throw storeError("NotLeader");
    const member = core.state.membership.member(target);
    if (member === undefined || member.isLearner) throw storeError("BadLeaderTransferee");
    driver.push({ type: "transferLeadership", target });
    const limitMs = Math.min(caller.untilMs - clock.monotonicMs(), this.options.requestTimeoutMs);
    if (!(await leaders.until((leader) => leader === target, { limitMs, clock })))
      throw storeError("Timeout");
  }

  /**
   * A leader that stops hands over first, so that the others need not wait for an election timeout. If the first heir
   * does not take over, the next one is asked. If none does, this member leads on. If some voters are `isFit`, no other one is asked.
   */
  async handOver(isFit: (id: MemberId) => boolean = () => true): Promise<void> {
    const { core, driver, leaders, clock } = this.deps;
    const { memberId } = this.options;
    const untilMs = clock.monotonicMs() + handOverMsMax;
    const isOver = (leader: MemberId): boolean => leader !== memberId && leader !== 0n;
    const leads = (): boolean => core.raft.state.role === "leader";
    const heirs = this.heirs();
    for (const heir of heirs.some(isFit) ? heirs.filter(isFit) : heirs) {
      const leftMs = untilMs - clock.monotonicMs();
      if (!leads() || leftMs <= 0) break;
      driver.push({ type: "transferLeadership", target: heir });
      if (await leaders.until(isOver, { limitMs: Math.min(heirMsMax, leftMs), clock })) return;
    }
    if (leads()) driver.push({ type: "transferLeadership", target: memberId });
    else await leaders.until(isOver, { limitMs: Math.max(0, untilMs - clock.monotonicMs()), clock });
  }

  /**
   * The voters that this leader reaches, those with the longest log first. Raft alone can not tell: it counts a member
   * as active for up to one election timeout after its end.
   */
  private heirs(): readonly MemberId[] {
    const { core, peers } = this.deps;
    return [...core.raft.state.tracker.progress]
      .filter(([id, { isLearner }]) => id !== this.options.memberId && !isLearner && peers.about(id).isActive)
      .sort(([, a], [, b]) => b.match - a.match)
      .map(([id]) => id);
  }
}
