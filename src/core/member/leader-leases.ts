/**
 * What the leader does for leases: it ends those whose time is over, writes checkpoints of the time left into the log,
 * and confirms keep-alives.
 *
 * Every change of a lease goes through the log, and only this member, as the leader, may append it. It is never
 * forwarded to another leader, which may know of renewals that this one missed (etcd-io/etcd #15247).
 *
 * Two things need a quorum that has confirmed the leader, as a linearizable read does (Raft thesis section 6.4):
 *  - The end of a lease waits for a confirmation after its deadline, so that a leader that was suspended while others
 *    elected a new one ends nothing.
 *  - A keep-alive waits for a confirmation after its arrival, so that no deposed leader confirms one. But most find a
 *    confirmation that is a moment old (`sureMs`), and are answered at once. Voters that hear their leader elect no other
 *    for an election timeout, or for `forgetLeaderMs` if it seems dead, so nobody else leads yet.
 *    Where a round trip takes longer than that moment, an older confirmation serves (renewal-window.ts).
 *
 * A keep-alive that has arrived in time holds its lease while it waits: the countdown restarts at each tick. That needs no
 * confirmation, because it promises nothing, and a later end is always safe.
 *
 * An etcd member in front of a client sends the keep-alives of a stream one by one, so each wait would add up there.
 */

import { assert } from "../../base/assert.js";
import type { Index, LeaseId, Term } from "../../base/brand.js";
import { limits } from "../../base/limits.js";
import { encodeLeaseCheckpoints, encodeLeaseId } from "../apply/lease-requests.js";
import { encodeRaftRequest, RequestField } from "../apply/raft-request.js";
import { rootName } from "../auth/auth-store.js";
import type { LoggedIdentity } from "../auth/caller.js";
import type { LeaseCheckpoint } from "../lease/checkpoints.js";
import type { Lease, RenewalTicket } from "../lease/lease.js";
import type { LeaseTable } from "../lease/lease-table.js";
import type { KeptSeconds, Renewal } from "../lease/renewal.js";
import type { RenewalAnswer } from "../lease/waiting-keep-alives.js";
import type { RaftNode } from "../raft/node.js";
import type { ReadTicket } from "./events.js";
import type { ReadTable } from "./reads.js";
import { RenewalWindow } from "./renewal-window.js";

interface LeaderLeasesOptions {
  /** Time that a new leader adds to every lease, ms: an election timeout. */
  readonly extendMs: number;
}

/**
 * So long after a quorum was asked, its answer still shows that nobody else leads, ms. A voter that restarts forgets that it heard a
 * leader, but no process ends and starts in less time. Clocks may differ: never more than half an election timeout.
 */
const sureMsMax = 80;
/**
 * A voter with evidence that its leader has ended may elect another one this long after the last heartbeat, ms (early-election.ts). The
 * evidence can be wrong, so this exceeds `sureMsMax`, by enough for clocks that are 15 % fast and slow.
 */
export const forgetLeaderMs = 110;

/** True if a confirmation over this round trip is too old for `isSure` when it arrives. */
export function isDistant(roundTripMs: number): boolean {
  return roundTripMs > sureMsMax;
}

interface LeaderLeasesDeps {
  readonly raft: RaftNode;
  readonly reads: ReadTable;
  /** False if checkpoints are switched off, and while an etcd member is there or comes in. */
  readonly mayCheckpoint: () => boolean;
  /** True while another cluster decides about the leases (core/timelines/state.ts). */
  readonly isReadOnly: () => boolean;
  /** True while no lease may end. Keep-alives are confirmed as usual. */
  readonly holdsLeases: () => boolean;
  readonly applied: () => Index;
}

