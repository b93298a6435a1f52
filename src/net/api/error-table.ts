/** What clients see of a failure. */

import { failures, type PlainErrorCode, StoreError } from "../../base/etcd/errors.js";
import { type LimitReason, limitDomain } from "../../base/etcd/limit-status.js";
import { errorInfoType } from "../../base/etcd/waiting-status.js";
import { ProtoError } from "../../base/protobuf/protowire.js";
import { ErrorInfo, Status } from "../../gen/rpc_status.js";
import { RefusedStatus, RpcStatus, StatusCode } from "../../http2/rpc.js";

/** The status of each of etcd's failures is made once: an overloaded member sends thousands, and each new one would record its stack. */
const statuses = new Map<string, RpcStatus>();

/** Returns etcd's text for a failure. */
export function errorText(code: PlainErrorCode): string {
  return failures[code][1];
}

/** Returns the text of a failure as Go's gRPC library prints it. */
export function goErrorText({ shown: [status, text] }: StoreError): string {
  return `rpc error: code = ${status} desc = ${text}`;
}

/**
 * Runs a handler of the Lock or the Election service. In etcd these services are clients of their own server, so its
 * failures reach the caller with their original text and the status Unknown.
 */
export async function asUnknown<Answer>(handle: () => Promise<Answer>): Promise<Answer> {
  try {
    return await handle();
  } catch (error) {
    throw error instanceof StoreError ? new RpcStatus(StatusCode.Unknown, error.shown[1]) : error;
  }
}

/**
 * Returns the status that the client sees. Any other error is a bug in this server: the client gets the text "internal
 * error", and `onUnexpected` gets the error itself, for the log.
 */
export function toRpcStatus(error: unknown, onUnexpected: (error: unknown) => void): RpcStatus {
  if (error instanceof RpcStatus) return error;
  if (error instanceof StoreError) return statusOf(error);
  if (error instanceof ProtoError) return new RpcStatus(StatusCode.Internal, `grpc: ${error.message}`);
  onUnexpected(error);
  return new RpcStatus(StatusCode.Unknown, "etcdserver: internal error");
}

function statusOf({ detail, shown: [status, text] }: StoreError): RpcStatus {
  if ("hadNoEffect" in detail) return new RefusedStatus(StatusCode[status], text);
  if (detail.code === "Other")
    return new RpcStatus(StatusCode[status], text, detail.limit && limitDetails(detail.limit, text));
  return statuses.getOrInsertComputed(detail.code, () => new RpcStatus(StatusCode[status], text));
}

function limitDetails(reason: LimitReason, message: string): Uint8Array {
  const value = ErrorInfo.encode({ reason, domain: limitDomain, metadata: {} }).finish();
  const details = [{ typeUrl: errorInfoType, value }];
  return Status.encode({ code: StatusCode.ResourceExhausted, message, details }).finish();
}
