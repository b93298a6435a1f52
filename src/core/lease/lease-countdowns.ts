/**
 * The leader's part of leases: when each one ends, which need a checkpoint, and which keep-alives wait. `promote` begins
 * it and `demote` ends it. In between a deadline only ever moves to a later time.
 *
 * Only ticks carry time. A lease that is granted, renewed or taken over between two ticks starts to count at the next
 * tick: it may live one tick too long, and never ends too early.
 *
 *   promote, begin, renew ──▶ fresh ──tick──▶ counting ──deadline──▶ expired ──takeExpired──▶ ending ──applied──▶ end
 *
 * Checkpoints put the time left of a lease that nobody renews into the log, so that the next leader continues from there
 * (etcd writes them every 5 minutes). A lease that is kept alive, usually at every third of its time, gets none. Before a
 * keep-alive of a lease with a checkpoint is confirmed, the log must take the checkpoint back, or a leader elected in
 * between would end the lease too early. The lease's full time counts from then.
 *
 * While a member cannot listen to its clients, nothing becomes due, until the delay is as long as that member asks for. Afterwards the delay
 * shrinks as fast as it grew. Example: a lease has 6 s left when a backlog of 10 s begins. It can be renewed until 3 s after the backlog, and
 * 7 s later, leases end on time again.
 */
import { assert } from "../../base/assert.js";
import { MinHeap } from "../../base/collections/min-heap.js";
import { limits } from "../../base/limits.js";
import {
  checkpointEveryMs,
  firstCheckpointMs,
  isRenewedInTime,
  isWorthCheckpoint,
  type LeaseCheckpoint,
  leftSeconds,
} from "./checkpoints.js";
import { Countdown, type Lease, type RenewalTicket } from "./lease.js";
import type { LeaseMetrics } from "./lease-metrics.js";
import type { KeptSeconds } from "./renewal.js";
import { type RenewalAnswer, WaitingKeepAlives } from "./waiting-keep-alives.js";

export class LeaseCountdowns {
  private isLeading = false;
  /** Counts how often this member became leader. Countdowns of an earlier era are void. */
  private era = 0;
  private nowMs = 0;
  /** Deadlines and checkpoints up to this time are due. It lags behind `nowMs` after a backlog, and never decreases. */
  private dueMs = 0;
  private readonly queue = new MinHeap<Countdown>();
  /** Countdowns that start at the next tick; where they are many, at several ticks. */
  private fresh: Countdown[] = [];
  private expired: Countdown[] = [];
  private toCheckpoint: Countdown[] = [];
  private toClear: Countdown[] = [];
  private endingCount = 0;
  private extendMs = 0;
  /** Leases that still have to get their countdown: a slice at each tick, as there may be a million. */
  private sweep: Iterator<Lease> | undefined;
  private readonly keepAlives = new WaitingKeepAlives();

  constructor(private readonly metrics: LeaseMetrics) {}

  get leading(): boolean {
    return this.isLeading;
  }

  get delayMs(): number {
    return this.nowMs - this.dueMs;
  }

  /** Takes over `leases`. Each gets `extendMs` more, because clients could not renew during the election. */
  promote(leases: Iterable<Lease>, extendMs: number): void {
    assert(!this.isLeading, "a leader takes over once");
    this.isLeading = true;
    this.era++;
    this.extendMs = extendMs;
    this.sweep = leases[Symbol.iterator]();
  }

  /** Ends all countdowns, and answers waiting keep-alives with "notLeader". */
  demote(): void {
    if (!this.isLeading) return;
    this.keepAlives.answerEvery("notLeader");
    this.isLeading = false;
    this.sweep = undefined;
    this.queue.clear();
    this.fresh = [];
    this.expired = [];
    this.toCheckpoint = [];
    this.toClear = [];
    this.endingCount = 0;
  }

  /** `lease` was granted. */
  begin(lease: Lease): void {
    if (!this.isLeading) return;
    lease.countdown = new Countdown(lease, this.era);
    this.count(lease.countdown, lease.ttlSeconds * 1_000);
  }

