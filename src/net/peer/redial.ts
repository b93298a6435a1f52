/**
 * When a peer is called again. As in etcd, pauses count from the last attempt: a member that was removed, and lost a call that stood for
 * long, learns it at once.
 */
import { backoffMs } from "../../base/backoff.js";
import { limits } from "../../base/limits.js";
import type { Clock } from "../../core/ports/clock.js";

const backoff = { firstMs: limits.peerRetryMsMin, msMax: limits.peerRetryMsMax };
/**
 * A process that dies may close a connection before its port, so that the first new call is reset and not refused. One more call
 * follows this soon, because a refusal starts an election (`PeerEvents.gone`).
 */
const secondCallMs = 10;

export class Redial {
  private dialedMs = 0;
  private failures = 0;
  /** When the call ended that stood for long. */
  private lostMs = Number.NEGATIVE_INFINITY;
  private isWaiting = false;
  private isOver = false;
  private cancel: () => void = () => {};

  constructor(
    private readonly clock: Pick<Clock, "after" | "monotonicMs">,
    private readonly dial: () => void,
  ) {}

  now(): void {
    this.cancel();
    if (this.isOver) return;
    this.isWaiting = false;
    this.dialedMs = this.clock.monotonicMs();
    this.dial();
  }

  /** Schedules the next attempt after a call that failed or ended. `pauseMsMin`: the peer will not take this call soon. */
  later(pauseMsMin = 0): void {
    this.cancel();
    if (this.isOver) return;
    this.isWaiting = true;
    const pauseMs = Math.max(pauseMsMin, backoffMs(backoff, this.failures));
    const nowMs = this.clock.monotonicMs();
    const leftMs = Math.max(0, this.dialedMs + pauseMs - nowMs);
    if (this.failures === 0 && leftMs === 0) this.lostMs = nowMs;
    else if (this.failures === 1 && pauseMsMin === 0 && nowMs - this.lostMs < limits.peerRetryMsMin) {
      this.lostMs = Number.NEGATIVE_INFINITY;
      this.cancel = this.clock.after(secondCallMs, () => this.now());
      return;
    }
    this.cancel = this.clock.after(leftMs, () => this.now());
    this.failures += pauseMsMin > 0 ? 2 : 1;
  }

  succeeded(): void {
    this.failures = 0;
  }

  /** The peer is there: a long pause ends at once. Two attempts must have failed before, so that two members never wake each other in a loop. */
  wake(): void {
    if (!this.isWaiting || this.failures <= 1) return;
    this.failures = 0;
    this.now();
  }

  stop(): void {
    this.isOver = true;
    this.cancel();
  }
}
