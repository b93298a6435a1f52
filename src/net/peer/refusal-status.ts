/** Refusals as gRPC statuses. */

import { isStoreError, storeError } from "../../base/etcd/errors.js";
import { LostStatus } from "../../http2/client/client-call.js";
import { HandshakeError } from "../../http2/client/client-connect.js";
import { type ErrorMapper, RpcStatus, StatusCode } from "../../http2/rpc.js";
import { refusingSide } from "../../tls/tls-error.js";
import { Refusal, type RefusalKind, removedText } from "./peer-check.js";

const codes: Readonly<Record<RefusalKind, StatusCode>> = {
  removed: StatusCode.PermissionDenied,
  unknown: StatusCode.NotFound,
  mismatch: StatusCode.FailedPrecondition,
  newer: StatusCode.Unimplemented,
};

export function withRefusals(mapError: ErrorMapper): ErrorMapper {
  return (error) =>
    error instanceof Refusal ? new RpcStatus(codes[error.kind], error.message) : mapError(error);
}

/** True if the called member answers, and one of the two does not want to speak with the other. */
export function isRefusal(error: unknown): boolean {
  if (!(error instanceof RpcStatus)) return false;
  // This member ends the call itself if it objects to the answer (`checkAccepted`).
  return error instanceof LostStatus ? error.code === codes.mismatch : refusals.has(error.code);
}
const refusals = new Set([codes.removed, codes.unknown, codes.mismatch]);

/** True if the called member says that this one was removed. A proxy in between can answer with the same code. */
export function saysRemoved(error: unknown): boolean {
  return error instanceof RpcStatus && error.code === codes.removed && error.message === removedText;
}

/** True if the host answers that nothing listens at the port. A host with several addresses must say so for all. */
export function isPortClosed(error: unknown): boolean {
  if (error instanceof AggregateError) return error.errors.every(isPortClosed);
  return (error as NodeJS.ErrnoException).code === "ECONNREFUSED";
}

/** True if one side has refused the TLS connection, at any address of the host. */
export function isTlsFailure(error: Error): boolean {
  if (error instanceof AggregateError) return error.errors.some(isTlsFailure);
  if (!(error instanceof HandshakeError)) return refusingSide(error) !== undefined;
  return error.tlsError === undefined ? error.stage === "after-tls" : isTlsFailure(error.tlsError);
}

/** True if a server is there that does not have this service. A connection that just breaks says nothing. */
export function speaksOtherProtocol(error: unknown): boolean {
  if (error instanceof HandshakeError) return error.stage === "http2";
  if (isStoreError(error, "NotCapable")) return true;
  return error instanceof RpcStatus && error.code === StatusCode.Unimplemented;
}

/** The error of an RPC. The release of the called member may not know it, or something in it. */
export function rpcError(error: unknown): unknown {
  return error instanceof RpcStatus && error.code === StatusCode.Unimplemented
    ? storeError("NotCapable")
    : error;
}