export class LeaderLeases {
  readonly window: RenewalWindow;
  /** What `delayExpiry` was told, as far as it still holds: a few reports for each member. */
  private backlogs: { readonly delayMs: number; readonly untilMs: number }[] = [];
  /** Tickets of the leader's own reads count down from −1; those of clients count up from 1. */
  private nextTicket: ReadTicket = -1;
  /** Keep-alives that wait for a confirmation. */
  private readonly renewals = new Map<ReadTicket, Renewal>();
  /** Keep-alives that have no answer yet, whatever they wait for. Each holds its lease until its deadline. */
  private readonly holding = new Map<RenewalTicket, Renewal>();
  private readonly answers: RenewalAnswer[] = [];
  /** The term that this member leads, once it has applied all entries of earlier terms; else 0. */
  private ledTerm: Term = 0;
  private nowMs = 0;
  /** When the newest ReadIndex request was asked that confirmed this leader. */
  private confirmedMs = Number.NEGATIVE_INFINITY;
  /** Where the monotonic clock began by the wall clock: now, and when the ReadIndex request was asked that confirmed this leader. */
  private originMs = Number.NaN;
  private confirmedOriginMs = Number.NaN;
  private readonly sureMs: number;
  private wasReadOnly = false;
  /** True from the first tick of a hold (`holdsLeases`) until the countdowns have restarted after it. */
  private isHeld = false;
  /** The last entry that `propose` has appended in this term. */
  private proposedIndex: Index = 0;
  private confirmation:
    | { readonly ticket: ReadTicket; readonly askedMs: number; readonly originMs: number }
    | undefined;

  constructor(
    private readonly options: LeaderLeasesOptions,
    private readonly deps: LeaderLeasesDeps,
    private table: LeaseTable,
  ) {
    this.sureMs = Math.min(sureMsMax, options.extendMs / 2);
    this.window = new RenewalWindow(deps);
  }

  /** The term that this member leads, once it has applied all entries of earlier terms; else 0. */
  get leadsInTerm(): Term {
    return this.ledTerm;
  }

  /** An installed snapshot replaced the leases. */
  adopt(table: LeaseTable): void {
    this.stepDown();
    this.table = table;
  }

  /** A member cannot listen to its clients, so at the ticks up to `untilMs`, the delay of all expiries grows towards `delayMs`. */
  delayExpiry(delayMs: number, untilMs: number): void {
    this.backlogs.push({ delayMs, untilMs });
  }

  tick(nowMs: number): void {
    this.nowMs = Math.floor(nowMs);
    for (const { ticket, lease, untilMs } of this.holding.values()) {
      if (untilMs <= nowMs) this.holding.delete(ticket);
      else this.table.countdowns.hold(this.table.find(lease));
    }
    this.backlogs = this.backlogs.filter(({ untilMs }) => nowMs <= untilMs);
    this.table.countdowns.tick(nowMs, Math.max(0, ...this.backlogs.map(({ delayMs }) => delayMs)));
    this.window.tick(nowMs);
    this.countAfterHold();
    this.askBeforeEnding();
  }

  /** A client keeps a lease alive. The answer is "notLeader" at once where this member does not lead. */
  renew(renewal: Renewal): void {
    if (this.deps.raft.state.role !== "leader") {
      this.answers.push({ ticket: renewal.ticket, outcome: "notLeader" });
      return;
    }
    this.renewals.set(this.ask(), renewal);
    this.holding.set(renewal.ticket, renewal);
  }

  /**
   * Renews like `renew`, at a leader of which `isSure` or `isInWindow` is true, or that decides alone. "undecided": nothing happened; call
   * `renew`.
   */
  renewAtOnce(lease: LeaseId): KeptSeconds | "gone" | "undecided" {
    return this.table.countdowns.renewAtOnce(this.table.find(lease));
  }

  /**
   * True if nobody else leads at `nowMs`, the time now. While clients keep asking, the next confirmation comes in time.
   *
   * `originMs`: where the monotonic clock began by the wall clock (`WallTime`). If it has changed, the machine may have been suspended
   * since the last confirmation. A virtual machine that was paused and has not set its wall clock yet does not notice it.
   */
  isSure(nowMs: number, originMs: number): boolean {
    this.nowMs = Math.floor(nowMs);
    this.originMs = originMs;
    if (!this.isEstablished) return false;
    const ageMs = nowMs - this.confirmedMs;
    if (ageMs > this.sureMs || originMs !== this.confirmedOriginMs) return false;
    if (ageMs > this.sureMs / 2 && this.confirmation === undefined) this.ask();
    return true;
  }

