/** What each kind of client does with a call that a server turns down. */
import { type CallContext, RefusedStatus, RpcStatus, StatusCode } from "../../../http2/rpc.js";

type Sender = Pick<CallContext, "metadata">;

/** True for etcd's clientv3, and so for etcdctl and Kubernetes. No other client sends this. */
export function isGoClient(call: Sender): boolean {
  return call.metadata("client-api-version") !== undefined;
}

/** True if the client says that it has another endpoint, and repeats a refused call there. */
export function wantsRedirects(call: Sender): boolean {
  return call.metadata("quorate-redirect") === "true";
}

/** True if the client sends a call once more after `refused`: gRPC's own libraries do (gRFC A6, transparent retries). */
export function repeatsRefused(call: Sender): boolean {
  return isGoClient(call) || wantsRedirects(call) || gRpcLibrary.test(call.metadata("user-agent") ?? "");
}

const gRpcLibrary = /\bgrpc-(?:go|java|c|node-js)\b/;

/** Resets the stream of a gRPC call that has had no effect. Other callers get the text. */
export function refused(text: string): RefusedStatus {
  return new RefusedStatus(StatusCode.Unavailable, text);
}

/**
 * All releases of clientv3 repeat a unary call at their next endpoint after this status, also a write, because it says that the call was
 * never sent (retry.go, isSafeRetryMutableRPC). They make 100 attempts, and pause for 25 ms after a majority of their endpoints.
 */
export const noConnection = new RpcStatus(StatusCode.Unavailable, "there is no connection available");
