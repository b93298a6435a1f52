/**
 * Requests that need the agreement of the cluster: writes on their way through the log, and reads that wait until
 * the leader is confirmed. The core knows them by ids and tickets; this is where their callers wait.
 */

import { assert } from "../../base/assert.js";
import type { MemberId, RequestId, Term } from "../../base/brand.js";
import { noSpaceError, notBegunError, StoreError, storeError } from "../../base/etcd/errors.js";
import { Later } from "../../base/later.js";
import { limits } from "../../base/limits.js";
import { canonicalRequest } from "../../core/apply/canonical-request.js";
import { ownRequest } from "../../core/apply/own-requests.js";
import { encodeRaftRequest, RequestField } from "../../core/apply/raft-request.js";
import { requestName } from "../../core/apply/request-times.js";
import type { ApplyResult, ResultOf } from "../../core/apply/result.js";
import { needsNesting, nestRanges, unnested } from "../../core/apply/txn-ranges.js";
import { loggedIdentity } from "../../core/auth/access.js";
import { type Caller, isCancelled, ownServer } from "../../core/auth/caller.js";
import type { Effects, ProposedRequests, RefusedRequest } from "../../core/member/events.js";
import { requireFeatureVersion, requireOwnProgram } from "../../core/membership/own-program.js";
import { decodeTxnRequest } from "../../core/mvcc/codec.js";
import { withoutGapOperands } from "../../core/mvcc/gap-compares.js";
import type { ConfChange, ConfChangeV2 } from "../../core/raft/changes/conf-change.js";
import type { LeaderWatch } from "../cluster/leader-watch.js";
import type { PartContext } from "../context.js";
import type { Requests } from "../contract.js";
import { type Settings, stretched, type Timers } from "../settings.js";
import { Proposal, Request } from "./proposal.js";
import { ProposalWindow, type ProposalWindowDeps } from "./proposal-window.js";
import { RequestIds } from "./request-ids.js";
import { type Waiter, WaitTable } from "./waiters.js";

/** The term of a proposal that may or may not be in the log. */
const unknownTerm = Number.POSITIVE_INFINITY;

/** See `applyAnnounced`. Acknowledgements take a round trip and a sync; after so long, an election timeout, the quorum is gone. */
const announcedWaitMsMax = 1_000;

export class MemberRequests implements Requests {
  private readonly proposals = new WaitTable<ApplyResult, Proposal>();
  private readonly reads = new WaitTable<void, Request<void>>();
  private readonly ids: RequestIds;
  private stopped = false;
  private readonly window: ProposalWindow;
  /** Writes that ended without an answer from the log, and reads that no quorum confirmed in time. */
  readonly failures = { proposals: 0, reads: 0 };

  constructor(
    private readonly options: Settings<"memberId" | "requestBytesMax" | "requestTimeoutMs"> & Timers,
    private readonly deps: PartContext<
      "core" | "driver" | "peers" | "clock" | "random" | "memory" | "requestTimes"
    > & {
      readonly leaders: LeaderWatch;
      readonly space: ProposalWindowDeps["space"];
    },
  ) {
    this.ids = new RequestIds(options.memberId, deps.random);
    this.window = new ProposalWindow(deps.memory.shares, {
      space: deps.space,
      propose: (id, data) => deps.driver.push({ type: "propose", id, data }),
      refuse: (id, shortage) => this.proposals.reject(this.ids.numberOf(id)!, noSpaceError(shortage)),
    });
    deps.driver.on("answers", (effects) => this.observe(effects));
    deps.driver.onTick((nowMs) => this.expire(nowMs));
  }

  /** Of the writes that have their disk space, and no outcome yet. */
  get pendingBytes(): number {
    return this.window.admittedBytes;
  }

  /** Writes on their way through the log. */
  get proposalsPending(): number {
    return this.proposals.size;
  }

  /** How long the oldest request has waited; 0 without one. */
  longestWaitMs(nowMs: number): number {
    return nowMs - Math.min(this.proposals.oldest?.startedMs ?? nowMs, this.reads.oldest?.startedMs ?? nowMs);
  }