  /** True if `lease` may be renewed now, even if somebody else leads. The times are those of `isSure`. */
  isInWindow(lease: LeaseId, nowMs: number, originMs: number): boolean {
    this.window.noteClock(nowMs, originMs);
    return this.isEstablished && this.window.covers(nowMs) && this.table.exists(lease);
  }

  /** True if this member leads, has applied all entries of earlier terms, and has told nobody to take over. */
  private get isEstablished(): boolean {
    const { state } = this.deps.raft;
    return state.role === "leader" && state.term === this.ledTerm && !state.leadership.isReplaceable;
  }

  /** An entry of `term` was applied: a leader of that term has now applied all entries of earlier terms. */
  applied(term: Term): void {
    const { state } = this.deps.raft;
    this.countAfterPromotion();
    if (term !== state.term || state.role !== "leader" || this.ledTerm === term) return;
    assert(!this.table.countdowns.leading, "a member steps down before it leads again");
    this.ledTerm = term;
    this.window.beginTerm();
    this.table.countdowns.promote(this.table.all(), this.options.extendMs);
  }

  /** Restarts the countdowns after this cluster's promotion, because it then decides about the leases. */
  private countAfterPromotion(): void {
    const isReadOnly = this.deps.isReadOnly();
    if (isReadOnly === this.wasReadOnly) return;
    this.wasReadOnly = isReadOnly;
    if (!isReadOnly) this.restartCountdowns();
  }

  /** Restarts the countdowns at the end of a hold. During it too if one runs out, because that lease could not be renewed. */
  private countAfterHold(): void {
    const holds = this.deps.holdsLeases();
    this.isHeld ||= holds;
    // New countdowns would not know of an end or a checkpoint that is on its way, and confirm keep-alives despite it.
    if (!this.isHeld || this.deps.applied() < this.proposedIndex) return;
    if (holds && this.table.countdowns.earliestExpired() === undefined) return;
    this.isHeld = holds;
    this.restartCountdowns();
  }

  /** Each lease gets its time again, as from a new leader. */
  private restartCountdowns(): void {
    const { countdowns } = this.table;
    if (!countdowns.leading) return;
    countdowns.demote();
    countdowns.promote(this.table.all(), this.options.extendMs);
  }

  /** Checks whether this member still leads. To be called once in each turn. */
  watchRole(): void {
    const { state } = this.deps.raft;
    const leads = state.role === "leader";
    if (this.ledTerm !== 0 && !(leads && state.term === this.ledTerm)) this.stepDown();
    if (!leads && this.renewals.size > 0) this.sendRenewalsAway();
  }

  /** A quorum confirmed the leader after `read` was asked, and everything committed by then is applied. */
  confirmed(read: ReadTicket): void {
    if (read === this.confirmation?.ticket) {
      this.confirmedMs = this.confirmation.askedMs;
      this.confirmedOriginMs = this.confirmation.originMs;
      this.confirmation = undefined;
    }
    const renewal = this.renewals.get(read);
    if (renewal === undefined) return;
    const { table } = this;
    assert(table.countdowns.leading, "a confirmed leader has applied the beginning of its term");
    this.renewals.delete(read);
    table.countdowns.renew(table.find(renewal.lease), renewal.ticket);
  }

  /** Appends the checkpoints and the ends of leases that are due, as many as one turn takes. */
  propose(): void {
    if (!this.mayPropose()) return;
    const { countdowns } = this.table;
    const checkpoints = this.permitted(countdowns.takeCheckpoints());
    const ended = countdowns.takeExpired(this.endsUpToMs, limits.leaseRevokesPerTurnMax);
    if (checkpoints.length === 0 && ended.length === 0) return;
    const data = ended.map((lease) => request(RequestField.LeaseRevoke, encodeLeaseId(lease.id)));
    if (checkpoints.length > 0) {
      data.push(request(RequestField.LeaseCheckpoint, encodeLeaseCheckpoints(checkpoints)));
    }
    const { raft } = this.deps;
    if (raft.propose(data).kind === "accepted") this.proposedIndex = raft.state.log.lastIndex();
    else this.takeBack(checkpoints, ended);
  }

