/** Exit codes, the errors that end a command, and the texts of failed calls as etcdctl prints them. */
import { ChangeError } from "../client/changes/change-error.js";
import { GrpcCode, grpcCodeName, QuorateClientError, TlsError } from "../client/errors.js";

/** Exit codes of etcd's tools. */
export const ExitCode = {
  Success: 0,
  Error: 1,
  BadConnection: 2,
  /** Invalid standard input of txn. */
  InvalidInput: 3,
  /** A known flag with an invalid value. */
  BadFeature: 4,
  Interrupted: 5,
  /** An import has left out keys that somebody changed. etcd has no such code, and uses 6 for I/O errors. */
  Conflict: 7,
  BadArguments: 128,
  /** What a shell reports for a program that SIGPIPE has ended. */
  ClosedOutput: 141,
} as const;
/** One of these codes, or the exit code of a program that was run. */
export type ExitCode = number;

/** Ends the command with "Error: <message>" on stderr and this exit code. */
export class CliFailure extends Error {
  override readonly name = "CliFailure";
  constructor(
    readonly exitCode: ExitCode,
    message: string,
    options?: ErrorOptions,
  ) {
    super(message, options);
  }
}

/** Ends the command with this exit code and no further output. */
export class CliExit extends Error {
  override readonly name = "CliExit";
  constructor(readonly exitCode: ExitCode) {
    super(`exit ${exitCode}`);
  }
}

const changeExitCodes: Readonly<Record<ChangeError["code"], ExitCode>> = {
  compacted: ExitCode.Error,
  interrupted: ExitCode.Interrupted,
  "no-revision": ExitCode.Error,
  "old-etcd": ExitCode.Error,
  restored: ExitCode.Error,
  "store-full": ExitCode.Error,
  "too-large": ExitCode.InvalidInput,
};

/** The exit code of an expected failure; undefined for any other error, which is a bug. */
export function exitCodeOf(error: unknown): ExitCode | undefined {
  if (error instanceof CliFailure) return error.exitCode;
  if (error instanceof ChangeError) return changeExitCodes[error.code];
  return error instanceof QuorateClientError ? ExitCode.Error : undefined;
}

/** A failure with the usual exit code, 1. */
export function cliError(message: string): CliFailure {
  return new CliFailure(ExitCode.Error, message);
}

export function badArguments(message: string): CliFailure {
  return new CliFailure(ExitCode.BadArguments, message);
}

/** Returns the argument of a command that takes one. Errors: CliFailure with `message`. */
export function onlyArgument(positional: readonly string[], message: string): string {
  const [argument] = positional;
  if (argument === undefined || positional.length !== 1) throw badArguments(message);
  return argument;
}

/** Returns the arguments of a command that takes two. Errors: CliFailure with `message`. */
export function twoArguments(positional: readonly string[], message: string): readonly [string, string] {
  if (positional.length !== 2) throw badArguments(message);
  return [positional[0]!, positional[1]!];
}

/** Returns the result of `read`. If that throws, the command ends with the failure that `failureOf` makes of the message. */
export function orFail<Value>(read: () => Value, failureOf: (reason: string) => CliFailure): Value {
  try {
    return read();
  } catch (error) {
    throw failureOf((error as Error).message);
  }
}

const deadlineText = "context deadline exceeded";

/**
 * Returns messages of etcd and about TLS unchanged, Go's text for an expired deadline, with the reason if there was no
 * connection, and gRPC's Go format for other errors.
 */
export function clientErrorText(error: QuorateClientError): string {
  if (error.message.startsWith("etcdserver: ") || error.message.startsWith("etcdclient: "))
    return error.message;
  if (error instanceof TlsError) return error.message;
  if (error.code === GrpcCode.DeadlineExceeded) {
    return error.message.startsWith(deadlineText) ? error.message : deadlineText;
  }
  return `rpc error: code = ${grpcCodeName(error.code)} desc = ${error.message}`;
}

/** Returns the message of any error, for commands that continue after a failure. */
export function failureText(error: unknown): string {
  if (error instanceof QuorateClientError) return clientErrorText(error);
  return error instanceof Error ? error.message : String(error);
}
