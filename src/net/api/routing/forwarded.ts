/**
 * A forwarded call on the wire, and at the member that receives it.
 *
 * It is the client's call under another path: "/forwarded/etcdserverpb.KV/Put". So ordinary calls pay nothing for recognizing it, and a
 * member of etcd answers Unimplemented, instead of running it under the certificate of the forwarding member.
 * The client's token travels with it. The name in the client's certificate counts only if the receiver has proof of who forwards it
 * (server/compose-routing.ts). A call that depends on a name without that proof is handed back, and is treated as without forwarding.
 */

import { emptyBytes, equalBytes } from "../../../base/bytes.js";
import { failures } from "../../../base/etcd/errors.js";
import { Status } from "../../../gen/rpc_status.js";
import type { CallMetadata } from "../../../http2/client/client.js";
import { type CallContext, RpcStatus, StatusCode } from "../../../http2/rpc.js";
import { metadataOf } from "./relay.js";

const prefix = "/forwarded";
const nameKey = "x-client-name";
const addressKey = "x-client-address";
const wayKey = "x-client-way";

/** The first call on a connection shows whether the member takes forwarded calls: it may run etcd instead. */
export const greetingPath = "/grpc.health.v1.Health/Check";

export function forwardedPath(path: string): string {
  return prefix + path;
}

/** The path that the client has called; undefined if `path` is not that of a forwarded call. */
export function originalPath(path: string): string | undefined {
  return path.startsWith(`${prefix}/`) ? path.slice(prefix.length) : undefined;
}

/** `byCertificate`: at this member, the name in a client's certificate is a user. */
export function forwardedMetadata(
  call: CallContext,
  startedMs: number,
  byCertificate: boolean,
): CallMetadata {
  const name = byCertificate ? call.certificateCommonName : undefined;
  return {
    ...metadataOf(call, startedMs),
    [addressKey]: encodeURIComponent(call.peer),
    [wayKey]: call.way,
    ...(name !== undefined && { [nameKey]: encodeURIComponent(name) }),
  };
}

/** True if the forwarding member says which name the client's certificate has. */
export function namesClient(call: CallContext): boolean {
  return call.metadata(nameKey) !== undefined;
}

/** A google.rpc.Status with one empty detail. By its type, the forwarding member tells `unvouchedError` from a denial of its client. */
function unvouchedDetails(text: string): Uint8Array {
  const details = [{ typeUrl: "type.googleapis.com/quorate.peer.v1.Unvouched", value: emptyBytes }];
  return Status.encode({ code: StatusCode.PermissionDenied, message: text, details }).finish();
}

export function unvouchedError(forwarder: "member" | "standby", condition: string): RpcStatus {
  const text = `etcdserver: a ${forwarder} cannot forward the call of a user who is known by a certificate, unless ${condition}`;
  return new RpcStatus(StatusCode.PermissionDenied, text, unvouchedDetails(text));
}

/** True if the receiver does not let this member speak for the client. The call has had no effect. */
export function isUnvouched(error: unknown): error is RpcStatus {
  if (!(error instanceof RpcStatus) || error.code !== StatusCode.PermissionDenied) return false;
  const { details, message } = error;
  return details !== undefined && equalBytes(details, unvouchedDetails(message));
}

/** True if the receiver does not know the client's token. The call has had no effect. */
export function rejectsToken(error: unknown): boolean {
  return error instanceof RpcStatus && error.message === failures.InvalidAuthToken[1];
}

/** The call as the client has made it. It never has the certificate of the forwarding member. */
export class ForwardedCall implements CallContext {
  readonly peer: string;
  readonly certificateCommonName: string | undefined;
  readonly way: CallContext["way"];

  /** `isTrusted`: the forwarding member may speak for its clients. Errors: RpcStatus InvalidArgument. */
  constructor(
    private readonly call: CallContext,
    isTrusted: boolean,
    /** Pass an account if the call's connection has none. */
    readonly account = call.account,
  ) {
    this.peer = (isTrusted ? decoded(call.metadata(addressKey)) : undefined) ?? call.peer;
    this.certificateCommonName = isTrusted ? decoded(call.metadata(nameKey)) : undefined;
    this.way = call.metadata(wayKey) === "json" ? "json" : "grpc";
  }

  get timeoutMs(): number | undefined {
    return this.call.timeoutMs;
  }

  get cancelled(): boolean {
    return this.call.cancelled;
  }

  metadata(key: string): string | undefined {
    return this.call.metadata(key);
  }

  onCancel(listener: () => void): void {
    this.call.onCancel(listener);
  }

  abort(cause: unknown): void {
    this.call.abort(cause);
  }

  /** The connection belongs to the forwarding member. */
  sendAway(): void {}

  reserve(bytes: number): Promise<void> | undefined {
    return this.call.reserve(bytes, this.account);
  }
}

function decoded(text: string | undefined): string | undefined {
  try {
    return text && decodeURIComponent(text);
  } catch {
    throw new RpcStatus(StatusCode.InvalidArgument, "etcdserver: malformed metadata of a forwarded call");
  }
}
