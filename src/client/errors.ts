/** The errors of the client: one class with the gRPC code and the server's message. */
import { memoryShortageText, roleTexts } from "../base/etcd/refusal-texts.js";
import { GrpcCode } from "../base/grpc-code.js";
import type { ResponseHeader, WatchResponse } from "../gen/etcdserver.js";
import { brandErrors } from "./error-brand.js";

export { GrpcCode } from "../base/grpc-code.js";

/** The name of a gRPC code, as gRPC libraries print it: "DeadlineExceeded". Unknown codes give "Code(99)". */
export function grpcCodeName(code: number): string {
  for (const [name, value] of Object.entries(GrpcCode)) if (value === code) return name;
  return `Code(${code})`;
}

/**
 * Why a server has no capacity for a call:
 *
 * - "store-full": the store has reached its quota. Writes fail until an operator frees space;
 * - "overload": a member has too much work, or too little memory for it. The client has retried, and a later call may succeed;
 * - "rate-limit": the user or the prefix is above its requests a second (`quorate limit`). Send fewer;
 * - "usage-limit": the user or the prefix would have too many keys or bytes (`quorate limit`). Delete some.
 */
export type Refusal = "store-full" | "overload" | "rate-limit" | "usage-limit";

/** etcd has only texts for these, and its codes differ from call to call. */
function refusalOf(message = ""): Refusal | undefined {
  if (message === "etcdserver: mvcc: database space exceeded") return "store-full";
  return message === overloadText || isShortageText(message) ? "overload" : undefined;
}

const overloadText = "etcdserver: too many requests";

/**
 * A failed call. `message` is the server's unchanged text ("etcdserver: mvcc: required revision has been
 * compacted"), or the client's own text if the call did not reach a server.
 *
 * If `mayHaveBeenApplied` is true, the outcome of the write is unknown: it may have happened, or may still
 * happen. Typical codes are `DeadlineExceeded`, `Canceled` and `Unavailable`.
 */
export class QuorateClientError extends Error {
  static {
    brandErrors(QuorateClientError, "QuorateClientError");
  }

  override readonly name = "QuorateClientError";
  constructor(
    readonly code: GrpcCode,
    message: string,
    /** False for every read, and for a write that certainly did not reach the server or was refused by it. */
    readonly mayHaveBeenApplied: boolean,
    /** The endpoint that the call was sent to. Undefined if the call was not sent. */
    readonly endpoint: string | undefined,
    /** The error behind this one: that of a socket or of the program's own code, or the reason of an aborted signal. */
    cause?: unknown,
    /** Set if the server lacks the capacity for the call. The code does not tell these cases apart. */
    readonly refusal: Refusal | undefined = refusalOf(message),
  ) {
    super(message, cause === undefined ? undefined : { cause });
  }
}

/** The client's own error about a call that no server has seen. */
export function unsentError(code: GrpcCode, text: string, cause?: unknown): QuorateClientError {
  return new QuorateClientError(code, text, false, undefined, cause);
}

/** The error of a call whose signal was aborted while no request of it was on its way. */
export function canceledBy(signal: AbortSignal | undefined): QuorateClientError {
  return unsentError(GrpcCode.Canceled, "context canceled", signal?.reason);
}

/**
 * What prevents a TLS connection:
 *
 * - "unknown-authority", "wrong-name", "expired": the client does not accept the server's certificate;
 * - "client-certificate": the server requires a certificate of the client, or does not accept the one it got;
 * - "plain-server": the endpoint is for TLS, but the server does not seem to use it;
 * - "tls-server": the endpoint is for plain TCP, but the server seems to use TLS;
 * - "settings": a certificate or a key in the client's settings cannot be used;
 * - "handshake": anything else, for example no common version of TLS.
 */
export type TlsProblem =
  | "unknown-authority"
  | "wrong-name"
  | "expired"
  | "client-certificate"
  | "plain-server"
  | "tls-server"
  | "settings"
  | "handshake";

/** There is no connection, because of TLS. The call was not sent. */
export class TlsError extends QuorateClientError {
  static {
    brandErrors(TlsError, "TlsError");
  }

