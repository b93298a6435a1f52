/** docs/reference/errors.md, from the tables of errors and exit codes. The compiler asks for advice for each new error, and for the meaning of each new exit code. */
import { failures, type PlainErrorCode } from "../../src/base/etcd/errors.js";
import { GrpcCode } from "../../src/base/grpc-code.js";
import { ExitCode } from "../../src/cli/failure.js";
import { reasons } from "../../src/core/start/reasons.js";
import { noConnection } from "../../src/http2/rpc.js";
import { httpStatuses } from "../../src/net/api/json/json-call.js";
import { ExitStatus } from "../../src/server/process/process-life.js";
import { code, page, table } from "./markdown.js";

const unknownOutcome = "A write may or may not have been applied. Read before you repeat it.";

const advice: Record<PlainErrorCode, string> = {
  EmptyKey: "Give a key of at least one byte. For all keys, use the key `\\0` with the range end `\\0`.",
  KeyNotFound: "A put with `ignore_value` or `ignore_lease` needs an existing key. Create it first.",
  ValueProvided: "Leave out either the value or `ignore_value`.",
  LeaseProvided: "Leave out either the lease or `ignore_lease`.",
  DuplicateKey:
    "Change each key at most once in a branch of the transaction. A put inside a deleted range counts too.",
  InvalidClientAPIVersion: "Send the metadata `client-api-version` as UTF-8, or leave it out.",
  InvalidSortOption: "Use a sort order and a sort target that the API defines.",
  FutureRev:
    "Read without a revision to learn the current one. After a restore or a failover, read all keys again.",
  LeaseExist: "Choose another ID, or pass 0 to let the cluster choose.",
  LeaseTTLTooLarge: "Ask for a shorter TTL: [limits](limits.md).",
  MemberExist:
    "The ID belongs to a current or removed member. Check `member list`, and add the member again if it is missing.",
  PeerURLExist:
    "Choose another peer URL, or first [remove the member](membership.md#add-and-remove-members-by-hand) that has it.",
  MemberNotEnoughStarted:
    "The change would leave no quorum of started members. Start or remove the unstarted ones first.",
  MemberBadURLs: "Give each peer URL with scheme, host and port, and without a path.",
  MemberNotFound: "Take the ID from `member list`. Commands expect it in hexadecimal.",
  MemberNotLearner: "The member already votes. If this was a retry, the promotion has succeeded.",
  TooManyLearners: "Promote or remove a learner, or raise `--max-learners`.",
  RootUserNotExist: "Run `user add root` before `auth enable`.",
  RootRoleNotExist: "Run `user grant-role root root` before `auth enable`.",
  UserAlreadyExist: "Choose another name, or change the user with `user passwd`.",
  UserNotFound: "Check the name with `user list`, or add the user.",
  RoleAlreadyExist: "Choose another name, or change the role with `role grant-permission`.",
  RoleNotFound: "Check the name with `role list`, or add the role.",
  RoleEmpty: "Give the role a name.",
  AuthFailed: "Check the name and the password. Root can set a new one with `user passwd`.",
  PermissionNotGiven: "Include the permission in the request: its type and its keys.",
  PermissionDenied:
    "Grant the user a role that covers the whole key range. Administrative calls need the role `root`.",
  RoleNotGranted: "There is nothing to revoke. `user get` lists the user's roles.",
  PermissionNotGranted: "Give the key and the range end exactly as `role get` lists them.",
  AuthNotEnabled: "Call without a login, or run `auth enable`.",
  InvalidAuthMgmt:
    "A permission needs a key, and a range end above it. The user `root` and its role stay while authentication is on.",
  NotCapable:
    "A member runs etcd or an older release that lacks this call. Finish the upgrade or the migration.",
  BadLeaderTransferee: "Name a voting member from `member list`.",
  WrongDowngradeVersionFormat: "Write the version as in `3.6`.",
  InvalidDowngradeTargetVersion: "The target must be one minor version below the cluster version.",
  ClusterVersionUnavailable: "Retry when the new cluster has a leader and has set its version.",
  DowngradeInProcess: "Finish that downgrade, or run `downgrade cancel`.",
  Compacted: "Read the current state, and watch from its revision.",
  NoSpace:
    "The quota, the disk or the memory is full: `quorate why` says which. Delete keys and compact. By default, writes then resume without `alarm disarm`: [space](../operate/space.md).",
  LeaseNotFound: "The lease has expired or was revoked, and its keys are gone. Grant a new one.",
  LearnerNotReady: "Retry when the learner has caught up.",
  TooManyOps: "Split the transaction, or raise `--max-txn-ops`.",
  RequestTooLarge: "Split the request, or raise `--max-request-bytes`.",
  RequestTooManyRequests: "Back off and retry: [limits](limits.md). A JSON call times out instead.",
  UserEmpty: "Authentication is on, and the request has no token.",
  InvalidAuthToken: "Log in again.",
  AuthOldRevision: "Users or roles have changed. Log in again.",
  NoLeader: "Try another member. If it lasts, see [Recovery](../recover/recovery.md).",
  NotLeader: "Send the request to the leader.",
  Stopped: `Try another member. ${unknownOutcome}`,
  Timeout: unknownOutcome,
  TimeoutDueToLeaderFail: unknownOutcome,
  Canceled: unknownOutcome,
  DeadlineExceeded: unknownOutcome,
  Unhealthy: "The membership change would endanger the quorum. Retry when all members are connected.",
  Corrupt: "The data of members differ. `quorate why` names the member to repair.",
  NotSupportedForLearner: "Send the request to a voting member.",
};

