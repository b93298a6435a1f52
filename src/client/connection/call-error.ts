/** Turns the status of a failed call into an error of this client, and finds out if a failed write may have had an effect. */

import { LostStatus } from "../../http2/client/client-call.js";
import { RefusedStatus, type RpcStatus } from "../../http2/rpc.js";
import {
  AuthError,
  authProblemOf,
  GrpcCode,
  isOverload,
  isShortage,
  QuorateClientError,
  refusingRole,
} from "../errors.js";
import { clientLimits } from "../limits.js";
import type { SentCall } from "./call-target.js";
import { readLimit, readWaiting } from "./status-details.js";

/**
 * Converts foreign errors to `Internal`, so that callers see only one error class. They do not show whether
 * the request was sent.
 */
export function toQuorateError(error: unknown, method: { readonly repeatable: boolean }): QuorateClientError {
  if (error instanceof QuorateClientError) return error;
  const text = error instanceof Error ? error.message : String(error);
  return new QuorateClientError(GrpcCode.Internal, text, !method.repeatable, undefined, error);
}

/** `requestBytes`: size of the encoded request. */
export function toClientError(
  status: RpcStatus,
  method: { readonly path: string; readonly repeatable: boolean; readonly waits?: boolean },
  call: SentCall,
  requestBytes: number,
): QuorateClientError {
  const { code, message } = status as { readonly code: GrpcCode; readonly message: string };
  const endpoint = call.target.channel.endpoint.name;
  const problem = authProblemOf(message);
  if (problem !== undefined) return new AuthError(code, message, endpoint, problem);
  // A member without a leader refuses a waiting call before it begins. One that has queued the caller may forward the call, and pass
  // on the shortage of another member.
  const isNotBegun = method.waits === true ? message === "etcdserver: no leader" : isShortage(status);
  const isRefused = isNotBegun || refusingRole(message) !== undefined || readWaiting(status) !== undefined;
  const mayHaveEffect = isOverload(status)
    ? !isOneEntry(method)
    : !isRefused && isOutcomeUnknown(status, requestBytes);
  const isUnknown = !method.repeatable && mayHaveEffect;
  const cause = code === GrpcCode.Canceled && call.signal?.aborted === true ? call.signal.reason : status;
  return code === GrpcCode.Canceled && isOverdue(call)
    ? new QuorateClientError(
        GrpcCode.DeadlineExceeded,
        "context deadline exceeded",
        isUnknown,
        endpoint,
        cause,
      )
    : new QuorateClientError(code, message, isUnknown, endpoint, cause, readLimit(status));
}

const servicesOfOneEntry = /^\/(?:etcdserverpb\.(?:KV|Lease|Auth)|v3lockpb\.Lock|v3electionpb\.Election)\//;

/**
 * True if the whole effect of a write is one log entry, which an overloaded member refuses before it proposes it. Other writes have several
 * steps, and a later one can be refused: a lock has queued its caller, a role was taken from its users, a member was promoted.
 */
function isOneEntry({ path, waits }: { readonly path: string; readonly waits?: boolean }): boolean {
  return servicesOfOneEntry.test(path) && waits !== true && path !== "/etcdserverpb.Auth/RoleDelete";
}

/**
 * True if nobody but the deadline can have canceled the call. The server knows the deadline too, and its reset can arrive
 * before the client's own timer fires.
 */
function isOverdue({ deadlineMs, signal }: SentCall): boolean {
  return signal?.aborted !== true && performance.now() >= deadlineMs - clientLimits.clientDeadlineSlackMs;
}

/** Codes that leave open whether the server executed a write. */
const unknownOutcomeCodes: readonly number[] = [
  GrpcCode.Canceled,
  GrpcCode.Unknown,
  GrpcCode.DeadlineExceeded,
  GrpcCode.Internal,
  GrpcCode.Unavailable,
];

/** How servers and proxies written in Go say that the answer is too large for them. The request was not. */
const answerTooLarge =
  /^grpc: (?:trying to send message|received message after decompression) larger than max/;

function isOutcomeUnknown(status: RpcStatus, requestBytes: number): boolean {
  if (status instanceof RefusedStatus) return false;
  if (status instanceof LostStatus || answerTooLarge.test(status.message)) return true;
  // A server refuses a large request with this text, and a proxy a large answer.
  const tooLarge = /^grpc: received message larger than max \((\d+) vs/.exec(status.message);
  return tooLarge === null ? unknownOutcomeCodes.includes(status.code) : Number(tooLarge[1]) !== requestBytes;
}
