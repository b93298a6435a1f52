/** What a degraded or joining member does with a call. A call that is neither forwarded nor redirected waits here, as in etcd. */
import { clientHas } from "../../../base/etcd/known-clients.js";
import { wantsLeader } from "../leader-loss.js";
import { followsRedirects, isKeepAlive, isLogin } from "./clients.js";
import { isLongLived } from "./needs.js";
import type { RoutedCall, Routes } from "./policy.js";
import { comesBackMsMax, isUntraceable } from "./retries.js";

/** clientv3 gives up a call after so many attempts. */
const goAttemptsMax = 100;

export interface Situation {
  readonly state: "lagging" | "cutOff" | "joining";
  /** True if this member has been unable to serve for `Forwarder.stalledMs`. A shorter fault touches no watch. */
  readonly isStalled: boolean;
  /** A healthy member to forward to. Only a connection proves that it takes forwarded calls. */
  readonly target: "none" | "known" | "connected";
  /** True if the call is a keep-alive that would wait here for its login or at the gate, and so lose its lease. */
  readonly risksLease: boolean;
  /** How long the client seems to have been retrying this call here (retries.ts). */
  readonly retriedMs: number;
  readonly requestTimeoutMs: number;
}

export interface Decision extends Routes {
  /** The redirect waits so long, or until the member's state changes. */
  readonly holdMs: number;
  /** True if such a stream is ended while it is open here, so that its client reopens it. */
  readonly endsStream: boolean;
}

export function decideDegraded(routed: RoutedCall, situation: Situation): Decision {
  const { method, call, isForwarded } = routed;
  const { state, isStalled, target } = situation;
  const reopens = clientHas(call, "reopensStreams");
  const hasNoOtherEndpoint = situation.retriedMs >= comesBackMsMax && !clientHas(call, "hasOtherEndpoint");
  // A member that only lags still answers, late. A client that requires a leader has asked not to be held.
  const redirect =
    state !== "lagging" && followsRedirects(routed) && !(hasNoOtherEndpoint && wantsLeader(call));
  const holdMs = redirect ? holdMsOf(routed, situation, hasNoOtherEndpoint) : 0;
  // Without a connection, the login before the new stream would time out here.
  const isBetterElsewhere = reopens && isStalled && target === "connected";
  const either = { serve: true, redirect, holdMs };

  if (isKeepAlive(routed)) {
    const forward = target !== "none" && (reopens || situation.risksLease);
    // A member that redirects renews no lease, so keep-alives leave it at once.
    return { ...either, forward, endsStream: redirect || isBetterElsewhere };
  }
  // Forwarding a flood would take the CPU time that a joining member needs to catch up.
  const mayForward = target !== "none" && !(state === "joining" && redirect && !hasNoOtherEndpoint);
  if (method.kind === "bidi") {
    // A forwarded watch must end when this member recovers, so only a client that reopens it gets one.
    const forward = mayForward && reopens && isStalled;
    // Without a target, a watch stays: here it catches up from the log, and elsewhere its position may be compacted by now.
    return { ...either, forward, endsStream: isBetterElsewhere || (isForwarded && isStalled) };
  }
  const isObserver = method.kind === "serverStream" && isLongLived(method);
  return { ...either, forward: mayForward && !isObserver, endsStream: false };
}

/** Each redirect uses up an attempt of clientv3. Holds make its attempts last until the call would have ended without redirects. */
function holdMsOf(routed: RoutedCall, situation: Situation, hasNoOtherEndpoint: boolean): number {
  const { call } = routed;
  const { retriedMs, requestTimeoutMs } = situation;
  if (hasNoOtherEndpoint) {
    // Holds grow, so a call that was mistaken for a retry loses little. Without a deadline, a loop of equal calls looks like one old call.
    const provenMs = isLogin(routed) || call.timeoutMs !== undefined ? retriedMs : 0;
    return Math.min(retriedMs / 2, Math.max(provenMs, requestTimeoutMs) / 10, requestTimeoutMs);
  }
  const isUrgent = isKeepAlive(routed) || wantsLeader(call) || clientHas(call, "hasOtherEndpoint");
  // Its retries would all look new, so each gets an equal share of the timeout.
  return isUntraceable(call) && !isUrgent ? requestTimeoutMs / goAttemptsMax : 0;
}
