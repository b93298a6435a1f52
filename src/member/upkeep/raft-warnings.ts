/**
 * Logs what people look for when a cluster is slow, in the words of etcd: changes of the leader, heartbeats that come too late, and
 * reads that a leader does not answer.
 */
import type { MemberId } from "../../base/brand.js";
import { noMember } from "../../core/raft/message.js";
import { formatId } from "../cluster/ids.js";
import type { PartContext } from "../context.js";
import { News } from "../news.js";
import type { Settings } from "../settings.js";

const logCaller = "member/raft-warnings";

export class RaftWarnings {
  /** Heartbeats that were more than an interval late while this member led. Soon the others elect another leader. */
  lateHeartbeats = 0;
  private knownLeader: MemberId = noMember;
  private tickedMs = Number.POSITIVE_INFINITY;
  private readsRepeated = 0;

  constructor(
    private readonly options: Settings<"memberId" | "heartbeatMs">,
    private readonly deps: PartContext<"core" | "driver" | "logger">,
  ) {
    deps.driver.on("note", News.Leader, () => this.logLeader());
    deps.driver.onTick((nowMs) => this.ticked(nowMs));
  }

  private logLeader(): void {
    const { knownLeader: before } = this;
    const { leader, term } = this.deps.core.raft.state;
    if (leader === before) return;
    this.knownLeader = leader;
    const id = formatId(this.options.memberId);
    const change =
      leader === noMember
        ? `lost leader ${formatId(before)}`
        : before === noMember
          ? `elected leader ${formatId(leader)}`
          : `changed leader from ${formatId(before)} to ${formatId(leader)}`;
    this.deps.logger.info("raft", `raft.node: ${id} ${change} at term ${term}`);
  }

  private ticked(nowMs: number): void {
    const { core, logger } = this.deps;
    const { heartbeatMs } = this.options;
    const { role, tracker } = core.raft.state;
    const exceededMs = nowMs - this.tickedMs - 2 * heartbeatMs;
    this.tickedMs = nowMs;
    if (exceededMs > 0 && role === "leader" && tracker.progress.size > 1) {
      this.lateHeartbeats++;
      logger.warn(
        logCaller,
        "leader failed to send out heartbeat on time; took too long, leader is overloaded",
        {
          "heartbeat-interval": `${heartbeatMs}ms`,
          "expected-duration": `${2 * heartbeatMs}ms`,
          "exceeded-duration": `${Math.round(exceededMs)}ms`,
        },
      );
    }
    if (core.readsRepeated === this.readsRepeated) return;
    this.readsRepeated = core.readsRepeated;
    logger.warn(logCaller, "waiting for ReadIndex response took too long, retrying");
  }
}
