/**
 * Expected failures, with the names that etcd uses. All are one class, `StoreError`; code that handles them switches over
 * `detail.code`. An unexpected failure is an `AssertionError`.
 */
import type { GrpcCode } from "../grpc-code.js";
import type { LimitReason } from "./limit-status.js";

type ErrorDetail =
  | {
      readonly code: PlainErrorCode;
      /** True if the request certainly had no effect, so that the client may repeat it at another member. */
      readonly hadNoEffect?: true;
    }
  /** A failure without a name in etcd. `status` is the gRPC status and `text` the message for the client. */
  | {
      readonly code: "Other";
      readonly status: GrpcCodeName;
      readonly text: string;
      /** Set if the request is above a limit of a user or a prefix. */
      readonly limit?: LimitReason;
    };

/** The failures that have a name in etcd 3.7, with their gRPC status and text (api/v3rpc/rpctypes). */
export const failures = {
  EmptyKey: ["InvalidArgument", "etcdserver: key is not provided"],
  KeyNotFound: ["InvalidArgument", "etcdserver: key not found"],
  ValueProvided: ["InvalidArgument", "etcdserver: value is provided"],
  LeaseProvided: ["InvalidArgument", "etcdserver: lease is provided"],
  TooManyOps: ["InvalidArgument", "etcdserver: too many operations in txn request"],
  DuplicateKey: ["InvalidArgument", "etcdserver: duplicate key given in txn request"],
  InvalidClientAPIVersion: ["InvalidArgument", "etcdserver: invalid client api version"],
  InvalidSortOption: ["InvalidArgument", "etcdserver: invalid sort option"],
  Compacted: ["OutOfRange", "etcdserver: mvcc: required revision has been compacted"],
  FutureRev: ["OutOfRange", "etcdserver: mvcc: required revision is a future revision"],
  NoSpace: ["ResourceExhausted", "etcdserver: mvcc: database space exceeded"],
  LeaseNotFound: ["NotFound", "etcdserver: requested lease not found"],
  LeaseExist: ["FailedPrecondition", "etcdserver: lease already exists"],
  LeaseTTLTooLarge: ["OutOfRange", "etcdserver: too large lease TTL"],
  MemberExist: ["FailedPrecondition", "etcdserver: member ID already exist"],
  PeerURLExist: ["FailedPrecondition", "etcdserver: Peer URLs already exists"],
  // etcd 3.7 sends this one without its status.
  MemberNotEnoughStarted: [
    "Unknown",
    "etcdserver: re-configuration failed due to not enough started members",
  ],
  MemberBadURLs: ["InvalidArgument", "etcdserver: given member URLs are invalid"],
  MemberNotFound: ["NotFound", "etcdserver: member not found"],
  MemberNotLearner: ["FailedPrecondition", "etcdserver: can only promote a learner member"],
  LearnerNotReady: [
    "FailedPrecondition",
    "etcdserver: can only promote a learner member which is in sync with leader",
  ],
  TooManyLearners: ["FailedPrecondition", "etcdserver: too many learner members in cluster"],
  RequestTooLarge: ["InvalidArgument", "etcdserver: request is too large"],
  RequestTooManyRequests: ["ResourceExhausted", "etcdserver: too many requests"],
  RootUserNotExist: ["FailedPrecondition", "etcdserver: root user does not exist"],
  RootRoleNotExist: ["FailedPrecondition", "etcdserver: root user does not have root role"],
  UserAlreadyExist: ["FailedPrecondition", "etcdserver: user name already exists"],
  UserEmpty: ["InvalidArgument", "etcdserver: user name is empty"],
  UserNotFound: ["FailedPrecondition", "etcdserver: user name not found"],
  RoleAlreadyExist: ["FailedPrecondition", "etcdserver: role name already exists"],
  RoleNotFound: ["FailedPrecondition", "etcdserver: role name not found"],
  RoleEmpty: ["InvalidArgument", "etcdserver: role name is empty"],
  AuthFailed: ["InvalidArgument", "etcdserver: authentication failed, invalid user ID or password"],
  PermissionNotGiven: ["InvalidArgument", "etcdserver: permission not given"],
  PermissionDenied: ["PermissionDenied", "etcdserver: permission denied"],
  RoleNotGranted: ["FailedPrecondition", "etcdserver: role is not granted to the user"],
  PermissionNotGranted: ["FailedPrecondition", "etcdserver: permission is not granted to the role"],
  AuthNotEnabled: ["FailedPrecondition", "etcdserver: authentication is not enabled"],
  InvalidAuthToken: ["Unauthenticated", "etcdserver: invalid auth token"],
  InvalidAuthMgmt: ["InvalidArgument", "etcdserver: invalid auth management"],
  AuthOldRevision: ["InvalidArgument", "etcdserver: revision of auth store is old"],
  NoLeader: ["Unavailable", "etcdserver: no leader"],
  NotLeader: ["FailedPrecondition", "etcdserver: not leader"],
  NotCapable: ["FailedPrecondition", "etcdserver: not capable"],
  Stopped: ["Unavailable", "etcdserver: server stopped"],
  Timeout: ["Unavailable", "etcdserver: request timed out"],
  TimeoutDueToLeaderFail: [
    "Unavailable",
    "etcdserver: request timed out, possibly due to previous leader failure",
  ],
  Unhealthy: ["Unavailable", "etcdserver: unhealthy cluster"],
  Corrupt: ["DataLoss", "etcdserver: corrupt cluster"],
  NotSupportedForLearner: ["FailedPrecondition", "etcdserver: rpc not supported for learner"],
  BadLeaderTransferee: ["FailedPrecondition", "etcdserver: bad leader transferee"],
  WrongDowngradeVersionFormat: ["InvalidArgument", "etcdserver: wrong downgrade target version format"],
  InvalidDowngradeTargetVersion: ["InvalidArgument", "etcdserver: invalid downgrade target version"],
  ClusterVersionUnavailable: ["FailedPrecondition", "etcdserver: cluster version not found during downgrade"],
  DowngradeInProcess: ["FailedPrecondition", "etcdserver: cluster has a downgrade job in progress"],
  Canceled: ["Canceled", "etcdserver: request canceled"],
  DeadlineExceeded: ["DeadlineExceeded", "etcdserver: context deadline exceeded"],
} as const satisfies Readonly<Record<string, readonly [status: GrpcCodeName, text: string]>>;

