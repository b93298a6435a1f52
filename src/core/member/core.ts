/**
 * One member without its disk, network and clock: events in, effects out. The driver calls `step` for each event that
 * arrived, then `turn` once.
 *
 * A turn proposes the requests that wait, asks for reads, takes what raft wants to send and save, and applies
 * committed entries in memory. Messages that must wait for the disk hang on the append that they wait for
 * (`PendingAppend.responses`).
 *
 * Absent here: await, clocks, node:*, and the callers that wait for answers.
 */

import { assert } from "../../base/assert.js";
import type { Index, LeaseId, Term } from "../../base/brand.js";
import { takesLong } from "../apply/long-requests.js";
import { ownRequest } from "../apply/own-requests.js";
import { requestFieldOf } from "../apply/raft-request.js";
import type { KeptSeconds } from "../lease/renewal.js";
import type { SnapshotRecord } from "../ports/durable-log.js";
import { type Message, noMember } from "../raft/message.js";
import type { RaftNode } from "../raft/node.js";
import { type Entry, EntryType } from "../raft/types.js";
import { ApplyBacklog } from "./apply-backlog.js";
import { ApplyQueue } from "./apply-queue.js";
import type { CoreDeps, CoreOptions } from "./core-deps.js";
import { dispatchMessages } from "./dispatch-messages.js";
import { type CoreEvent, type Effects, noEffects, type ReadTicket } from "./events.js";
import { ForwardedProposals } from "./forwarded-proposals.js";
import { LeaderLeases } from "./leader-leases.js";
import { LogCompaction, type LogReaders } from "./log-compaction.js";
import { portableEntries } from "./portable-entries.js";
import { isPrivate } from "./private-entries.js";
import { ProposalQueue } from "./proposals.js";
import { ReadTable } from "./reads.js";
import type { ReplicatedState } from "./replicated-state.js";

/** After so many ticks without a heartbeat, something may be wrong with the leader. */
const silentTicks = 3;

export class MemberCore {
  private readonly proposals = new ProposalQueue();
  readonly forwarded: ForwardedProposals;
  private readonly reads: ReadTable;
  readonly leases: LeaderLeases;
  private readonly committed: ApplyQueue;
  private readonly backlog: ApplyBacklog;
  private effects: Effects = { ...noEffects(), isApplying: true, compactionDue: true };
  /** The entry for which `mayCommit` last returned false. */
  private heldIndex: Index = 0;
  private replicated: ReplicatedState;
  readonly logCompaction: LogCompaction;

  constructor(
    options: CoreOptions,
    private readonly deps: CoreDeps,
  ) {
    const { id } = deps.raft.state;
    this.reads = new ReadTable({ id, incarnation: options.incarnation, retryTicks: options.readRetryTicks });
    this.replicated = deps.state;
    this.leases = new LeaderLeases(
      { extendMs: options.electionTimeoutMs },
      {
        raft: deps.raft,
        reads: this.reads,
        mayCheckpoint: () => options.leaseCheckpoints && !this.forwarded.isGuarded,
        isReadOnly: () => this.replicated.replication.isReadOnly,
        holdsLeases: () => this.replicated.replication.holdsLeases,
        applied: () => this.applied,
      },
      deps.state.leases,
    );
    const { durableApplied } = deps.state.records;
    this.committed = new ApplyQueue(durableApplied, {
      raft: deps.raft,
      shares: options.shares,
      observer: deps.applyObserver,
      mayApply: deps.mayApply,
      awaited: deps.awaited,
      state: () => this.replicated,
      entryApplied: ({ data, term }) => {
        this.logCompaction.noteApplied(data.length);
        // Not at the end of its page: reads may be released before that, and renewals with them.
        this.leases.applied(term);
      },
    });
    this.backlog = new ApplyBacklog(deps.raft.state.log, options.shares);
    this.forwarded = new ForwardedProposals(deps.raft, () => this.state.membership.hasEtcd, options.shares);
    this.logCompaction = new LogCompaction(options, deps.log, durableApplied.index);
  }

  get raft(): RaftNode {
    return this.deps.raft;
  }

  get state(): ReplicatedState {
    return this.replicated;
  }

  /** Index of the last entry that reads can see. */
  get applied(): Index {
    return this.committed.appliedIndex;
  }

  /** How often the leader was asked again, because it did not confirm reads in time. */
  get readsRepeated(): number {
    return this.reads.repeated;
  }

  /** The term of an applied entry. Undefined if the log no longer has the entries after it. */
  appliedTermAt(index: Index): Term | undefined {
    return index > this.applied ? undefined : this.deps.log.term(index);
  }

  /**
   * Applied entries above `after`, up to `last` and about `bytesMax`, but at least one. Undefined if the log no longer has
   * them, or if their effect elsewhere is unknown (portable-entries.ts).
   */
  appliedEntries(after: Index, last: Index, bytesMax: number): readonly Entry[] | undefined {
    const { log } = this.deps;
    assert(after < last && last <= this.applied, "the entries to archive are applied");
    if (after + 1 < log.firstIndex()) return undefined;
    return portableEntries(log.entries(after + 1, last + 1, bytesMax), this.state);
  }