  /** `lease` is gone. */
  end(lease: Lease): void {
    const countdown = this.current(lease);
    lease.countdown = undefined;
    if (countdown === undefined) return;
    this.queue.remove(countdown);
    if (countdown.isEnding) {
      this.endingCount--;
      assert(this.endingCount >= 0, "each ending lease is counted");
      this.metrics.expired.add();
    }
    // Lists that still hold this countdown skip it, as it is no longer the lease's.
    this.keepAlives.answerAll(countdown, "gone");
  }

  /** A checkpoint of `lease` was applied. */
  checkpointed(lease: Lease): void {
    const countdown = this.current(lease);
    if (countdown === undefined) return;
    if (lease.remainingSeconds > 0) {
      countdown.checkpointsOut = Math.max(0, countdown.checkpointsOut - 1);
      return;
    }
    if (countdown.clearing !== undefined) this.cleared(countdown, countdown.clearing);
  }

  /** Takes a keep-alive, after the leader was confirmed. `takeAnswers` returns the answer. */
  renew(lease: Lease | undefined, ticket: RenewalTicket): void {
    const outcome = this.renewAtOnce(lease);
    if (outcome !== "undecided") this.keepAlives.answer(ticket, outcome);
    else this.renewLater(lease!, ticket);
  }

  /** Renews and answers in one step. "undecided": nothing happened, as the answer has to wait; call `renew`. */
  renewAtOnce(lease: Lease | undefined): KeptSeconds | "gone" | "undecided" {
    assert(this.isLeading, "only a leader renews");
    if (lease === undefined) return "gone";
    const countdown = this.current(lease) ?? this.takeOver(lease);
    if (countdown.hasRunOut(this.dueMs)) return "undecided";
    if (countdown.hasCheckpoint) return "undecided";
    this.countAnew(countdown);
    this.metrics.renewed.add();
    return lease.ttlSeconds;
  }

  /** A keep-alive waits for its answer. Unless it came too late, the full time of `lease` starts again. */
  hold(lease: Lease | undefined): void {
    const countdown = lease && this.current(lease);
    if (countdown === undefined || countdown.hasRunOut(this.dueMs)) return;
    this.countAnew(countdown);
    if (!countdown.hasCheckpoint || countdown.clearing !== undefined) return;
    this.toClear.push(countdown);
    countdown.clearing = [];
  }

  /**
   * Milliseconds until `lease` ends, negative once it should have; undefined at a member that does not lead. `nowMs`: the time
   * now; default: the time of the last tick.
   */
  remainingMs(lease: Lease, nowMs = this.nowMs): number | undefined {
    if (!this.isLeading) return undefined;
    const countdown = this.current(lease);
    if (countdown === undefined) return this.takeOverMs(lease);
    return countdown.freshMs > 0 ? countdown.freshMs : countdown.deadlineMs - nowMs;
  }

  /** `nowMs` is the time now, on a monotonic clock. `wantedDelayMs`: the delay that the backlogs since the last tick call for. */
  tick(nowMs: number, wantedDelayMs = 0): void {
    const passedMs = Math.max(0, Math.floor(nowMs) - this.nowMs);
    const grownMs = Math.min(this.delayMs + passedMs, wantedDelayMs, limits.leaseExpiryDelayMsMax);
    const delayMs = this.isLeading ? Math.max(grownMs, this.delayMs - passedMs) : 0;
    this.nowMs += passedMs;
    this.dueMs = this.nowMs - delayMs;
    if (!this.isLeading) return;
    this.takeOverSlice();
    this.startFresh();
    for (let woken = 0; woken < limits.leaseWakesPerTickMax; woken++) {
      const countdown = this.queue.first;
      if (countdown === undefined || countdown.rank > this.dueMs) return;
      this.queue.remove(countdown);
      this.wake(countdown);
    }
  }

  /** The earliest deadline that has passed, of leases whose end is not in the log yet; undefined if there is none. */
  earliestExpired(): number | undefined {
    this.dropAnswered();
    return this.expired[0]?.deadlineMs;
  }

  /**
   * Returns at most `max` leases whose deadline was at or before `confirmedMs`, to be revoked through the log. Each is
   * returned once, unless `revokeFailed` puts it back.
   */
  takeExpired(confirmedMs: number, max: number): readonly Lease[] {
    const room = Math.min(max, limits.leaseRevokesInFlightMax - this.endingCount);
    const taken: Lease[] = [];
    let at = 0;
    for (; at < this.expired.length && taken.length < room; at++) {
      const countdown = this.expired[at]!;
      if (!countdown.isCurrent) continue;
      if (countdown.deadlineMs > confirmedMs) break;
      assert(countdown.hasRunOut(this.dueMs) && !countdown.isEnding, "a lease ends once, and never early");
      countdown.isEnding = true;
      taken.push(countdown.lease);
    }
    this.expired.splice(0, at);
    this.endingCount += taken.length;
    return taken;
  }