const commandExits: Record<keyof typeof ExitCode, string> = {
  Success: "Success.",
  Error: "The request failed, `why` has found a problem, or any other error.",
  BadConnection: "No usable endpoint, or the login failed.",
  InvalidInput: "Invalid input, such as the standard input of `txn`.",
  BadFeature: "A flag has an unsupported value.",
  Interrupted: "Interrupted: for example, the server cancelled a watch, or a snapshot is incomplete.",
  Conflict: "`import` has left out keys that somebody changed while it ran.",
  ClosedOutput: "The reader of `export` or `import --dry-run` has closed the pipe before the end.",
  BadArguments: "Missing, surplus or invalid arguments.",
};

const memberExits: Record<keyof typeof ExitStatus, string> = {
  ok: "The member was removed from the cluster, or stopped by a signal as process 1 of a container.",
  failure:
    "The member cannot start or continue: invalid settings, a port in use, damaged data. The end of its log says why.",
  usage: "The command line cannot be parsed. Standard error has the usage text.",
  panic: "A bug, such as a failed assertion. The log has a line of level `panic` with the stack trace.",
};

function exitTable<Name extends string>(codes: Record<Name, number>, meanings: Record<Name, string>): string {
  const names = Object.keys(codes) as Name[];
  return table(
    ["Code", "Meaning"],
    names.map((name) => [String(codes[name]), meanings[name]]),
  );
}

const errorColumns = ["Message", "gRPC code", "HTTP status", "What to do"];

function errorRow([status, text]: readonly [keyof typeof GrpcCode, string], whatToDo: string): string[] {
  const number = GrpcCode[status];
  return [code(text), `${status} (${number})`, String(httpStatuses[number]), whatToDo];
}

const errors = (Object.keys(failures) as PlainErrorCode[]).map((name) =>
  errorRow(failures[name], advice[name]),
);

const refusals = [
  errorRow(
    ["Unavailable", "etcdserver: too many requests for the memory of this member: …"],
    "Back off and retry, or try another member. If it lasts, send less at a time or close watches: [limits](limits.md).",
  ),
  errorRow(
    ["Unavailable", noConnection.message],
    "Try another member. Go's clientv3 gets this text instead of the one above, and from a member that redirects it, and retries by itself.",
  ),
];

function reasonTable(rows: Readonly<Record<string, readonly string[]>>): string {
  return table(
    ["Code", "Text", "Advice"],
    Object.entries(rows).map(([name, texts]) => [name, ...texts].map((text) => text && code(text))),
  );
}

export const errorsPage = page(
  "Errors and exit codes",
  "## Errors of the API",
  `These are etcd's errors, with its texts and status codes. As in etcd, the Lock and Election services return them with the code Unknown.
The other errors of our own [limits](limits.md) and of a [standby](standby.md#clients) are on those pages.`,
  table(errorColumns, errors),
  "## Refusals for lack of memory",
  `The call had no effect, so a write is safe to repeat. \`quorate/client\` repeats it until its deadline. The exceptions are the Lock and Election
services: they may have granted a lease or queued the caller before the refusal.`,
  table(errorColumns, refusals),
  "## Why a start waits",
  `A [self-managed](../operate/members.md) process waits until it can be a member. With the state \`new\`, only an empty one
[beside backups](membership.md#an-empty-member-beside-backups) does. A waiting process refuses each call with the status Unavailable, and the call has no effect.
The code is the \`reason\` in its log, in the metric \`quorate_start_waiting\`, and in a \`google.rpc.ErrorInfo\` of the domain \`start.quorate\` in the
details of the status.`,
  reasonTable(reasons.wait),
  "## Why a start ignores a flag",
  reasonTable(reasons.warn),
  "## Why a start exits",
  "The code is the `reason` at the end of the log. Errors of flags, files and sockets have none.",
  reasonTable(reasons.exit),
  "## Exit codes of commands",
  "For `quorate`, `etcdctl` and `etcdutl`. If `lock` runs a program that fails, it exits with that program's code. If it loses its lock, it exits with 1.",
  exitTable(ExitCode, commandExits),
  "## Exit codes of a member",
  exitTable(ExitStatus, memberExits),
  "After SIGTERM or SIGINT, a member shuts down and then terminates by that signal, as etcd does. A shell reports 143 or 130.",
);
