/**
 * Writes, from their arrival to their outcome:
 *
 *   held for disk space ──▶ admission queue ──▶ in flight: with the core, then in the log ──▶ applied
 *
 * Work waits before the log, where it can still be dropped. An entry in the log costs its time and memory whatever becomes of its caller.
 */
import type { RequestId, Term } from "../../base/brand.js";
import {
  canceled,
  errorWithReason,
  notBegunError,
  StoreError,
  tooManyRequests,
} from "../../base/etcd/errors.js";
import { limits } from "../../base/limits.js";
import { AdmissionQueue } from "../../core/admission/queue.js";
import { requestName } from "../../core/apply/request-times.js";
import type { ApplyResult } from "../../core/apply/result.js";
import { type Caller, isCancelled } from "../../core/auth/caller.js";
import type { Effects, ProposedRequests, RefusedRequest } from "../../core/member/events.js";
import type { LeaderWatch } from "../cluster/leader-watch.js";
import type { PartContext } from "../context.js";
import type { Settings, Timers } from "../settings.js";
import type { OverloadReport } from "./overload-report.js";
import type { Proposal } from "./proposal.js";
import { RequestIds } from "./request-ids.js";
import { SpaceHold, type SpaceHoldDeps } from "./space-hold.js";
import { WaitTable } from "./waiters.js";
import { WritesInFlight } from "./writes-in-flight.js";

/** The term of a proposal that may or may not be in the log. */
const unknownTerm = Number.POSITIVE_INFINITY;

export interface WaitingWritesDeps
  extends PartContext<"core" | "driver" | "clock" | "random" | "memory" | "requestTimes">,
    Pick<SpaceHoldDeps, "space"> {
  readonly quorumDiskMs: (nowMs: number) => number;
  readonly leaders: LeaderWatch;
  readonly overload: OverloadReport;
}

export class WaitingWrites {
  readonly table = new WaitTable<ApplyResult, Proposal>(
    (proposal) => this.progressMs(proposal) + this.options.requestTimeoutMs,
  );
  readonly hold: SpaceHold;
  readonly queue: AdmissionQueue<Proposal>;
  /** Writes that ended without an answer from the log. */
  failures = 0;
  private readonly ids: RequestIds;
  private readonly flight: WritesInFlight;
  /** Writes in flight whose callers have timed out. */
  private readonly abandoned = new Map<RequestId, Proposal>();
  /** The size of the writes that had to wait since the last search for cancelled ones. */
  private unsweptBytes = 0;
  private proposedTerm: Term = 0;

  constructor(
    private readonly options: Settings<"memberId" | "admissionControl" | "requestTimeoutMs"> & Timers,
    private readonly deps: WaitingWritesDeps,
  ) {
    const { space, overload, clock } = deps;
    this.ids = new RequestIds(options.memberId, deps.random);
    this.flight = new WritesInFlight(options, deps);
    this.queue = new AdmissionQueue(options, this.flight, {
      refused: (proposal) => {
        this.reject(proposal, overload.refusal(proposal.caller));
        deps.memory.pool.giveBack(proposal.data!);
      },
      waited: (durationMs) => overload.waited(durationMs),
    });
    this.hold = new SpaceHold({
      space,
      passed: (proposal) => this.queue.add(proposal, clock.monotonicMs()),
      refuse: (proposal, shortage) => this.reject(proposal, errorWithReason("NoSpace", shortage)),
    });
  }

  /** The id that the next write must have. */
  get nextId(): RequestId {
    return this.ids.of(this.table.nextTicket);
  }

  /** True while writes of an earlier term may have to be proposed again. Later ones must not overtake them. */
  get holdsOrder(): boolean {
    const { term } = this.deps.core.raft.state;
    return this.proposedTerm < term && this.proposedBefore(term).length > 0;
  }

  /** Undefined if no caller waits here for the entry with this id. */
  get(id: RequestId): Proposal | undefined {
    const ticket = this.ids.numberOf(id);
    return ticket === undefined ? undefined : this.table.get(ticket);
  }

