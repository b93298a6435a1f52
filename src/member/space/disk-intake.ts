/**
 * Keeps replication from filling the disk of this member. A follower or learner without free space ignores entries that add data, and Raft
 * sends them again. A leader without free space transfers leadership, if the others can continue without it.
 */
import type { MemberId } from "../../base/brand.js";
import { dataBytes } from "../../core/raft/entry-page.js";
import type { AppendMessage } from "../../core/raft/message.js";
import { addsData } from "../../core/timelines/adds-data.js";
import type { ClusterControl } from "../cluster/cluster-control.js";
import type { PartContext } from "../context.js";
import type { Settings } from "../settings.js";
import type { QuorumSpace } from "./quorum-space.js";

const caller = "member/space";
/** Election timeouts between two attempts to transfer leadership. Writes can wait for one during each. */
const transferPauseElections = 10;
/** A delete is a write too, so it would wait like the others. */
const blockedAdvice =
  "Check free space (df -h), free inodes (df -i) and disk quotas for its --data-dir and --wal-dir. Remove other files there, or raise the limit. Writes resume by themselves";

export class DiskIntake {
  /** The last entry in the log when something did not fit. */
  private pausedAt: number | undefined;
  private ticksToTransfer = 0;

  constructor(
    private readonly options: Settings<"memberId" | "electionTicks">,
    private readonly deps: PartContext<"core" | "driver" | "headroom" | "logger" | "fail"> & {
      readonly space: Pick<QuorumSpace, "quorumOfOthers">;
      readonly cluster: Pick<ClusterControl, "handOver">;
    },
  ) {
    deps.driver.onTick(() => {
      this.noteProgress();
      this.leaveFullDisk();
    });
  }

  get isPaused(): boolean {
    return this.pausedAt !== undefined;
  }

  /** What the operator should know of the disk of this member; undefined if it has free space. */
  get problem(): string | undefined {
    const { headroom } = this.deps;
    if (headroom.isBlocked) return `${headroom.shortage(0)}; ${blockedAdvice}`;
    if (this.isPaused) return "it has no room for the leader's data, and has paused replication";
    return headroom.clientRoomBytes > 0 ? undefined : headroom.shortage(0);
  }

  /** The part of `message` that this member takes now; undefined for none. */
  admit(message: AppendMessage): AppendMessage | undefined {
    const { entries } = message;
    if (entries.length === 0 || this.fits(dataBytes(entries))) return message;
    const { log } = this.deps.core.raft.state;
    const end = entries.findIndex(
      (entry) => entry.index > log.committed && !log.matches(entry) && addsData(entry),
    );
    if (end < 0) return message;
    if (end > 0) return { ...message, entries: entries.slice(0, end) };
    this.pause();
    return undefined;
  }

  /** Entries or a snapshot did not fit. */
  pause(): void {
    const { core, logger } = this.deps;
    if (!this.isPaused) logger.warn(caller, "paused replication until the disk has free space");
    this.pausedAt = core.raft.state.log.lastIndex();
  }

  private fits(bytes: number): boolean {
    const { headroom } = this.deps;
    return headroom.admitEntries(bytes, "kept") || (this.isNeeded() && headroom.admitEntries(bytes, "used"));
  }

  /** True if no quorum has free space without this member. Clients can add nothing then, but no delete commits before what they have added. */
  private isNeeded(): boolean {
    const { core, space } = this.deps;
    const isVoter = core.raft.state.tracker.config.voters.includes(this.options.memberId);
    return isVoter && space.quorumOfOthers().length === 0;
  }

  private noteProgress(): void {
    const { core, logger } = this.deps;
    if (!this.isPaused || this.pausedAt === core.raft.state.log.lastIndex()) return;
    this.pausedAt = undefined;
    logger.info(caller, "resumed replication");
  }

  private leaveFullDisk(): void {
    const { core, headroom, space, cluster, logger, fail } = this.deps;
    if (--this.ticksToTransfer > 0 || core.raft.state.role !== "leader" || headroom.clientRoomBytes > 0)
      return;
    const successors = space.quorumOfOthers();
    if (successors.length === 0 || headroom.shortage(0) === undefined) return;
    this.ticksToTransfer = transferPauseElections * this.options.electionTicks;
    logger.warn(caller, "transferring leadership, because the disk is nearly full");
    const isFit = (id: MemberId): boolean => successors.includes(id);
    // A tick can come in the middle of a request or a turn (ticks.ts).
    queueMicrotask(() => void cluster.handOver(isFit).catch(fail));
  }
}
