/**
 * Requests that need the agreement of the cluster: writes on their way through the log, and reads that wait until
 * the leader is confirmed. The core knows them by ids and tickets; this is where their callers wait.
 */

import { assert } from "../../base/assert.js";
import { Later } from "../../base/async/later.js";
import type { RequestId } from "../../base/brand.js";
import { notBegunError, StoreError, storeError } from "../../base/etcd/errors.js";
import { oldestFeatureVersion } from "../../base/etcd/version.js";
import { canonicalRequest } from "../../core/apply/canonical-request.js";
import { ownRequest } from "../../core/apply/own-requests.js";
import { encodeRaftRequest, RequestField } from "../../core/apply/raft-request.js";
import type { ApplyResult, ResultOf } from "../../core/apply/result.js";
import { needsNesting, nestRanges, unnestResult } from "../../core/apply/txn-ranges.js";
import { loggedIdentity } from "../../core/auth/access.js";
import { type Caller, isCancelled, ownServer } from "../../core/auth/caller.js";
import type { Effects } from "../../core/member/events.js";
import { requireFeatureVersion, requireOwnProgram } from "../../core/membership/own-program.js";
import { decodeTxnRequest } from "../../core/mvcc/codec.js";
import { withoutGapRevisions } from "../../core/mvcc/txn-gaps.js";
import type { ConfChange, ConfChangeV2 } from "../../core/raft/changes/conf-change.js";
import type { PartContext } from "../context.js";
import type { Requests } from "../contract.js";
import { News } from "../news.js";
import { type Settings, scaledWaitMs, type Timers } from "../settings.js";
import { OverloadReport } from "./overload-report.js";
import { Proposal } from "./proposal.js";
import { RunningLists } from "./running-lists.js";
import type { Waiter } from "./waiters.js";
import { WaitingReads } from "./waiting-reads.js";
import { WaitingWrites, type WaitingWritesDeps } from "./waiting-writes.js";

/** See `applyAnnounced`. Acknowledgements take a round trip and a sync; after so long, an election timeout, the quorum is gone. */
const announcedWaitMsMax = 1_000;

export class MemberRequests implements Requests {
  readonly overload = new OverloadReport();
  readonly lists: RunningLists;
  private readonly writes: WaitingWrites;
  private readonly reads: WaitingReads;
  private stopped = false;

  constructor(
    private readonly options: Settings<
      "memberId" | "requestBytesMax" | "requestTimeoutMs" | "admissionControl"
    > &
      Timers,
    private readonly deps: PartContext<"peers" | "loop"> & Omit<WaitingWritesDeps, "overload">,
  ) {
    this.writes = new WaitingWrites(options, { ...deps, overload: this.overload });
    this.reads = new WaitingReads(options, { ...deps, overload: this.overload });
    this.lists = new RunningLists(options, { ...deps, overload: this.overload });
    deps.driver.on("answers", News.Turn, (effects) => this.observe(effects));
    deps.driver.onTick((nowMs) => this.expire(nowMs));
  }

  /** Writes that ended without an answer from the log, and reads that no quorum confirmed in time. */
  get failures(): { readonly proposals: number; readonly reads: number } {
    return { proposals: this.writes.failures, reads: this.reads.failures };
  }

  /** The size of the writes that have their disk space, and no outcome yet. */
  get pendingBytes(): number {
    return this.writes.hold.passedBytes;
  }

  /** Writes on their way through the log. */
  get proposalsPending(): number {
    return this.writes.table.size;
  }

  /** How long the oldest request has waited; 0 without one. */
  longestWaitMs(nowMs: number): number {
    return (
      nowMs - Math.min(this.writes.table.oldest?.startedMs ?? nowMs, this.reads.oldest?.startedMs ?? nowMs)
    );
  }

  /** True if a caller waits here for the outcome of the entry with this id. */
  awaits(id: RequestId): boolean {
    return this.writes.get(id) !== undefined;
  }

  /** See `WaitingWrites.holdsOrder`. */
  get holdsOrder(): boolean {
    return this.writes.holdsOrder;
  }

  /** See `CoreDeps.givenUp`. */
  givenUp(ids: readonly RequestId[]): readonly RequestId[] {
    const nowMs = this.deps.clock.monotonicMs();
    return ids.filter((id) => {
      const proposal = this.writes.get(id);
      return proposal === undefined || proposal.untilMs <= nowMs || isCancelled(proposal.caller);
    });
  }