  /**
   * The end of `lease` did not enter the log, or was refused when applied: it is tried again later. Until then keep-alives wait,
   * as in etcd: the lease and its keys exist, and the next leader may let them live.
   */
  revokeFailed(lease: Lease): void {
    const countdown = this.current(lease);
    if (countdown === undefined || !countdown.isEnding) return;
    countdown.isEnding = false;
    this.endingCount--;
    countdown.rank = this.dueMs + limits.leaseRevokeRetryMs;
    this.queue.add(countdown);
  }

  /** Returns the checkpoints to write now. Those with 0 seconds take an earlier checkpoint back. */
  takeCheckpoints(): readonly LeaseCheckpoint[] {
    const checkpoints: LeaseCheckpoint[] = [];
    for (const countdown of this.toClear) {
      if (countdown.isCurrent) checkpoints.push({ id: countdown.lease.id, remainingSeconds: 0 });
    }
    for (const countdown of this.toCheckpoint) this.addCheckpoint(countdown, checkpoints);
    this.toClear = [];
    this.toCheckpoint = [];
    return checkpoints;
  }

  /** `checkpoints` did not enter the log. Keep-alives that wait for them are answered with "notLeader". */
  checkpointsFailed(checkpoints: readonly LeaseCheckpoint[], find: (id: bigint) => Lease | undefined): void {
    for (const { id, remainingSeconds } of checkpoints) {
      const countdown = find(id)?.countdown;
      if (countdown === undefined) continue;
      if (remainingSeconds > 0) countdown.checkpointsOut--;
      else this.keepAlives.answerClearing(countdown, "notLeader");
    }
  }

  /** Plans a checkpoint for each unrenewed lease whose time left the next leader would not know. Call it before a leadership transfer. */
  checkpointAll(leases: Iterable<Lease>): void {
    this.toCheckpoint = [];
    for (const lease of leases) {
      if (this.toCheckpoint.length >= limits.leaseHandOverCheckpointsMax) return;
      const countdown = this.current(lease);
      if (countdown === undefined || isRenewedInTime(countdown, this.dueMs)) continue;
      if (isWorthCheckpoint(countdown, this.nowMs)) this.toCheckpoint.push(countdown);
    }
  }

  /** True where `takeCheckpoints`, or `takeExpired` with `confirmedMs`, would return something. */
  hasWork(confirmedMs: number): boolean {
    if (this.toClear.length > 0 || this.toCheckpoint.length > 0) return true;
    if (this.expired.length === 0 || this.endingCount >= limits.leaseRevokesInFlightMax) return false;
    const deadlineMs = this.earliestExpired();
    return deadlineMs !== undefined && deadlineMs <= confirmedMs;
  }

  takeAnswers(): readonly RenewalAnswer[] {
    return this.keepAlives.takeAnswers();
  }

  /** The lease's countdown of the present era, if it has one yet. */
  private current({ countdown }: Lease): Countdown | undefined {
    return this.isLeading && countdown?.era === this.era ? countdown : undefined;
  }

  /** Keeps a keep-alive waiting for the end of its lease, or until the log has taken a checkpoint back. */
  private renewLater(lease: Lease, ticket: RenewalTicket): void {
    const countdown = this.current(lease);
    assert(countdown !== undefined, "a lease has a countdown before a keep-alive waits for it");
    if (countdown.hasRunOut(this.dueMs)) {
      this.keepAlives.waitForEnd(countdown, ticket);
      return;
    }
    this.hold(lease);
    this.keepAlives.waitForClearing(countdown, ticket);
  }

  private countAnew(countdown: Countdown): void {
    countdown.wasRenewed = true;
    this.count(countdown, countdown.lease.ttlSeconds * 1_000);
  }

  private takeOver(lease: Lease): Countdown {
    const countdown = new Countdown(lease, this.era);
    lease.countdown = countdown;
    this.count(countdown, this.takeOverMs(lease));
    return countdown;
  }