export type PlainErrorCode = keyof typeof failures;
type GrpcCodeName = keyof typeof GrpcCode;

export class StoreError extends Error {
  override readonly name = "StoreError";
  constructor(readonly detail: ErrorDetail) {
    super(detail.code === "Other" ? detail.text : detail.code);
  }

  /** What clients get: the gRPC status and the text. */
  get shown(): readonly [status: GrpcCodeName, text: string] {
    const { detail } = this;
    return detail.code === "Other" ? [detail.status, detail.text] : failures[detail.code];
  }
}

/** Creates the failure that has the name `code` in etcd. */
export function storeError(code: PlainErrorCode): StoreError {
  return new StoreError({ code });
}

/** One for all refusals: a new error would record its stack, which costs more than a put. */
export const tooManyRequests = storeError("RequestTooManyRequests");

/** The same for the calls that a client has left behind. */
export const canceled = storeError("Canceled");

/** The failure `code`, with the reason after etcd's text. */
export function errorWithReason(code: PlainErrorCode, reason: string): StoreError {
  const [status, text] = failures[code];
  return new StoreError({ code: "Other", status, text: `${text}: ${reason}` });
}

/** A failure that has no name in etcd, worded like those that have one. */
export function refusalError(status: GrpcCodeName, reason: string): StoreError {
  return new StoreError({ code: "Other", status, text: `etcdserver: ${reason}` });
}

/** The failure of a request that a member had not begun when it stopped. */
export function notBegunError(): StoreError {
  return new StoreError({ code: "Stopped", hadNoEffect: true });
}

/** True for the error of `notBegunError`. */
export function isNotBegun(error: unknown): boolean {
  return error instanceof StoreError && "hadNoEffect" in error.detail;
}

/** True where `error` is the expected failure `code`. */
export function isStoreError(error: unknown, code: ErrorDetail["code"]): error is StoreError {
  return error instanceof StoreError && error.detail.code === code;
}

/**
 * A checksum proves that data on disk is damaged or lost. It is never repaired by guessing: the process stops, or does
 * not start. The message gives the file and the reason. What the operator can do depends on the other members, so the
 * server adds it.
 */
export class DamageError extends Error {
  override readonly name = "DamageError";
}

/**
 * Data on disk can not be used now, and nothing proves damage: the system refused (a full disk, a missing permission, too
 * many open files), or a file is missing. The data may be right, so it must be kept.
 */
export class RefusalError extends Error {
  override readonly name = "RefusalError";
}

/** True if a request has waited in vain for the cluster. */
export function isTimeout(error: unknown): boolean {
  return isStoreError(error, "Timeout") || isStoreError(error, "TimeoutDueToLeaderFail");
}
