/**
 * The attempts of one call. With endpoints at two sites, it looks for the one that accepts writes: a cluster that follows another one, or
 * has handed over to it, refuses a call before it has any effect.
 */

import { roleTexts } from "../../base/etcd/refusal-texts.js";
import { pause } from "../../base/timers.js";
import { jitteredBackoffMs } from "../jitter.js";
import { clientLimits } from "../limits.js";
import type { EndpointChannel } from "./endpoint-channel.js";

interface AttemptsOptions {
  /** Number of endpoints that the call may go to. */
  readonly endpoints: number;
  /** The deadline, on the clock of `performance.now()`. */
  readonly deadlineMs: number;
  /** Time to reach one of the endpoints. */
  readonly dialMs: number;
  /** Ends a pause. */
  readonly signal: AbortSignal | undefined;
}

export class Attempts {
  count = 1;
  /** The attempts that were refused for their token. */
  refusedTokens = 0;
  private firstRefusalMs: number | undefined;
  private overloadPauseMs: number | undefined;
  private readonly roles = new Set<string>();
  private readonly refusedBy = new Set<EndpointChannel>();

  constructor(private readonly options: AttemptsOptions) {}

  /** False if the deadline comes before the next attempt. A refusal says more than an exceeded deadline. */
  get hasTimeLeft(): boolean {
    return performance.now() + this.pauseMs < this.options.deadlineMs;
  }

  /** `role`: of the cluster that refused the call. Returns true if another attempt may find the one that accepts writes. */
  mayFollow(role: string, channel: EndpointChannel): boolean {
    const nowMs = performance.now();
    const { endpoints, dialMs } = this.options;
    if (!this.hasTimeLeft) return false;
    this.firstRefusalMs ??= nowMs;
    this.roles.add(role);
    this.refusedBy.add(channel);
    // It knows soon who accepts the writes.
    if (role === roleTexts.starting) return true;
    // The server has sent the client away. Its name may resolve to another address by now.
    if (!channel.isReady) return true;
    // In a switchover, one cluster has handed over, and for a moment the other one has not taken over yet.
    if (this.roles.size > 1) return true;
    // The primary may be among those that do not answer, for example during a restart.
    return this.refusedBy.size < endpoints && nowMs - this.firstRefusalMs < dialMs;
  }

  /** An overloaded member has refused the call. Returns true if there is time to back off. The jitter spreads calls that were refused together. */
  mayBackOff(): boolean {
    const backoff = {
      firstMs: clientLimits.clientRetryPauseMs,
      msMax: clientLimits.clientOverloadPauseMsMax,
    };
    this.overloadPauseMs = jitteredBackoffMs(backoff, this.count);
    return this.hasTimeLeft;
  }

  /** Waits before the next attempt, which gives the members time to elect a leader. */
  async pause(): Promise<void> {
    const leftMs = this.options.deadlineMs - performance.now();
    await pause(Math.min(this.pauseMs, Math.max(0, leftMs)), this.options.signal);
    this.overloadPauseMs = undefined;
    this.count++;
  }

  private get pauseMs(): number {
    return this.overloadPauseMs ?? clientLimits.clientRetryPauseMs * this.count;
  }
}