  /** Errors: RequestTooManyRequests. */
  add(proposal: Proposal): void {
    const { table, hold, queue } = this;
    const usedPart = Math.max(
      table.size / limits.waitingRequestsMax,
      (hold.heldBytes + hold.passedBytes + proposal.bytes) / limits.waitingWriteBytesMax,
    );
    this.deps.overload.checkRoom(usedPart, queue, proposal.caller);
    table.add(proposal);
    // A change of the configuration needs no admission.
    if (proposal.data === undefined) return;
    if (!hold.holds(proposal)) queue.add(proposal, proposal.startedMs);
    if (proposal.isInFlight) return;
    this.unsweptBytes += proposal.bytes;
    if (this.isSweepDue) this.deps.driver.schedule();
  }

  /** Answers what a turn of the core decided. `isStopping`: nothing is proposed again. */
  observe(effects: Effects, isStopping: boolean): void {
    if (effects.entriesSkipped) this.forgetProposed();
    if (effects.proposed !== undefined) this.noteProposed(effects.proposed);
    if (effects.termBegun !== undefined) this.flight.restart(this.deps.clock.monotonicMs());
    if (effects.applied.length + effects.refused.length > 0) this.answer(effects);
    if (effects.termBegun !== undefined) this.proposeAgain(effects.termBegun, isStopping);
    if (this.isSweepDue) {
      this.unsweptBytes = 0;
      this.withdraw(isCancelled, notBegunError());
    }
    this.advance();
  }

  /** Gives up the writes whose deadline has passed, or that make no progress. */
  expire(nowMs: number): void {
    const { leaders, overload, driver } = this.deps;
    const overdueMs = nowMs - this.options.electionTicks * this.options.heartbeatMs;
    // Without progress, the cause is not the load.
    const refuses = this.options.admissionControl && this.flight.applied.atMs > overdueMs;
    const ids: RequestId[] = [];
    this.table.expire(nowMs, (proposal) => {
      const { id, link, caller } = proposal;
      if (proposal.isInFlight && proposal.term > 0) {
        this.abandoned.set(id, proposal);
        this.hold.remove(proposal);
      } else this.release(proposal);
      if (refuses && link !== undefined && caller.oneStepCall !== undefined) return overload.refusal(caller);
      ids.push(id);
      this.failed(proposal, nowMs);
      return leaders.timeoutError(proposal.startedMs);
    });
    if (ids.length > 0) driver.push({ type: "abandon", ids, reads: [] });
    this.endLost();
    this.flight.tick(nowMs, overdueMs);
    this.queue.tick(nowMs);
    this.advance();
  }

  /** Fails the writes of the selected callers that certainly have had no effect. */
  withdraw(select: (caller: Caller) => boolean, error: Error): void {
    const unproposed = this.table.filter(
      ({ term, data, caller }) => term === 0 && data !== undefined && select(caller),
    );
    // The core must not propose what the client sends to another member.
    this.deps.driver.push({ type: "abandon", ids: unproposed.map(({ id }) => id), reads: [] });
    for (const proposal of unproposed) this.reject(proposal, error);
    this.advance();
  }

  /** When a write last came closer to its outcome, because one ahead of it was applied. One that was overtaken in flight is lost. */
  private progressMs(proposal: Proposal): number {
    const { startedMs, admittedMs, data } = proposal;
    // Raft can drop a change of the configuration without a word.
    if (data === undefined) return startedMs;
    return this.flight.isLost(proposal) ? admittedMs : Math.max(startedMs, this.flight.applied.atMs);
  }

  private get isSweepDue(): boolean {
    return this.unsweptBytes >= this.deps.memory.shares.proposedBytesMax;
  }

  private advance(): void {
    this.hold.advance();
    if (!this.queue.isIdle) this.queue.advance(this.deps.clock.monotonicMs());
  }

  /** Lost writes must not hold up others until they time out. */
  private endLost(): void {
    const isLost = (proposal: Proposal): boolean => proposal.term > 0 && this.flight.isLost(proposal);
    this.endAbandoned(isLost);
    if (this.queue.size > 0) for (const proposal of this.table.filter(isLost)) this.flight.end(proposal);
  }

