/** The definition of a command and its context. */

import { onAbort } from "../base/async/on-abort.js";
import type { FlagSpec } from "../base/flags/flag-spec.js";
import type { FlagValues } from "../base/flags/flag-values.js";
import { CliFailure, ExitCode } from "./failure.js";
import type { CliHost, ProgramName } from "./host.js";
import type { MessageBytes, Session } from "./session.js";

export interface CommandContext {
  readonly host: CliHost;
  readonly flags: FlagValues;
  readonly positional: readonly string[];
  /** Number of positional arguments before `--`. Undefined if there is no `--`. */
  readonly beforeDashes: number | undefined;
  /** Opens the session that the global flags describe. Later calls return the same session. */
  session(): Promise<Session>;
}

/** The definition of a command without its name. Loaded when the command runs or its help is printed. */
export interface CommandSpec {
  /** The usage line without the names of the parent commands: "get [options] <key> [range_end]". */
  readonly use: string;
  /** Description in the help text. Default: the entry's `summary`. */
  readonly description?: string;
  readonly examples?: string;
  readonly flags?: readonly FlagSpec[];
  /** Flags of this command and its subcommands. */
  readonly sharedFlags?: readonly FlagSpec[];
  readonly children?: readonly CommandEntry[];
  /** The words that the first argument can be, for the completion of a shell. Default: any. */
  readonly firstArguments?: readonly string[];
  /** The process list hides the positional arguments from this index on: passwords, values, another program's command line. Default: none. */
  readonly secretArgumentsFrom?: number;
  /** True: the command reports a failed login itself. Default: `session()` logs in, and the exit code is 2. */
  readonly reportsLogIn?: boolean;
  /** True: the command waits without a limit. After a while, it says why it reaches no member. */
  readonly hasNoDeadline?: boolean;
  /** True: the command writes escape sequences itself, so it must escape users' text itself too. */
  readonly drawsScreen?: boolean;
  /** The command's defaults for --max-request-bytes and --max-recv-bytes. */
  readonly messageBytes?: MessageBytes;
  /** Undefined for a command that only has subcommands. Errors: CliFailure, CliExit, QuorateClientError. */
  run?(context: CommandContext): Promise<void>;
}

/** A command in the list of its parent. */
export interface CommandEntry {
  readonly name: string;
  readonly summary: string;
  readonly group?: string;
  /** The programs that have this command. Default: all three. */
  readonly programs?: readonly ProgramName[];
  /** Set where a short name would otherwise lose the meaning that it has in etcd: `member re` is `member remove`. */
  readonly isNotInEtcd?: boolean;
  /** True: pass all arguments to `run` as positional, without parsing them. */
  readonly rawArguments?: boolean;
  load(): Promise<CommandSpec>;
}

/** A command that stands beside its parent. Its name is the first word of `use`. */
export interface Subcommand extends CommandSpec, Pick<CommandEntry, "summary" | "isNotInEtcd"> {}

export function subcommands(...specs: readonly Subcommand[]): readonly CommandEntry[] {
  return specs.map((spec) => ({ ...spec, name: spec.use.split(" ", 1)[0]!, load: async () => spec }));
}

export function untilAborted(...signals: readonly AbortSignal[]): Promise<void> {
  return new Promise((resolve) => {
    for (const signal of signals) onAbort(signal, resolve);
  });
}

/** Reads the --consistency flag. Errors: CliFailure. */
export function isSerializable(text: string): boolean {
  if (text === "s") return true;
  if (text === "l") return false;
  throw new CliFailure(ExitCode.BadFeature, `unknown consistency flag ${JSON.stringify(text)}`);
}