  /** True if a caller waits here for the outcome of the entry with this id. */
  awaits(id: RequestId): boolean {
    const ticket = this.ids.numberOf(id);
    return ticket !== undefined && this.proposals.get(ticket) !== undefined;
  }

  /** As `CoreDeps.givenUp`. */
  givenUp(ids: readonly RequestId[]): readonly RequestId[] {
    const nowMs = this.deps.clock.monotonicMs();
    return ids.filter((id) => {
      const proposal = this.proposals.get(this.ids.numberOf(id)!);
      return proposal === undefined || proposal.untilMs <= nowMs || isCancelled(proposal.caller);
    });
  }

  /** `featureVersions`: what is known of members that have no link now. */
  propose<Field extends RequestField>(
    field: Field,
    body: Uint8Array,
    caller: Caller,
    featureVersions?: ReadonlyMap<MemberId, number>,
  ): Later<ResultOf<Field>> {
    const { core } = this.deps;
    const own = ownRequest(field);
    if (own !== undefined) {
      requireOwnProgram(core.state.membership, own.subject);
      // An etcd member is about to get the log.
      if (core.forwarded.expectsEtcd) throw storeError("NotCapable");
      requireFeatureVersion(
        own.featureVersion,
        core.state.membership,
        (id) => this.deps.peers.about(id).featureVersion ?? featureVersions?.get(id),
        own.subject,
      );
    }
    const canonical = canonicalRequest(field, body);
    const done =
      field === RequestField.Txn
        ? this.proposeTxn(canonical, caller)
        : this.proposeAs(field, canonical, caller);
    // The applier answers each request with its kind of result.
    return done as Later<ResultOf<Field>>;
  }

  private proposeTxn(canonical: Uint8Array, caller: Caller): Later<ApplyResult> {
    const { mvcc, membership } = this.deps.core.state;
    const body = withoutGapOperands(canonical, mvcc.gaps);
    if (!needsNesting(membership)) return this.proposeAs(RequestField.Txn, body, caller);
    const request = decodeTxnRequest(body);
    const done = new Later<ApplyResult>();
    this.proposeAs(RequestField.Txn, nestRanges(body), caller).settle({
      resolve: (result) => {
        assert(result.kind === "txn", "a transaction has a txn result");
        done.resolve({ kind: "txn", txn: unnested(request, result.txn) });
      },
      reject: (error) => done.reject(error),
    });
    return done;
  }

  private proposeAs(field: RequestField, body: Uint8Array, caller: Caller): Later<ApplyResult> {
    const id = this.ids.of(this.proposals.nextTicket);
    const { auth, membership } = this.deps.core.state;
    const identity = loggedIdentity({ auth, hasEtcd: membership.hasEtcd }, caller.identity);
    const data = encodeRaftRequest({ id, identity, field, body }, this.deps.memory.pool);
    // The primary of a standby has accepted its entries already.
    if (data.length > this.options.requestBytesMax && field !== RequestField.Standby)
      throw storeError("RequestTooLarge");
    if (this.window.bytes + data.length > limits.waitingWriteBytesMax)
      throw storeError("RequestTooManyRequests");
    const done = this.awaitProposal(field, data, caller);
    caller.trace?.proposed(id);
    this.window.add(id, data, field);
    if (this.window.isSweepDue) this.deps.driver.schedule();
    return done;
  }

  linearize(caller: Caller): Waiter<void> {
    if (this.stopped) throw notBegunError();
    const { core, driver, clock } = this.deps;
    const nowMs = clock.monotonicMs();
    const done = new Request<void>(nowMs, this.untilMs(nowMs, caller), caller);
    if (core.decidesAlone && !driver.isPaused) {
      done.resolve(undefined);
      return done;
    }
    const ticket = this.reads.nextTicket;
    this.reads.add(done);
    driver.push({ type: "read", ticket });
    return done;
  }

