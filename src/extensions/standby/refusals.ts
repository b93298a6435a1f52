/**
 * How a cluster that accepts no writes sends each kind of client to its next endpoint. The text names the primary, for people and for
 * quorate/client.
 *
 * Go's clientv3 repeats a write only after `noConnection`, which names nothing. So a call that has no other endpoint, such as one of
 * etcdctl, gets the text in the end.
 *
 * A proxy takes a reset for a broken server, so only two calls of clientv3 get one, which gRPC repeats once at its next endpoint. One has a
 * stream of responses, which clientv3 never repeats. The other keeps coming back: if it does so at once, it is no loop of equal calls.
 */

import type { StoreError } from "../../base/etcd/errors.js";
import { clientHas } from "../../base/etcd/known-clients.js";
import type { Clock } from "../../core/ports/clock.js";
import { noConnection, RpcStatus, StatusCode } from "../../http2/rpc.js";
import { refusedStatus } from "../../net/api/routing/clients.js";
import type { RoutedCall } from "../../net/api/routing/policy.js";
import { Retries } from "../../net/api/routing/retries.js";
import { standbyLimits } from "./limits.js";

export class Refusals {
  private readonly retries: Retries;

  constructor(clock: Pick<Clock, "monotonicMs">) {
    this.retries = new Retries(clock);
  }

  /** The error for a call that has had no effect. */
  ofNewCall(refusal: StoreError, routed: RoutedCall): Error {
    const { method, call } = routed;
    if (!clientHas(call, "retriesBlindly") || method.kind === "bidi") return this.ofOpenCall(refusal, routed);
    const attempts = this.retries.note(routed);
    const isStream = method.kind === "serverStream";
    const { wasReset } = attempts;
    attempts.wasReset = false;
    if (wasReset && (isStream ? attempts.repeatsStream : attempts.isImmediate)) return refusal;
    const isLong = attempts.keepsComingBack && attempts.inRow > standbyLimits.attemptsHereMax;
    const isSuspect = isLong && call.timeoutMs !== undefined;
    if (!isStream && (wasReset || !isSuspect)) return noConnection;
    attempts.wasReset = true;
    attempts.restart();
    return refusedStatus(refusal.shown[1]);
  }

  /** The error that ends a stream, or a call that waits for a lock. */
  ofOpenCall(refusal: StoreError, { method, call }: RoutedCall): Error {
    if (method.kind !== "bidi" && call.way === "grpc") {
      if (clientHas(call, "retriesBlindly")) return noConnection;
      if (clientHas(call, "readsRefusals")) return refusal;
    }
    return unavailable(refusal);
  }

  /** True if a login of clientv3 keeps coming back. Otherwise it is better off at the primary, which knows no token of a standby. */
  insistsOnLogin(routed: RoutedCall): boolean {
    const attempts = this.retries.note(routed);
    const insists = attempts.keepsComingBack;
    if (insists) attempts.restart();
    return insists;
  }
}

/** Patroni and npm's etcd3 try another endpoint after this code alone, and all clients open a stream again. */
function unavailable(refusal: StoreError): RpcStatus {
  return new RpcStatus(StatusCode.Unavailable, refusal.shown[1]);
}
