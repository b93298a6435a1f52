/** Which calls may be redirected, and the status that does it. */

import { StoreError } from "../../../base/etcd/errors.js";
import { type ClientCall, clientHas } from "../../../base/etcd/known-clients.js";
import { noConnection, RefusedStatus, type RpcMethod, RpcStatus, StatusCode } from "../../../http2/rpc.js";
import type { CallRow } from "../call-row.js";

type Call = {
  readonly method: Pick<RpcMethod, "kind"> & Pick<CallRow<unknown>, "path">;
  readonly call: ClientCall;
};

export function isKeepAlive({ method }: Call): boolean {
  return method.path === "/etcdserverpb.Lease/LeaseKeepAlive";
}

export function isLogin({ method }: Call): boolean {
  return method.path === "/etcdserverpb.Auth/Authenticate";
}

/** True if the client loses nothing by a redirect of this new call. */
export function followsRedirects(routed: Call): boolean {
  const isRepeated = routed.method.kind === "unary" || isKeepAlive(routed);
  return clientHas(routed.call, isRepeated ? "repeatsCalls" : "hasOtherEndpoint");
}

/** Resets the stream of a gRPC call that has had no effect. Other callers get the text. */
export function refusedStatus(text: string): RefusedStatus {
  return new RefusedStatus(StatusCode.Unavailable, text);
}

/** `noConnection` as the end of a watch stream. The member that serves it first tells each watch where to resume (streams.ts). */
export const resumeWatches = new RpcStatus(noConnection.code, noConnection.message);

/** `noConnection` as the failure of a waiting request that was taken back before it had any effect. */
export const withdrawn = new StoreError({ code: "Other", status: "Unavailable", text: noConnection.message });

/** Ends a stream of requests whose client may open it again with a new login. It says nothing about the member. */
export const loginEnded = new StoreError({
  code: "Other",
  status: "Unavailable",
  text: "etcdserver: the password has changed, or authentication was enabled; log in, and open the stream again",
});
