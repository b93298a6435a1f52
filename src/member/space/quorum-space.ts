/**
 * The free disk space of the cluster. A member with little of it reports it to the others. One without a report counts as having
 * enough: etcd sends none.
 *
 * A write is admitted only if the leader and a quorum have space for it. Otherwise its entry could not be committed, and neither could the
 * delete after it. Example: A leads, and has free space. While only B is full, puts continue. When C is full too, A refuses them.
 *
 * Only a report refuses a write. What is under way is counted at its worst, and where that uses up a report, writes wait for the next.
 */
import type { MemberId } from "../../base/brand.js";
import { quorumOf } from "../../base/quorum.js";
import { copiesWritten } from "../../core/ports/disk-headroom.js";
import type { SpaceReport } from "../../core/ports/peer-rpcs.js";
import { askOthers } from "../cluster/ask-others.js";
import type { PartContext } from "../context.js";
import type { Settings, Timers } from "../settings.js";

/** A member with so much free space sends no report: it is more than the largest backlog of uncommitted entries takes. */
const ampleBytes = 1024 ** 3;
/** A report is repeated after each election timeout, and counts for so many: its member may come back as etcd, which sends none. */
const reportElections = 5;

/** A report, less what was on its way to its sender, and what this member has admitted since. */
interface ReportedSpace {
  clientRoomBytes: number;
  deleteRoomBytes: number;
  ticksLeft: number;
  /** A request that needs so much is refused: it will not fit after the writes under way either. */
  readonly refusedBytes: number;
}

export class QuorumSpace {
  /** The reports of the members that have little space, including this one. */
  private readonly rooms = new Map<MemberId, ReportedSpace>();
  /** The last own report, if it was of little space. */
  private sent: (SpaceReport & { ticksLeft: number }) | undefined;

  constructor(
    private readonly options: Settings<"memberId"> & Timers,
    private readonly deps: PartContext<"core" | "driver" | "peers" | "headroom"> & {
      /** See `MemberRequests.pendingBytes`. */
      readonly pendingBytes: () => number;
    },
  ) {
    deps.driver.onTick(() => {
      for (const [id, room] of this.rooms) if (--room.ticksLeft === 0) this.rooms.delete(id);
      this.report();
    });
  }

  hear({ member, applied, clientRoomBytes, deleteRoomBytes }: SpaceReport): void {
    this.rooms.delete(member);
    if (clientRoomBytes >= ampleBytes) return;
    const { core, pendingBytes } = this.deps;
    const { memory } = core.raft.state.log;
    const loggedBytes = copiesWritten * memory.dataBytes(applied, memory.lastIndex());
    const isSettled = clientRoomBytes > 0 && loggedBytes + pendingBytes() === 0;
    const settledBytes = isSettled ? deleteRoomBytes : Number.POSITIVE_INFINITY;
    // A member that needs a snapshot applies nothing, so no later report would be better.
    const isStuck = applied + 1 < memory.firstIndex() && clientRoomBytes <= loggedBytes;
    const room = {
      refusedBytes: clientRoomBytes === 0 || isStuck ? 0 : settledBytes,
      clientRoomBytes: clientRoomBytes - loggedBytes,
      deleteRoomBytes: deleteRoomBytes - loggedBytes,
      ticksLeft: reportElections * this.options.electionTicks,
    };
    this.rooms.set(member, room);
    // The writes of this member count against its share until they are applied, or each report would renew it.
    this.count(copiesWritten * pendingBytes(), [room]);
  }

  /** Extends `DiskHeadroom.shortage` to this member, the leader and a quorum. */
  shortage(bytes: number): string | undefined {
    const { core, headroom } = this.deps;
    if (this.rooms.size === 0) return headroom.shortage(bytes);
    const diskBytes = copiesWritten * bytes;
    const refusedAt = (id: MemberId): number => this.rooms.get(id)?.refusedBytes ?? Number.POSITIVE_INFINITY;
    if (this.commonRoom(refusedAt) > diskBytes) return headroom.shortage(bytes);
    const full = core.state.membership.members().filter(({ id }) => refusedAt(id) <= diskBytes);
    const names = full.map(({ id, name }) => name || id.toString(16)).join(", ");
    return headroom.shortage(0) ?? `the disk of the data directory is nearly full at ${names}`;
  }

