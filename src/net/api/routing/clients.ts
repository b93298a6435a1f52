/** Which calls may be redirected, and the status that does it. */
import { StoreError } from "../../../base/etcd/errors.js";
import {
  type CallContext,
  isGoClient,
  noConnection,
  RefusedStatus,
  type RpcMethod,
  RpcStatus,
  StatusCode,
} from "../../../http2/rpc.js";
import type { CallRow } from "../call-row.js";
import { wantsLeader } from "../leader-loss.js";

type Sender = Pick<CallContext, "metadata">;
type Call = {
  readonly method: Pick<RpcMethod, "kind"> & Pick<CallRow<unknown>, "path">;
  readonly call: Sender;
};

export { isGoClient, noConnection };

/** True if the client says that it has another endpoint, and repeats a redirected call there. */
export function wantsRedirects(call: Sender): boolean {
  return call.metadata("quorate-redirect") === "true";
}

export function repeatsUnaryCalls(call: Sender): boolean {
  return isGoClient(call) || wantsRedirects(call);
}

export function isKeepAlive({ method }: Call): boolean {
  return method.path === "/etcdserverpb.Lease/LeaseKeepAlive";
}

export function isLogin({ method }: Call): boolean {
  return method.path === "/etcdserverpb.Auth/Authenticate";
}

/** True if the client opens a watch or keep-alive stream again after Unavailable. Python's and npm's clients end their watches for good. */
export function reopensStreams(call: CallContext): boolean {
  // Unlike gRPC's libraries, quorate/client sends no user agent.
  const isOwnClient = call.way === "grpc" && wantsLeader(call) && call.metadata("user-agent") === undefined;
  return isOwnClient || repeatsUnaryCalls(call);
}

/** True if the client loses nothing by a redirect of this new call. clientv3 would block in `Watch`, also for events that this member has. */
export function followsRedirects(routed: Call): boolean {
  const { method, call } = routed;
  return method.kind === "unary" || isKeepAlive(routed) ? repeatsUnaryCalls(call) : wantsRedirects(call);
}

/** Resets the stream of a gRPC call that has had no effect. Other callers get the text. */
export function refused(text: string): RefusedStatus {
  return new RefusedStatus(StatusCode.Unavailable, text);
}

/** `noConnection` as the end of a watch stream. The member that serves it first tells each watch where to resume (streams.ts). */
export const resumeWatches = new RpcStatus(noConnection.code, noConnection.message);

/** `noConnection` as the failure of a waiting request that was taken back before it had any effect. */
export const withdrawn = new StoreError({ code: "Other", status: "Unavailable", text: noConnection.message });
