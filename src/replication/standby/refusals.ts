/**
 * How a cluster that accepts no writes sends each kind of client to its next endpoint: always with a status, never with a reset, which a
 * proxy takes for a broken server. The text names the primary, for people and for quorate/client.
 *
 * Go's clientv3 repeats a write only after `noConnection`, which names nothing. So a call that has no other endpoint, such as one of
 * etcdctl, gets the text in the end.
 */
import type { StoreError } from "../../base/etcd/errors.js";
import type { Clock } from "../../core/ports/clock.js";
import { type CallContext, RpcStatus, StatusCode } from "../../http2/rpc.js";
import { isGoClient, noConnection, wantsRedirects } from "../../net/api/routing/clients.js";
import type { RoutedCall } from "../../net/api/routing/policy.js";
import { Retries } from "../../net/api/routing/retries.js";
import { standbyLimits } from "./limits.js";

/** A call gets the text once it has spent this part of the time that it has left. So a loop of equal calls under a long deadline does not. */
const spentPartMin = 0.1;

export class Refusals {
  private readonly retries: Retries;

  constructor(clock: Pick<Clock, "monotonicMs">) {
    this.retries = new Retries(clock);
  }

  /** The error for a call that has had no effect. */
  ofNewCall(refusal: StoreError, routed: RoutedCall): Error {
    const { method, call } = routed;
    if (!isGoClient(call) || method.kind === "bidi") return this.ofOpenCall(refusal, routed);
    // clientv3 never repeats a call with a stream of responses.
    if (method.kind === "serverStream") return unavailable(refusal);
    const attempts = this.retries.note(routed);
    if (attempts.isImmediate) attempts.restart();
    const { timeoutMs = Number.POSITIVE_INFINITY } = call;
    if (attempts.ageMs < Math.max(standbyLimits.redirectedMsMax, spentPartMin * timeoutMs))
      return noConnection;
    attempts.restart();
    return refusal;
  }

  /** The error that ends a stream, or a call that waits for a lock. */
  ofOpenCall(refusal: StoreError, { method, call }: RoutedCall): Error {
    if (method.kind !== "bidi" && call.way === "grpc") {
      if (isGoClient(call)) return noConnection;
      if (readsText(call)) return refusal;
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

/** True for quorate/client, which finds the primary by the text. All libraries of gRPC send a user agent. */
function readsText(call: CallContext): boolean {
  return wantsRedirects(call) || call.metadata("user-agent") === undefined;
}