  /**
   * For answers from local state, such as hashes and snapshots: a leader first applies what it has announced, because a follower may have
   * answered those writes (core/raft/early-commit.ts). Without a quorum it gives up, so that a backup still works.
   */
  async applyAnnounced(): Promise<void> {
    const { core, clock } = this.deps;
    const { role, early } = core.raft.state;
    if (role !== "leader" || core.applied >= early.announced) return;
    const untilMs = clock.monotonicMs() + stretched(announcedWaitMsMax, this.options);
    try {
      await this.linearize({ ...ownServer, untilMs });
    } catch (error) {
      if (!(error instanceof StoreError)) throw error;
    }
  }

  /** Puts a change of the Raft configuration through the log; `change` makes it for the id that it will have. */
  changeConfiguration(change: (id: RequestId) => ConfChange, caller: Caller): Later<ApplyResult> {
    const id = this.ids.of(this.proposals.nextTicket);
    const done = this.awaitProposal(0, undefined, caller);
    this.deps.driver.push({ type: "proposeConfChange", id, change: change(id) });
    return done;
  }

  /** The same for a change of several members. There is no answer: look at the list of members for the result. */
  changeRoles(change: ConfChangeV2): void {
    this.deps.driver.push({ type: "proposeConfChange", id: 0n, change });
  }

  /** Answers what a turn of the core decided. */
  observe(effects: Effects): void {
    if (effects.entriesSkipped) this.forgetProposed();
    if (effects.proposed !== undefined) this.noteProposed(effects.proposed);
    if (effects.applied.length + effects.refused.length > 0) this.answerProposals(effects);
    if (effects.termBegun !== undefined) this.proposeAgain(effects.termBegun);
    for (const ticket of effects.reads) this.reads.resolve(ticket, undefined);
    if (this.window.isSweepDue) {
      this.window.noteSweep();
      this.withdraw(isCancelled);
    }
    this.window.refill();
  }

  /** Gives up the requests whose deadline has passed. */
  expire(nowMs: number): void {
    const { leaders, driver } = this.deps;
    const expired = this.proposals.expire(nowMs, (proposal) => {
      this.release(proposal);
      this.failed(proposal, nowMs);
      return leaders.timeoutError(proposal.startedMs);
    });
    const unconfirmed = this.reads.expire(nowMs, ({ startedMs }) => leaders.timeoutError(startedMs));
    if (expired.length + unconfirmed.length > 0)
      driver.push({ type: "abandon", ids: expired.map((ticket) => this.ids.of(ticket)), reads: unconfirmed });
    this.failures.reads += unconfirmed.length;
    this.window.overdueBytes = this.window.isFull ? this.countOverdue() : 0;
    this.window.refill();
  }

  /**
   * From now on refuses all requests that certainly have no effect, so that clients can send them to other members.
   * Writes that may be in the log still wait for their answer.
   */
  refuseNew(): void {
    this.stopped = true;
    this.withdraw(() => true);
  }

  /** As `Health.withdraw`. Not to be called within a turn before its step "answers", which notes what was proposed. */
  withdraw(select: (caller: Caller) => boolean, error: Error = notBegunError()): void {
    const unproposed = [...this.proposals.entries()]
      .filter(([, { term, data, caller }]) => term === 0 && data !== undefined && select(caller))
      .map(([ticket]) => ticket);
    const reads = [...this.reads.entries()]
      .filter(([, { caller }]) => select(caller))
      .map(([ticket]) => ticket);
    // The core must not propose what the client sends to another member.
    this.deps.driver.push({ type: "abandon", ids: unproposed.map((ticket) => this.ids.of(ticket)), reads });
    for (const ticket of unproposed) {
      const proposal = this.proposals.reject(ticket, error);
      if (proposal !== undefined) this.release(proposal);
    }
    for (const ticket of reads) this.reads.reject(ticket, error);
    this.window.refill();
  }

  /** Gives up all requests. What was proposed may still be applied by the other members. */
  stop(): void {
    this.refuseNew();
    this.proposals.rejectAll(storeError("Stopped"));
  }

