/** docs/reference/errors.md, from the tables of errors and exit codes. The compiler asks for the meaning of each new exit code. */
import { failures, type PlainErrorCode } from "../../src/base/etcd/errors.js";
import { GrpcCode } from "../../src/base/grpc-code.js";
import { ExitCode } from "../../src/cli/failure.js";
import { httpStatuses } from "../../src/net/api/json/json-call.js";
import { ExitStatus } from "../../src/server/process/process-life.js";
import { code, page, table } from "./markdown.js";

const unknownOutcome = "A write may or may not have been applied. Read before you repeat it.";

/** For the errors whose text does not say what to do. */
const advice: Partial<Record<PlainErrorCode, string>> = {
  Compacted: "Read the current state, and watch from its revision.",
  NoSpace: "Compact or delete keys, then disarm the alarm: [space](../operate/space.md).",
  LeaseNotFound: "The lease has expired or was revoked, and its keys are gone. Grant a new one.",
  LearnerNotReady: "Retry when the learner has caught up.",
  TooManyOps: "Split the transaction, or raise `--max-txn-ops`.",
  RequestTooLarge: "Split the request, or raise `--max-request-bytes`.",
  RequestTooManyRequests: "Back off and retry: [limits](limits.md).",
  UserEmpty: "Authentication is on, and the request has no token.",
  InvalidAuthToken: "Log in again.",
  AuthOldRevision: "Users or roles have changed. Log in again.",
  NoLeader: "Try another member. If it lasts, see [lost quorum](../recover/lost-quorum.md).",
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
  Error: "The request failed, or any other error.",
  BadConnection: "No usable endpoint, or the login failed.",
  InvalidInput: "Invalid input, such as the standard input of `txn`.",
  BadFeature: "A flag has an unsupported value.",
  Interrupted: "Interrupted: for example, the server cancelled a watch, or a snapshot is incomplete.",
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

const errors = (Object.keys(failures) as PlainErrorCode[]).map((name) => {
  const [status, text] = failures[name];
  const number = GrpcCode[status];
  return [code(text), `${status} (${number})`, String(httpStatuses[number]), advice[name] ?? ""];
});

export const errorsPage = page(
  "Errors and exit codes",
  "## Errors of the API",
  `These are etcd's errors, with its texts and status codes. As in etcd, the Lock and Election services return them with the code Unknown.
The errors of our own [limits](limits.md) and of a [standby](../recover/standby-clients.md) are on those pages.`,
  table(["Message", "gRPC code", "HTTP status", "What to do"], errors),
  "## Exit codes of commands",
  "For `quorate`, `etcdctl` and `etcdutl`. If `lock` runs a program that fails, it exits with that program's code.",
  exitTable(ExitCode, commandExits),
  "## Exit codes of a member",
  exitTable(ExitStatus, memberExits),
  "After SIGTERM or SIGINT, a member shuts down and then terminates by that signal, as etcd does. A shell reports 143 or 130.",
);