  private endAbandoned(isLost: (proposal: Proposal) => boolean): void {
    for (const proposal of this.abandoned.values()) {
      if (!isLost(proposal)) continue;
      this.abandoned.delete(proposal.id);
      this.flight.end(proposal);
    }
  }

  private noteProposed({ ids, term }: ProposedRequests): void {
    this.proposedTerm = term;
    for (const id of ids) {
      const proposal = this.get(id);
      if (proposal !== undefined) proposal.term = term;
    }
  }

  /** Runs after a snapshot has replaced entries, because earlier proposals may be among those. */
  private forgetProposed(): void {
    for (const proposal of this.table.filter(({ term }) => term > 0)) proposal.term = unknownTerm;
  }

  /**
   * An entry of `term` was applied. What is bound to an earlier term and has no answer yet was lost with its leader, and
   * can not be applied any more. So it is safe to propose it again, here or at another member.
   */
  private proposeAgain(term: Term, isStopping: boolean): void {
    this.endAbandoned((proposal) => proposal.term < term);
    const later = this.table.filter((each) => each.term === 0 && each.admittedMs >= 0);
    if (later.length > 0)
      this.deps.driver.take({ type: "abandon", ids: later.map(({ id }) => id), reads: [] });
    for (const proposal of this.proposedBefore(term)) {
      proposal.term = 0;
      proposal.ownsData = false;
      if (isStopping) this.reject(proposal, notBegunError());
      else this.flight.propose(proposal);
    }
    for (const proposal of later) this.flight.propose(proposal);
  }

  private proposedBefore(term: Term): readonly Proposal[] {
    return this.table.filter((each) => each.term > 0 && each.term < term && each.data !== undefined);
  }

  /** The clock is read once for all answers of a turn. An error that the log gave counts as a success. */
  private answer({ applied, refused }: Effects): void {
    const { requestTimes, clock } = this.deps;
    const nowMs = clock.monotonicMs();
    for (const { id, field, outcome } of applied) {
      const ticket = this.ids.numberOf(id);
      if (ticket === undefined) continue;
      const proposal =
        outcome instanceof StoreError
          ? this.table.reject(ticket, outcome)
          : this.table.resolve(ticket, outcome);
      if (proposal === undefined) {
        this.noteAbandoned(id, nowMs);
        continue;
      }
      this.flight.noteApplied(proposal, nowMs);
      this.release(proposal);
      if (field !== 0) requestTimes.observe(requestName(field), true, nowMs - proposal.startedMs, proposal);
      if (proposal.data !== undefined && proposal.ownsData) this.deps.memory.pool.giveBack(proposal.data);
    }
    this.flight.adjust(nowMs);
    for (const { id, reason } of refused) {
      const proposal = this.get(id);
      if (proposal === undefined) continue;
      this.reject(proposal, this.refusalError(reason, proposal));
      this.failed(proposal, nowMs);
    }
  }

  private noteAbandoned(id: RequestId, nowMs: number): void {
    const proposal = this.abandoned.get(id);
    if (proposal === undefined) return;
    this.abandoned.delete(id);
    this.flight.noteApplied(proposal, nowMs);
    this.flight.end(proposal);
  }

  private refusalError(reason: RefusedRequest["reason"], { caller, startedMs }: Proposal): Error {
    if (reason === "tooManyRequests") return tooManyRequests;
    return isCancelled(caller) ? canceled : this.deps.leaders.timeoutError(startedMs);
  }

  private reject(proposal: Proposal, error: Error): void {
    if (this.table.reject(this.ids.numberOf(proposal.id)!, error) !== undefined) this.release(proposal);
  }

  private release(proposal: Proposal): void {
    this.hold.remove(proposal);
    this.queue.remove(proposal);
    this.flight.end(proposal);
  }

  private failed(proposal: Proposal, nowMs: number): void {
    const { field, startedMs } = proposal;
    this.failures++;
    if (field !== 0) this.deps.requestTimes.observe(requestName(field), false, nowMs - startedMs, proposal);
  }
}