  /** Counts a tick. Returns the bytes of the writes that have held up others for an election timeout. */
  private countOverdue(): number {
    let bytes = 0;
    for (const [, proposal] of this.proposals.entries())
      if (proposal.term > 0 && ++proposal.ticksProposed >= this.options.electionTicks)
        bytes += proposal.data?.length ?? 0;
    return bytes;
  }

  private noteProposed({ ids, term }: ProposedRequests): void {
    for (const id of ids) {
      const proposal = this.proposals.get(this.ids.numberOf(id)!);
      if (proposal === undefined) continue;
      proposal.term = term;
      proposal.ticksProposed = 0;
    }
  }

  /** After a snapshot replaced entries: what was proposed before may be among them. */
  private forgetProposed(): void {
    for (const [, proposal] of this.proposals.entries()) if (proposal.term > 0) proposal.term = unknownTerm;
  }

  /**
   * An entry of `term` was applied. What is bound to an earlier term and has no answer yet was lost with its leader, and
   * can not be applied any more. So it is safe to propose it again, here or at another member.
   */
  private proposeAgain(term: Term): void {
    for (const [ticket, proposal] of this.proposals.entries()) {
      if (proposal.term === 0 || proposal.term >= term || proposal.data === undefined) continue;
      proposal.term = 0;
      proposal.ownsData = false;
      if (this.stopped) this.proposals.reject(ticket, notBegunError());
      else this.deps.driver.push({ type: "propose", id: this.ids.of(ticket), data: proposal.data });
    }
  }

  private untilMs(nowMs: number, { untilMs }: Caller): number {
    return Math.min(untilMs, nowMs + this.options.requestTimeoutMs);
  }

  private awaitProposal(field: number, data: Uint8Array | undefined, caller: Caller): Later<ApplyResult> {
    if (this.stopped) throw notBegunError();
    const nowMs = this.deps.clock.monotonicMs();
    const proposal = new Proposal(nowMs, this.untilMs(nowMs, caller), caller, field, data);
    this.proposals.add(proposal);
    return proposal;
  }

  /** The clock is read once for all answers of a turn. An error that the log gave counts as a success. */
  private answerProposals({ applied, refused }: Effects): void {
    const { requestTimes, clock } = this.deps;
    const nowMs = clock.monotonicMs();
    for (const { id, field, outcome } of applied) {
      const ticket = this.ids.numberOf(id);
      if (ticket === undefined) continue;
      const proposal =
        outcome instanceof StoreError
          ? this.proposals.reject(ticket, outcome)
          : this.proposals.resolve(ticket, outcome);
      if (proposal === undefined) continue;
      this.release(proposal);
      if (field !== 0) requestTimes.observe(requestName(field), true, nowMs - proposal.startedMs, proposal);
      if (proposal.data !== undefined && proposal.ownsData) this.deps.memory.pool.giveBack(proposal.data);
    }
    for (const { id, reason } of refused) {
      const ticket = this.ids.numberOf(id);
      if (ticket === undefined) continue;
      const proposal = this.proposals.get(ticket);
      if (proposal === undefined) continue;
      this.proposals.reject(ticket, this.refusalError(reason, proposal));
      this.release(proposal);
      this.failed(proposal, nowMs);
    }
  }

  private refusalError(reason: RefusedRequest["reason"], { caller, startedMs }: Proposal): Error {
    if (reason === "tooManyRequests") return storeError("RequestTooManyRequests");
    return isCancelled(caller) ? storeError("Canceled") : this.deps.leaders.timeoutError(startedMs);
  }

  private release({ data }: Proposal): void {
    if (data !== undefined) this.window.remove(data);
  }

  private failed(proposal: Proposal, nowMs: number): void {
    const { field, startedMs } = proposal;
    this.failures.proposals++;
    if (field !== 0) this.deps.requestTimes.observe(requestName(field), false, nowMs - startedMs, proposal);
  }
}