  private takeOverMs(lease: Lease): number {
    const leftSeconds = lease.remainingSeconds > 0 ? lease.remainingSeconds : lease.ttlSeconds;
    return leftSeconds * 1_000 + this.extendMs;
  }

  /** Gives the next leases a countdown. Leases that came or went meanwhile need nothing. */
  private takeOverSlice(): void {
    for (let count = 0; this.sweep !== undefined && count < limits.leaseStartsPerTickMax; count++) {
      const next = this.sweep.next();
      if (next.done === true) this.sweep = undefined;
      else if (this.current(next.value) === undefined) this.takeOver(next.value);
    }
  }

  private count(countdown: Countdown, durationMs: number): void {
    if (countdown.freshMs === 0) this.fresh.push(countdown);
    countdown.freshMs = Math.max(countdown.freshMs, durationMs);
  }

  private startFresh(): void {
    const { fresh } = this;
    const count = Math.min(fresh.length, limits.leaseStartsPerTickMax);
    for (let at = 0; at < count; at++) {
      const countdown = fresh[at]!;
      if (!countdown.isCurrent) continue;
      // One more, because the tick's time was rounded down to whole milliseconds.
      // A renewal keeps the time that `promote` has added: the last leader may have promised it (member/renewal-window.ts).
      countdown.deadlineMs = Math.max(countdown.deadlineMs, this.nowMs + 1 + countdown.freshMs);
      countdown.freshMs = 0;
      countdown.checkpointMs = this.nowMs + firstCheckpointMs(countdown);
      if (countdown.queuePosition < 0) this.sleep(countdown);
      // A countdown in the queue keeps its place: it wakes at the old time, sees the new deadline, and sleeps again.
    }
    this.fresh = count === fresh.length ? [] : fresh.slice(count);
  }

  private sleep(countdown: Countdown): void {
    countdown.rank = Math.min(countdown.deadlineMs, countdown.checkpointMs);
    this.queue.add(countdown);
  }

  private wake(countdown: Countdown): void {
    if (countdown.freshMs > 0) return;
    if (countdown.deadlineMs <= this.dueMs) {
      this.expired.push(countdown);
      return;
    }
    if (countdown.checkpointMs <= this.dueMs) this.planCheckpoint(countdown);
    this.sleep(countdown);
  }

  private planCheckpoint(countdown: Countdown): void {
    const everyMs = checkpointEveryMs(countdown.lease);
    if (this.toCheckpoint.length >= limits.leaseCheckpointsPerTickMax) {
      // Too many at once: skipping some costs the next leader precision, not correctness.
      countdown.checkpointMs = this.nowMs + 2 * everyMs;
      return;
    }
    countdown.checkpointMs = this.nowMs + everyMs;
    if (isWorthCheckpoint(countdown, this.nowMs)) this.toCheckpoint.push(countdown);
  }

  private addCheckpoint(countdown: Countdown, checkpoints: LeaseCheckpoint[]): void {
    if (!countdown.isCurrent || !isWorthCheckpoint(countdown, this.nowMs)) return;
    countdown.checkpointsOut++;
    checkpoints.push({ id: countdown.lease.id, remainingSeconds: leftSeconds(countdown, this.nowMs) });
  }

  /**
   * The log has taken the checkpoint back, so the full time counts from now. Without a quorum this may be long after the
   * keep-alives came. If the lease ran out while they waited, they wait for its end.
   */
  private cleared(countdown: Countdown, waiting: readonly RenewalTicket[]): void {
    const { lease } = countdown;
    if (countdown.hasRunOut(this.dueMs)) {
      this.keepAlives.missClearing(countdown);
      return;
    }
    this.count(countdown, lease.ttlSeconds * 1_000);
    this.metrics.renewed.add(waiting.length);
    assert(countdown.late === undefined, "a keep-alive is late only after the deadline");
    this.keepAlives.answerClearing(countdown, lease.ttlSeconds);
  }

  /** Drops leases at the front that a client has revoked. */
  private dropAnswered(): void {
    let gone = 0;
    while (gone < this.expired.length && !this.expired[gone]!.isCurrent) gone++;
    if (gone > 0) this.expired.splice(0, gone);
  }
}