  /** Extends `DiskHeadroom.admit` to this member, the leader and a quorum. */
  admit(bytes: number): boolean {
    const { headroom, pendingBytes } = this.deps;
    if (this.rooms.size === 0) return headroom.admit(bytes, pendingBytes());
    const diskBytes = copiesWritten * bytes;
    const fits =
      this.commonRoom((id) => this.putRoomOf(id)) > diskBytes && headroom.admit(bytes, pendingBytes());
    if (fits) this.count(diskBytes);
    return fits;
  }

  /** True if the reports would make any put wait, and refuse none. */
  get holdsWrites(): boolean {
    if (this.rooms.size === 0 || this.commonRoom((id) => this.putRoomOf(id)) > 0) return false;
    return this.shortage(0) === undefined;
  }

  /** Extends `DiskHeadroom.deleteRoomBytes` to this member, the leader and a quorum. */
  get deleteRoomBytes(): number {
    const own = this.deps.headroom.deleteRoomBytes;
    if (this.rooms.size === 0) return own;
    const roomOf = (id: MemberId): number => this.rooms.get(id)?.deleteRoomBytes ?? own;
    return Math.min(own, this.commonRoom(roomOf));
  }

  countDelete(bytes: number): void {
    this.deps.headroom.countDelete(bytes);
    this.count(bytes);
  }

  /** The other voters that have space for new data, if they are a quorum without this member. Otherwise none. */
  quorumOfOthers(): readonly MemberId[] {
    const others = this.activeVoters().filter((id) => id !== this.options.memberId && this.putRoomOf(id) > 0);
    return others.length >= this.quorum ? others : [];
  }

  /** The disk space that one request may take at a member. It may reach into the margin. */
  private putRoomOf(id: MemberId): number {
    const room = this.rooms.get(id);
    if (room === undefined) return Number.POSITIVE_INFINITY;
    return room.clientRoomBytes > 0 ? room.deleteRoomBytes : 0;
  }

  /** What the leader and a quorum have at least. If no quorum runs, a write fails for that reason, and not for space. */
  private commonRoom(roomOf: (id: MemberId) => number): number {
    const descending = this.activeVoters()
      .map(roomOf)
      .sort((a, b) => b - a);
    const quorumBytes = descending[this.quorum - 1] ?? Number.POSITIVE_INFINITY;
    return Math.min(quorumBytes, roomOf(this.deps.core.raft.state.leader));
  }

  private activeVoters(): readonly MemberId[] {
    return this.voters.filter((id) => this.deps.peers.about(id).isActive);
  }

  private get voters(): readonly MemberId[] {
    return this.deps.core.raft.state.tracker.config.voters;
  }

  private get quorum(): number {
    return quorumOf(this.voters.length);
  }

  /** All voters admit writes against the same reports, so each may use its share. */
  private count(bytes: number, rooms: Iterable<ReportedSpace> = this.rooms.values()): void {
    for (const room of rooms) {
      room.clientRoomBytes -= this.voters.length * bytes;
      room.deleteRoomBytes -= bytes;
    }
  }

  private report(): void {
    const { core, peers, headroom } = this.deps;
    const { memberId, electionTicks, heartbeatMs } = this.options;
    const { sent } = this;
    const { clientRoomBytes } = headroom;
    const isAmple = clientRoomBytes >= ampleBytes;
    if (isAmple && sent === undefined) return;
    const { deleteRoomBytes } = headroom;
    const report = { member: memberId, applied: core.applied, clientRoomBytes, deleteRoomBytes };
    const isKnown =
      sent?.clientRoomBytes === clientRoomBytes &&
      sent.deleteRoomBytes === deleteRoomBytes &&
      sent.applied === core.applied;
    if (isKnown && --sent.ticksLeft > 0) return;
    this.sent = isAmple ? undefined : { ...report, ticksLeft: electionTicks };
    // Without a link, each RPC would open a connection of its own.
    const members = core.state.membership.members().filter(({ id }) => {
      const { isActive, isUncallable } = peers.about(id);
      return isActive && !isUncallable;
    });
    if (this.voters.length > 1) this.hear(report);
    void askOthers("space", report, electionTicks * heartbeatMs, { memberId, members, peers });
  }
}