  /** The latest deadline of a lease that may end now. */
  private get endsUpToMs(): number {
    return this.isHeld ? Number.NEGATIVE_INFINITY : this.confirmedMs;
  }

  /**
   * Drops the checkpoints that carry a time left if checkpoints are off, during a hold, or while an etcd member is there. … checkpoints are
   * off, during a hold, or while an etcd member is there. When one leads, each renewal gives a lease only that time, unless all have the
   * feature LeaseCheckpoint, which is off by default. So the next leader grants the full time.
   */
  private permitted(checkpoints: readonly LeaseCheckpoint[]): readonly LeaseCheckpoint[] {
    if (checkpoints.length === 0 || (this.deps.mayCheckpoint() && !this.isHeld)) return checkpoints;
    const { countdowns } = this.table;
    const dropped = checkpoints.filter(({ remainingSeconds }) => remainingSeconds > 0);
    countdowns.checkpointsFailed(dropped, (id) => this.table.find(id));
    return checkpoints.filter(({ remainingSeconds }) => remainingSeconds === 0);
  }

  /** True where the next turn has something to propose. */
  get wantsTurn(): boolean {
    return this.table.countdowns.hasWork(this.endsUpToMs) && this.mayPropose();
  }

  /** Writes the time left of leases into the log before a leadership transfer, for the next leader. */
  handOver(): void {
    if (!this.mayPropose()) return;
    this.table.countdowns.checkpointAll(this.table.all());
    this.propose();
  }

  takeAnswers(): readonly RenewalAnswer[] {
    if (this.renewals.size > 0 && this.isEstablished) this.renewInWindow();
    const decided = this.table.countdowns.takeAnswers();
    const answers = this.answers.length === 0 ? decided : this.answers.splice(0).concat(decided);
    for (const { ticket } of answers) this.holding.delete(ticket);
    return answers;
  }

  /** Renews for the waiting keep-alives that need their own confirmation no more. */
  private renewInWindow(): void {
    for (const [read, { lease, ticket, arrivedMs }] of this.renewals) {
      if (!this.window.covers(arrivedMs)) return;
      if (!this.table.exists(lease)) continue;
      this.renewals.delete(read);
      this.table.countdowns.renew(this.table.find(lease), ticket);
    }
  }

  private mayPropose(): boolean {
    const { state } = this.deps.raft;
    const leads = state.role === "leader" && state.leadership.transferee === 0n;
    return leads && this.table.countdowns.leading && !this.wasReadOnly;
  }

  private askBeforeEnding(): void {
    if (this.wasReadOnly) return;
    const deadlineMs = this.table.countdowns.earliestExpired();
    if (deadlineMs === undefined || deadlineMs <= this.confirmedMs || this.confirmation !== undefined) return;
    this.ask();
  }

  /** Asks a quorum to confirm this leader. */
  private ask(): ReadTicket {
    const ticket = this.nextTicket--;
    this.confirmation ??= { ticket, askedMs: this.nowMs, originMs: this.originMs };
    this.deps.reads.add(ticket);
    return ticket;
  }

  private takeBack(checkpoints: readonly LeaseCheckpoint[], ended: readonly Lease[]): void {
    const { countdowns } = this.table;
    countdowns.checkpointsFailed(checkpoints, (id) => this.table.find(id));
    for (const lease of ended) countdowns.revokeFailed(lease);
  }

  private stepDown(): void {
    this.ledTerm = 0;
    this.proposedIndex = 0;
    this.confirmedMs = Number.NEGATIVE_INFINITY;
    this.confirmation = undefined;
    this.table.countdowns.demote();
    this.sendRenewalsAway();
  }

  private sendRenewalsAway(): void {
    for (const { ticket } of this.renewals.values()) this.answers.push({ ticket, outcome: "notLeader" });
    this.renewals.clear();
  }
}

/** The user root may end any lease, whatever the auth revision is. */
const identity: LoggedIdentity = { kind: "user", name: rootName, authRevision: 0 };

/** A request with id 0, as nobody waits for its answer. */
function request(field: number, body: Uint8Array): Uint8Array {
  return encodeRaftRequest({ id: 0n, identity, field, body });
}