  propose<Field extends RequestField>(
    field: Field,
    body: Uint8Array,
    caller: Caller,
  ): Later<ResultOf<Field>> {
    const { core } = this.deps;
    const own = ownRequest(field);
    if (own !== undefined) {
      requireOwnProgram(core.state.membership, own.subject);
      // An etcd member is about to get the log.
      if (core.forwarded.expectsEtcd) throw storeError("NotCapable");
      // Self-managed members also replace a voter that has lost its volume before it could publish itself.
      const ofSilent = field === RequestField.Lifecycle ? oldestFeatureVersion : undefined;
      requireFeatureVersion(
        own.featureVersion,
        core.state.membership,
        (id) => this.deps.peers.about(id).featureVersion ?? ofSilent,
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
    const body = withoutGapRevisions(canonical, mvcc.gaps, "fail");
    if (!needsNesting(membership)) return this.proposeAs(RequestField.Txn, body, caller);
    const request = decodeTxnRequest(body);
    const done = new Later<ApplyResult>();
    this.proposeAs(RequestField.Txn, nestRanges(body), caller).settle({
      resolve: (result) => {
        assert(result.kind === "txn", "a transaction has a txn result");
        done.resolve({ kind: "txn", txn: unnestResult(request, result.txn) });
      },
      reject: (error) => done.reject(error),
    });
    return done;
  }

  private proposeAs(field: RequestField, body: Uint8Array, caller: Caller): Later<ApplyResult> {
    this.deps.driver.stayAwake();
    const id = this.writes.nextId;
    const { auth, membership } = this.deps.core.state;
    const identity = loggedIdentity({ auth, hasEtcd: membership.hasEtcd }, caller.identity);
    const data = encodeRaftRequest({ id, identity, field, body }, this.deps.memory.pool);
    // The primary of a standby has accepted its entries already.
    if (data.length > this.options.requestBytesMax && field !== RequestField.Standby)
      throw storeError("RequestTooLarge");
    const done = this.awaitProposal(id, field, data, caller);
    caller.trace?.proposed(id);
    return done;
  }

  linearize(caller: Caller): Waiter<void> {
    if (this.stopped) throw notBegunError();
    const nowMs = this.deps.clock.monotonicMs();
    return this.reads.add(nowMs, this.untilMs(nowMs, caller), caller);
  }

  /**
   * Before it answers from local state, as for a hash or a snapshot, a leader first applies what it has announced, because a follower may
   * have answered those writes (core/raft/early-commit.ts). Without a quorum it gives up, so that a backup still works.
   */
  async applyAnnounced(): Promise<void> {
    const { core, clock } = this.deps;
    const { role, early } = core.raft.state;
    if (role !== "leader" || core.applied >= early.announced) return;
    const untilMs = clock.monotonicMs() + scaledWaitMs(announcedWaitMsMax, this.options);
    try {
      await this.linearize({ ...ownServer, untilMs });
    } catch (error) {
      if (!(error instanceof StoreError)) throw error;
    }
  }

  /** Puts a change of the Raft configuration through the log; `change` makes it for the id that it will have. */
  changeConfiguration(change: (id: RequestId) => ConfChange, caller: Caller): Later<ApplyResult> {
    const id = this.writes.nextId;
    const done = this.awaitProposal(id, 0, undefined, caller);
    this.deps.driver.push({ type: "proposeConfChange", id, change: change(id) });
    return done;
  }

  /** The same for a change of several members. There is no answer: look at the list of members for the result. */
  changeRoles(change: ConfChangeV2): void {
    this.deps.driver.push({ type: "proposeConfChange", id: 0n, change });
  }

  /** Answers what a turn of the core decided. */
  observe(effects: Effects): void {
    this.writes.observe(effects, this.stopped);
    this.reads.answer(effects.reads);
  }

  /** Gives up the requests whose deadline has passed. */
  expire(nowMs: number): void {
    this.writes.expire(nowMs);
    this.reads.expire(nowMs);
    this.overload.tick(nowMs, this.writes.queue, this.reads.queue);
  }

  /**
   * From now on, this member refuses all requests that certainly have no effect, so that clients can send them to other members. Writes that
   * may be in the log still wait for their answer.
   */
  refuseNew(): void {
    this.stopped = true;
    this.withdraw(() => true);
  }

  /** See `Health.withdraw`. Never call it within a turn before its step "answers", which notes what was proposed. */
  withdraw(select: (caller: Caller) => boolean, error: Error = notBegunError()): void {
    this.writes.withdraw(select, error);
    this.reads.withdraw(select, error);
  }

  /** Gives up all requests. What was proposed may still be applied by the other members. */
  stop(): void {
    this.refuseNew();
    this.writes.table.rejectAll(storeError("Stopped"));
  }

  /** The member's timeout stands in for a missing deadline. Otherwise it bounds only a wait without progress. */
  private untilMs(nowMs: number, { untilMs }: Caller): number {
    return Number.isFinite(untilMs) ? untilMs : nowMs + this.options.requestTimeoutMs;
  }

  private awaitProposal(
    id: RequestId,
    field: number,
    data: Uint8Array | undefined,
    caller: Caller,
  ): Later<ApplyResult> {
    if (this.stopped) throw notBegunError();
    const nowMs = this.deps.clock.monotonicMs();
    const proposal = new Proposal(nowMs, this.untilMs(nowMs, caller), caller, id, field, data);
    this.writes.add(proposal);
    return proposal;
  }
}
