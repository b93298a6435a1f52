/** What admission control tells the operator: how long calls wait, how many are refused, and whose they are. */
import { type StoreError, tooManyRequests } from "../../base/etcd/errors.js";
import { userOf } from "../../core/apply/request-subject.js";
import type { Caller } from "../../core/auth/caller.js";
import type { Overload } from "../contract.js";

/** An overload is reported for this long after its last sign, so that an operator finds a short one too. */
const reportedMs = 10_000;
/** A longer wait is reported although no call is refused. */
const noticedWaitMs = 1_000;
/** The rest of a bound on waiting calls is kept for clients that have none waiting. */
const sharedPart = 0.99;

interface Backlog {
  readonly busiest: { readonly caller: Caller } | undefined;
  countOf(caller: Caller): number;
}

export class OverloadReport {
  refusals = 0;
  current: Overload | undefined;
  /** True if a call has had to wait within `noticedWaitMs`. */
  hasWaits = false;
  private waitedMs = Number.NEGATIVE_INFINITY;
  private untilMs = 0;
  /** The longest wait and the last refused caller since the last tick. */
  private readonly recent = { waitMs: 0, refused: undefined as Caller | undefined };
  private readonly waitListeners: ((durationMs: number) => void)[] = [];

  onWait(listener: (durationMs: number) => void): void {
    this.waitListeners.push(listener);
  }

  waited(durationMs: number): void {
    this.recent.waitMs = Math.max(this.recent.waitMs, durationMs);
    for (const listener of this.waitListeners) listener(durationMs);
  }

  /** Counts a refusal, and returns its error. */
  refusal(caller: Caller): StoreError {
    this.refusals++;
    this.recent.refused = caller;
    return tooManyRequests;
  }

  /** Throws a refusal if the memory for waiting calls, of which `usedPart` is in use, has no room for one of `caller`. */
  checkRoom(usedPart: number, backlog: Backlog, caller: Caller): void {
    if (usedPart > 1 || (usedPart > sharedPart && backlog.countOf(caller) > 0)) throw this.refusal(caller);
  }

  tick(nowMs: number, writes: Backlog, reads: Backlog): void {
    const { recent } = this;
    const { waitMs, refused } = recent;
    recent.waitMs = 0;
    recent.refused = undefined;
    if (waitMs > 0) this.waitedMs = nowMs;
    this.hasWaits = nowMs - this.waitedMs < noticedWaitMs;
    if (nowMs >= this.untilMs) this.current = undefined;
    if (refused === undefined && waitMs < noticedWaitMs) return;
    const countOf = (caller: Caller): number => writes.countOf(caller) + reads.countOf(caller);
    const [caller] = [writes.busiest?.caller, reads.busiest?.caller, refused]
      .filter((each) => each !== undefined)
      .sort((a, b) => countOf(b) - countOf(a));
    if (caller?.call?.peer === undefined) return;
    const isRefusing = refused !== undefined || this.current?.isRefusing === true;
    this.current = { address: caller.call.peer, user: userOf(caller.identity), waitMs, isRefusing };
    this.untilMs = nowMs + reportedMs;
  }
}