  constructor(
    code: GrpcCode,
    message: string,
    readonly problem: TlsProblem,
    /**
     * True if waiting does not help: no endpoint can be used before a certificate or a setting changes. The call
     * then fails before its deadline, with the code `Unavailable`.
     */
    readonly isFinal: boolean,
    cause?: unknown,
  ) {
    super(code, message, false, undefined, cause);
  }
}

/** The server's authentication and permission errors, by their messages. */
const authProblems = {
  "etcdserver: authentication failed, invalid user ID or password": "wrong-password",
  "auth: authentication failed, password was given for no password user": "wrong-password",
  "etcdserver: invalid auth token": "invalid-token",
  "etcdserver: revision of auth store is old": "old-token",
  "etcdserver: user name is empty": "no-user-name",
  "etcdserver: permission denied": "permission-denied",
  "etcdserver: authentication is not enabled": "not-enabled",
  "etcdserver: root user does not exist": "no-root-user",
  "etcdserver: root user does not have root role": "no-root-role",
  "etcdserver: user name already exists": "user-exists",
  "etcdserver: user name not found": "user-not-found",
  "etcdserver: role name already exists": "role-exists",
  "etcdserver: role name not found": "role-not-found",
  "etcdserver: role name is empty": "no-role-name",
  "etcdserver: role is not granted to the user": "role-not-granted",
  "etcdserver: permission is not granted to the role": "permission-not-granted",
  "etcdserver: invalid auth management": "invalid-management",
} as const;

/**
 * Why the server refused a call. Some that need an explanation:
 *
 * - "no-user-name": the call had no token, or asked for a user without a name;
 * - "invalid-token": a fixed token is unknown or expired. With a password, the client gets new tokens by itself;
 * - "old-token": users or roles have changed since the token was made;
 * - "invalid-management": the range of a permission is invalid, or the change would lock out `root`.
 *
 * "unusable-token" comes from the client: the token contains characters that cannot be sent, such as a line end.
 */
export type AuthProblem = (typeof authProblems)[keyof typeof authProblems] | "unusable-token";

/** The call was refused because of the caller's identity or rights, or because of a mistake about users and roles. */
export class AuthError extends QuorateClientError {
  static {
    brandErrors(AuthError, "AuthError");
  }

  constructor(
    code: GrpcCode,
    message: string,
    endpoint: string | undefined,
    readonly problem: AuthProblem,
  ) {
    super(code, message, false, endpoint);
  }
}

/** Returns the problem that a server's message describes, or undefined if it is about something else. */
export function authProblemOf(message: string): AuthProblem | undefined {
  return Object.hasOwn(authProblems, message)
    ? authProblems[message as keyof typeof authProblems]
    : undefined;
}

/** True if a new token may help. The server checks the token first, so a call with such an error had no effect. */
export function isTokenProblem(problem: AuthProblem | undefined): boolean {
  return problem === "invalid-token" || problem === "old-token" || problem === "no-user-name";
}

export const compactedText = "etcdserver: mvcc: required revision has been compacted";

/**
 * The server ended a watch.
 *
 * `compactRevision` is set if the events that the watch needed next were compacted (code OutOfRange): the
 * history below this revision is gone. It is also set if a restore has lost revisions that the watch has seen. To continue, read the keys again and watch from the revision after
 * that read.
 */
export class WatchCanceledError extends QuorateClientError {
  static {
    brandErrors(WatchCanceledError, "WatchCanceledError");
  }

  constructor(
    code: GrpcCode,
    message: string,
    readonly compactRevision: bigint | undefined,
    readonly header: ResponseHeader | undefined,
    /** The server's own words. Newer servers put the code before the message. Empty after a compaction. */
    readonly cancelReason: string,
  ) {
    // The end of a watch has no details, and the rate is the only limit that applies to it.
    const limit = code === GrpcCode.ResourceExhausted ? "rate-limit" : undefined;
    super(code, message, false, undefined, undefined, refusalOf(message) ?? limit);
  }
}

/** Converts a response that cancels a watch to an error. */
export function watchCanceled(response: WatchResponse): WatchCanceledError {
  const { compactRevision, cancelReason, header } = response;
  if (compactRevision > 0n) {
    return new WatchCanceledError(GrpcCode.OutOfRange, compactedText, compactRevision, header, "");
  }
  // Newer servers send a gRPC status as text, older ones only its message.
  const status = /^rpc error: code = (\w+) desc = (.*)$/s.exec(cancelReason);
  const code = Object.entries(GrpcCode).find(([name]) => name === status?.[1])?.[1];
  const message = status?.[2] ?? (cancelReason === "" ? "the server canceled the watch" : cancelReason);
  return new WatchCanceledError(
    code ?? GrpcCode.FailedPrecondition,
    message,
    undefined,
    header,
    cancelReason,
  );
}