  /** True if entries that are not applied yet would end an etcd member. */
  get hasPrivateAhead(): boolean {
    return this.ahead.some(isPrivate);
  }

  /** The value that `Membership.featureVersion` will have once the entries that wait are applied. */
  get logFeatureVersion(): number {
    return this.ahead.reduce(
      (featureVersion, { data }) =>
        Math.max(featureVersion, ownRequest(requestFieldOf(data))?.featureVersion ?? 0),
      this.state.membership.featureVersion,
    );
  }

  /** The entries that are not applied yet. While a snapshot is installed, the log begins after the snapshot. */
  get ahead(): readonly Entry[] {
    const { log } = this.raft.state;
    return log.entriesFrom(Math.max(this.applied + 1, log.firstIndex()), Number.POSITIVE_INFINITY)!;
  }

  /** False while a long entry must be prepared before it is committed (`RaftConfig.mayCommit`). */
  mayCommit({ type, data, index }: Entry): boolean {
    if (type !== EntryType.Normal || this.committed.isPrepared(index) || this.committed.isStalled)
      return true;
    if (index === this.heldIndex) return false;
    const { mvcc: store, leases } = this.replicated;
    if (!takesLong(data, { store, leases })) return true;
    this.heldIndex = index;
    return false;
  }

  /**
   * True if this member can answer linearizable reads alone: it leads, no other member has a vote, and everything
   * committed is applied.
   */
  get decidesAlone(): boolean {
    const { state } = this.deps.raft;
    return (
      state.tracker.isSingleton &&
      state.role === "leader" &&
      this.leases.leadsInTerm === state.term &&
      this.applied === state.log.committed
    );
  }

  /**
   * Renews a lease without asking the other members. `nowMs` is the time now; `originMs`: see `LeaderLeases.isSure`.
   * "undecided": nothing happened; send the event "renewLease". Afterwards there may be a turn to take (`hasWork`).
   */
  renewAtOnce(lease: LeaseId, nowMs: number, originMs: number): KeptSeconds | "gone" | "undecided" {
    const isSure = this.applied === this.raft.state.commitBound && this.leases.isSure(nowMs, originMs);
    const mayAnswer = isSure || this.leases.isInWindow(lease, nowMs, originMs);
    return mayAnswer ? this.leases.renewAtOnce(lease) : "undecided";
  }

  /** The same for a member that `decidesAlone`. It needs no clock. */
  renewAlone(lease: LeaseId): KeptSeconds | "gone" | "undecided" {
    assert(this.decidesAlone, "no other member can have ended the lease");
    return this.leases.renewAtOnce(lease);
  }

  /** Takes an event. Its effects come with the next `turn`. */
  step(event: CoreEvent): void {
    const { raft } = this.deps;
    switch (event.type) {
      case "tick":
        this.reads.tick();
        raft.tick();
        this.committed.tick();
        if (this.committed.isStalled) raft.commitHeld();
        this.leases.tick(event.nowMs);
        return;
      case "propose":
        this.proposals.add(event.id, event.data);
        return;
      case "proposeConfChange":
        if (raft.proposeConfChange(event.change).kind !== "accepted")
          this.effects.refused.push({ id: event.id, reason: "tooManyRequests" });
        return;
      case "abandon":
        this.proposals.abandon(event.ids);
        this.reads.abandon(event.reads);
        return;
      case "read":
        this.reads.add(event.ticket);
        return;
      case "renewLease":
        this.leases.renew(event);
        return;
      case "message":
        this.receive(event.message);
        return;
      case "persisted":
        for (const response of event.responses) raft.step(response);
        return;
      case "logCompacted":
        this.deps.log.createSnapshot(event.snapshotRecord);
        this.logCompaction.afterCompaction(event.snapshotRecord.index, this.applied, this.logReaders(event));
        return;
      case "trim":
        this.logCompaction.trim(this.applied, this.logReaders(event));
        return;
      case "unreachable":
        raft.reportUnreachable(event.peer);
        return;
      case "snapshotSent":
        raft.reportSnapshot(event.peer, event.arrived);
        return;
      case "forgetLeader":
        raft.forgetLeader();
        return;
      case "campaign":
        raft.campaign();
        return;
      case "raiseTerm":
        this.leases.handOver();
        raft.raiseTerm(event.term);
        return;
      case "transferLeadership":
        this.leases.handOver();
        raft.transferLeadership(event.target);
        if (event.isForced) raft.forceTransfer();
        return;
    }
  }

  /** False if a turn after a tick or a heartbeat would have no effects. */
  get hasWork(): boolean {
    return (
      this.deps.raft.hasReady() ||
      !this.committed.isEmpty ||
      this.committed.canPrepare ||
      !this.proposals.empty ||
      this.forwarded.holds ||
      this.reads.canBegin ||
      this.leases.wantsTurn
    );
  }

