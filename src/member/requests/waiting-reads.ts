/**
 * Linearizable reads, from their arrival until they may be answered. One round of the quorum confirms any number of them, but their answers
 * take time. So they are admitted after the confirmation, for a part of each turn, and each costs its client the time that it took.
 */
import { canceled } from "../../base/etcd/errors.js";
import { limits } from "../../base/limits.js";
import { admissionFigures } from "../../core/admission/figures.js";
import { AdmissionQueue, type Capacity } from "../../core/admission/queue.js";
import { type Caller, isCancelled } from "../../core/auth/caller.js";
import type { ReadTicket } from "../../core/member/events.js";
import type { LeaderWatch } from "../cluster/leader-watch.js";
import type { PartContext } from "../context.js";
import type { Settings } from "../settings.js";
import type { OverloadReport } from "./overload-report.js";
import { Read } from "./proposal.js";
import { WaitTable } from "./waiters.js";

export class WaitingReads implements Capacity<Read> {
  readonly takesMs = 0;
  /** Reads that no quorum confirmed in time. */
  failures = 0;
  readonly queue: AdmissionQueue<Read>;
  private readonly table = new WaitTable<void, Read>((read) =>
    read.link === undefined
      ? Math.max(read.startedMs, this.confirmedMs) + this.options.requestTimeoutMs
      : Number.POSITIVE_INFINITY,
  );
  /** Reads are confirmed in their order, so each confirmation is progress for all that still wait for theirs. */
  private confirmedMs = Number.NEGATIVE_INFINITY;
  /** When the last answer ended, and when the time for answers ends in this turn. */
  private readonly time = { nowMs: 0, untilMs: 0 };
  /** What the answers of this turn have left to send. That takes more time than to make them. */
  private unsentBytes = 0;

  constructor(
    private readonly options: Settings<"admissionControl" | "requestTimeoutMs">,
    private readonly deps: PartContext<"core" | "driver" | "clock"> & {
      readonly leaders: LeaderWatch;
      readonly overload: OverloadReport;
    },
  ) {
    const { overload } = deps;
    this.queue = new AdmissionQueue(options, this, {
      refused: ({ ticket, caller }) => this.table.reject(ticket, overload.refusal(caller)),
      waited: (durationMs) => overload.waited(durationMs),
    });
  }

  get oldest(): Read | undefined {
    return this.table.oldest;
  }

  add(nowMs: number, untilMs: number, caller: Caller): Read {
    const { core, driver } = this.deps;
    const read = new Read(nowMs, untilMs, caller, this.table.nextTicket);
    if (core.decidesAlone && !driver.isPaused) {
      read.resolve(undefined);
      return read;
    }
    this.deps.overload.checkRoom(this.table.size / limits.waitingRequestsMax, this.queue, caller);
    this.table.add(read);
    driver.push({ type: "read", ticket: read.ticket });
    return read;
  }

  /** Call it in each turn, with the reads that the turn has confirmed. */
  answer(tickets: readonly ReadTicket[]): void {
    const { queue, time, table } = this;
    if (tickets.length + queue.size === 0) return;
    const nowMs = this.deps.clock.monotonicMs();
    if (tickets.length > 0) this.confirmedMs = nowMs;
    // Reads that wait get as much time as all other work had. To refuse a short read would cost as much as to answer it.
    const othersMs = queue.size > 0 ? Math.min(nowMs - time.nowMs, admissionFigures.readAnswersMsMax) : 0;
    this.unsentBytes = 0;
    time.nowMs = nowMs;
    time.untilMs = nowMs + Math.max(admissionFigures.readAnswersMs, othersMs);
    for (const ticket of tickets) {
      const read = table.get(ticket);
      if (read?.caller.call === undefined || !this.options.admissionControl) table.resolve(ticket, undefined);
      else queue.add(read, nowMs);
    }
    queue.advance(nowMs);
    if (queue.size > 0) this.deps.driver.schedule();
  }

  room(): "any" | "light" {
    return this.time.nowMs < this.time.untilMs && this.unsentBytes < admissionFigures.readAnswersBytes
      ? "any"
      : "light";
  }

  start({ ticket, caller }: Read): number {
    const startedMs = this.time.nowMs;
    const account = caller.call?.account;
    const heldBytes = account?.heldBytes ?? 0;
    if (isCancelled(caller)) this.table.reject(ticket, canceled);
    else this.table.resolve(ticket, undefined);
    this.unsentBytes += Math.max(0, (account?.heldBytes ?? 0) - heldBytes);
    this.time.nowMs = this.deps.clock.monotonicMs();
    return this.time.nowMs - startedMs;
  }

  /** Fails the reads whose deadline has passed, or that no quorum confirms. */
  expire(nowMs: number): void {
    const { leaders, overload } = this.deps;
    const expired = this.table.expire(nowMs, (read) => {
      const isConfirmed = read.link !== undefined;
      this.queue.remove(read);
      if (isConfirmed && read.caller.oneStepCall !== undefined) return overload.refusal(read.caller);
      this.failures++;
      return leaders.timeoutError(read.startedMs);
    });
    this.abandon(expired);
    this.queue.tick(nowMs);
  }

  withdraw(select: (caller: Caller) => boolean, error: Error): void {
    const reads = this.table.filter(({ caller }) => select(caller));
    this.abandon(reads.map(({ ticket }) => ticket));
    for (const read of reads) {
      this.queue.remove(read);
      this.table.reject(read.ticket, error);
    }
  }

  private abandon(reads: readonly ReadTicket[]): void {
    if (reads.length > 0) this.deps.driver.push({ type: "abandon", ids: [], reads });
  }
}