/** The error of every call on a closed client. */
export class ClosedError extends QuorateClientError {
  static {
    brandErrors(ClosedError, "ClosedError");
  }

  constructor() {
    super(GrpcCode.Canceled, "the client is closed", false, undefined);
  }
}

/** The message of a member without a vote, which serves few calls. It is new, or it is being rebuilt. */
export const learnerText = "etcdserver: rpc not supported for learner";

/** Returns the role of a cluster that refused a call because another one accepts the writes. The call had no effect. */
export function refusingRole(message: string): string | undefined {
  return Object.values(roleTexts).find((role) => message.startsWith(`etcdserver: ${role}`));
}

/**
 * A member that is short of memory refuses a request before it proposes it. Go's clientv3 gets the second text instead, so a proxy that
 * is built on it can pass that on. It always means that the call had no effect.
 */
function isShortageText(message: string): boolean {
  return (
    message.startsWith(`etcdserver: ${memoryShortageText}`) || message === "there is no connection available"
  );
}

/** True for a refusal that will pass. With another code, it comes from a later step of the lock or the election service. */
export function isShortage({ code, message }: { readonly code: number; readonly message: string }): boolean {
  return code === GrpcCode.Unavailable && isShortageText(message);
}

/** True if an overloaded member has refused a request. The code says nothing: ours is ResourceExhausted, and etcd's is Unknown. */
export function isOverload(error: unknown): boolean {
  return error instanceof Error && error.message === overloadText;
}

/** True if `error` is a failed call with this code and, if `text` is given, with exactly this message. */
export function isClientError(error: unknown, code: GrpcCode, text?: string): error is QuorateClientError {
  return (
    error instanceof QuorateClientError &&
    error.code === code &&
    (text === undefined || error.message === text)
  );
}

/** True if nobody answered or the cluster has no leader, so that a later attempt can succeed. */
export function isTemporary(error: unknown): boolean {
  return isClientError(error, GrpcCode.Unavailable) || isClientError(error, GrpcCode.DeadlineExceeded);
}

/** True if a call that is safe to repeat should be sent again: the error is temporary, the member is overloaded, or the answer was lost. */
export function isRetryable(error: unknown): boolean {
  if (!(error instanceof QuorateClientError)) return false;
  return (
    isTemporary(error) || error.refusal === "overload" || (error.mayHaveBeenApplied && !isTooLarge(error))
  );
}

/**
 * True if a stream should be opened again, perhaps at another endpoint. Besides temporary errors and overload, the stream was reset, or
 * this member is not the one to ask: it has no vote, or another cluster accepts the writes.
 */
export function isStreamRetryable(error: unknown): error is QuorateClientError {
  if (!(error instanceof QuorateClientError) || error instanceof ClosedError) return false;
  const isReset = error.code === GrpcCode.Internal || error.code === GrpcCode.Canceled;
  return isTemporary(error) || isOverload(error) || isReset || isWrongMember(error);
}

export function isWrongMember(error: QuorateClientError): boolean {
  return (
    refusingRole(error.message) !== undefined ||
    isClientError(error, GrpcCode.FailedPrecondition, learnerText)
  );
}

/** True if the caller lacks the right. The code alone does not tell: etcd has another one for a watch and for the status. */
export function isDenied(error: unknown): boolean {
  return (
    error instanceof QuorateClientError &&
    (error.code === GrpcCode.PermissionDenied || error.message.endsWith("permission denied"))
  );
}

/** Far above a member's limit, gRPC refuses the message before the member sees it. It refuses an answer with the same text. */
export function isTooLarge(error: unknown): boolean {
  if (isClientError(error, GrpcCode.InvalidArgument, "etcdserver: request is too large")) return true;
  return isClientError(error, GrpcCode.ResourceExhausted) && error.message.includes("larger than max");
}

export function isTooManyOperations(error: unknown): boolean {
  return isClientError(error, GrpcCode.InvalidArgument, "etcdserver: too many operations in txn request");
}