  /** True while this member follows a leader whose heartbeats come. */
  get hearsLeader(): boolean {
    const { role, leader, timer } = this.deps.raft.state;
    return role === "follower" && leader !== noMember && timer.electionElapsed < silentTicks;
  }

  /** True while this member needs no tick on time: it hears a leader, or it is the only member and counts no leases. */
  get mayRest(): boolean {
    const { role, tracker } = this.deps.raft.state;
    const isAlone = role === "leader" && tracker.progress.size === 1;
    return this.hearsLeader || (isAlone && this.replicated.leases.count === 0);
  }

  /** Returns the effects of all events since the last turn. */
  turn(): Effects {
    const { effects, leases, committed } = this;
    const { raft } = this.deps;
    const hasProposals = this.forwarded.holds || !this.proposals.empty;
    leases.watchRole();
    if (hasProposals) this.propose();
    if (leases.wantsTurn) leases.propose();
    this.askForReads();
    const { uncommittedBytes } = raft.state.leadership;
    // Of all that follows, only `commitHeld` gives raft new work.
    let mayBeReady = this.advance();
    if (committed.prepare(effects)) {
      raft.commitHeld();
      mayBeReady = true;
    }
    if (this.reads.hasConfirmed) this.releaseReads();
    effects.renewals = leases.takeAnswers();
    effects.more = leases.wantsTurn || (mayBeReady && raft.hasReady()) || committed.wantsTurn;
    if (hasProposals && raft.state.leadership.uncommittedBytes < uncommittedBytes)
      effects.more ||= this.forwarded.holds || !this.proposals.empty;
    effects.logCompactionDue = this.logCompaction.isDue(this.applied, this.state.membership);
    effects.trimDue = this.logCompaction.isGrown;
    this.effects = noEffects();
    return effects;
  }

  /** Applies entries and takes raft's work in turns. Returns true if the turn's time has ended before that work. */
  private advance(): boolean {
    this.committed.beginTurn();
    for (;;) {
      const goesOn = this.committed.apply(this.effects);
      // Also after the last step of this turn: heartbeats continue during a long entry.
      if (!this.deps.raft.hasReady()) return false;
      this.absorbReady();
      if (!goesOn) return true;
    }
  }

  /** Continues from an installed snapshot: `state` is the result of the log up to `snapshotRecord`. */
  adopt(state: ReplicatedState, snapshotRecord: SnapshotRecord): void {
    this.committed.restart(snapshotRecord);
    this.replace(state);
    this.logCompaction.restart(snapshotRecord.index);
    this.effects.entriesSkipped = true;
  }

  /** Continues with another store. In a full resync, that happens in the middle of the entry that asks for it. */
  replace(state: ReplicatedState): void {
    state.agreeWith(this.replicated);
    this.replicated = state;
    this.leases.adopt(state.leases);
    this.effects.isApplying = true;
    this.effects.membershipChanged = true;
    this.effects.compactionDue = true;
  }

  private receive(message: Message): void {
    if (!this.backlog.admits(message, this.applied)) return;
    const admitted = message.type === "MsgApp" ? this.deps.admitAppend(message) : message;
    if (admitted !== undefined) this.forwarded.receive(admitted);
  }

  private propose(): void {
    if (this.forwarded.holds) this.forwarded.retry();
    const { proposals, effects } = this;
    const { raft, carriesEntries, givenUp } = this.deps;
    if (proposals.empty || !carriesEntries(raft.state.leader)) return;
    const dropped = givenUp(proposals.ids);
    proposals.abandon(dropped);
    for (const id of dropped) effects.refused.push({ id, reason: "givenUp" });
    if (!proposals.empty && raft.propose(proposals.data()).kind === "accepted")
      effects.proposed = { ids: proposals.clear(), term: raft.state.term };
  }

  private askForReads(): void {
    if (this.reads.canBegin && this.deps.raft.state.leader !== 0n)
      this.deps.raft.readIndex(this.reads.begin());
  }

  private releaseReads(): void {
    const released: ReadTicket[] = [];
    this.reads.release({ index: this.applied, term: this.committed.appliedTerm }, released);
    for (const ticket of released) {
      if (ticket > 0) this.effects.reads.push(ticket);
      else this.leases.confirmed(ticket);
    }
  }

  private absorbReady(): void {
    const ready = this.deps.raft.ready();
    if (ready.softState !== undefined) {
      this.effects.leaderChanged = true;
      this.reads.forgetRequests();
      this.askForReads();
    }
    for (const read of ready.readStates) this.reads.confirm(read.context, read.index, this.raft.state.term);
    for (const read of ready.readStates) this.leases.window.confirm(read.context);
    dispatchMessages(ready, this.effects, this.committed);
    this.askForReads();
  }

  private logReaders({ archivedIndex }: Pick<LogReaders, "archivedIndex">): LogReaders {
    const { role, tracker } = this.deps.raft.state;
    return { followers: role === "leader" ? tracker.progress.values() : [], archivedIndex };
  }
}
