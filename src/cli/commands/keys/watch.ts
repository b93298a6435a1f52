/** `watch`: prints changes as they happen, and can run a program for each. */

import { latin1ToBytes } from "../../../base/bytes.js";
import { type ParsedArguments, parseArguments, UsageError } from "../../../base/flags/arguments.js";
import { type FlagSpec, intFlag, switchFlag } from "../../../base/flags/flag-spec.js";
import type { FlagValues } from "../../../base/flags/flag-values.js";
import { quoteBytes, quoteText } from "../../../base/go/format.js";
import { argumentBytes } from "../../../base/text/argument-bytes.js";
import { QuorateClientError, WatchCanceledError } from "../../../client/errors.js";
import type { WatchEvent, Watcher, WatchOptions } from "../../../client/index.js";
import type { CommandContext, CommandSpec } from "../../command.js";
import { badArguments, CliExit, CliFailure, clientErrorText, ExitCode } from "../../failure.js";
import type { CliHost } from "../../host.js";
import type { Printer } from "../../printers/printer.js";
import { LineReader } from "../../standard-input.js";
import { shown, splitWords } from "../../txn-lines.js";

const watchFlags: readonly FlagSpec[] = [
  { ...switchFlag("interactive", "read watch commands from standard input"), short: "i" },
  switchFlag("prefix", "watch all keys that start with the key"),
  intFlag("rev", "start at this revision; 0: only new events"),
  switchFlag("prev-kv", "print the previous key-value pair"),
  switchFlag("progress-notify", "print progress notifications from time to time"),
];

/** The key and the range end from the environment, or empty strings. */
interface EnvironmentKeys {
  readonly key: string;
  readonly rangeEnd: string;
}

interface WatchArguments {
  readonly keys: readonly Uint8Array[];
  /** The program to run for each event. Empty if there is none. */
  readonly command: readonly string[];
}

const badCount = "bad number of arguments";

/** Reads the arguments of `watch`. `bytesOf` converts a word to bytes. Errors: CliFailure. */
function readWatchArguments(
  { positional, beforeDashes }: ParsedArguments,
  environment: EnvironmentKeys,
  bytesOf: (word: string) => Uint8Array,
): WatchArguments {
  const own = positional.slice(0, beforeDashes);
  const command = beforeDashes === undefined ? [] : positional.slice(beforeDashes);
  if (beforeDashes !== undefined && command.length === 0) {
    throw badArguments(`${badCount} (found separator --, but no commands)`);
  }
  if (environment.key === "") {
    if (own.length === 0 && command.length === 0) throw badArguments(badCount);
    return { keys: own.map(bytesOf), command };
  }
  if (own.length > 0) throw badArguments(`${badCount} (found conflicting environment key)`);
  const keys = [environment.key, environment.rangeEnd].filter((key) => key !== "");
  return { keys: keys.map(argumentBytes), command };
}

/** Returns the key and the options of a watch, or etcdctl's message for an invalid combination. */
function watchOptions(
  { keys }: WatchArguments,
  flags: FlagValues,
): { readonly key: Uint8Array; readonly options: WatchOptions } | string {
  const [key, rangeEnd] = keys;
  if (key === undefined) return badCount;
  const prefix = flags.bool("prefix");
  const hasEnd = keys.length === 2;
  if (hasEnd && prefix) return "`range_end` and `--prefix` are mutually exclusive";
  const options: WatchOptions = {
    rangeEnd: hasEnd ? rangeEnd : undefined,
    prefix,
    startRevision: flags.int("rev"),
    prevKv: flags.bool("prev-kv"),
    progressNotify: flags.bool("progress-notify"),
  };
  return { key, options };
}

export const watchCommand: CommandSpec = {
  use: "watch [options] [key or prefix] [range_end] [--] [exec-command arg1 arg2 ...]",
  secretArgumentsFrom: 1,
  description: `Prints changes of a key or of the keys in [key, range_end). With --prefix, prints changes of all keys that
start with the key.

A program after '--' runs for each event. Its environment contains ETCD_WATCH_REVISION, ETCD_WATCH_EVENT_TYPE,
ETCD_WATCH_KEY and ETCD_WATCH_VALUE, the last three quoted. The key and range_end may also be set in
ETCDCTL_WATCH_KEY and ETCDCTL_WATCH_RANGE_END.

With -i, each line of standard input starts a watch, and "progress" requests a progress notification:

$ watch -i
watch foo
watch [options] key range_end -- exec-command
progress`,
  flags: watchFlags,
  hasNoDeadline: true,
  async run(context) {
    const environment = readEnvironment(context.host);
    if (context.flags.bool("interactive")) {
      return watchInteractively(context, environment);
    }
    const wanted = readWatchArguments(context, environment, argumentBytes);
    const choice = watchOptions(wanted, context.flags);
    if (typeof choice === "string") throw badArguments(choice);
    const session = await context.session();
    const watcher = session.client().watch(choice.key, choice.options);
    await follow(context, session.printer, watcher, wanted.command);
    throw new CliFailure(ExitCode.Interrupted, "watch is canceled by the server");
  },
};

function readEnvironment({ environment }: CliHost): EnvironmentKeys {
  const key = environment.ETCDCTL_WATCH_KEY ?? "";
  const rangeEnd = environment.ETCDCTL_WATCH_RANGE_END ?? "";
  if (key === "" && rangeEnd !== "") {
    const text = `ETCDCTL_WATCH_KEY is empty but got ETCDCTL_WATCH_RANGE_END=${quoteText(rangeEnd)}`;
    throw badArguments(text);
  }
  return { key, rangeEnd };
}

/** Prints events until the watch ends, then the reason. Errors: CliFailure, CliExit. */
async function follow(
  { host }: Pick<CommandContext, "host">,
  printer: Printer,
  watcher: Watcher,
  command: readonly string[],
): Promise<void> {
  const none = { compactRevision: 0n, canceled: false, cancelReason: "" };
  try {
    for await (const { header, events } of watcher) {
      if (events.length === 0) host.out(`progress notify: ${header.revision}\n`);
      printer.print({ kind: "watch", answer: { ...none, header, events } });
      await host.drained();
      if (command.length === 0) continue;
      for (const event of events) await runFor(host, command, event, header.revision);
    }
  } catch (error) {
    if (!(error instanceof QuorateClientError)) throw error;
    const byServer = error instanceof WatchCanceledError ? error : undefined;
    const { compactRevision, header, cancelReason = error.message } = byServer ?? {};
    host.error(`watch was canceled (${byServer?.cancelReason || clientErrorText(error)})\n`);
    const end = { header, events: [], compactRevision: compactRevision ?? 0n, canceled: true, cancelReason };
    printer.print({ kind: "watch", answer: end });
  }
}

async function runFor(
  host: CliHost,
  command: readonly string[],
  { type, kv }: WatchEvent,
  revision: bigint,
): Promise<void> {
  const { problem } = await host.execute(command, {
    ETCD_WATCH_REVISION: String(revision),
    ETCD_WATCH_EVENT_TYPE: quoteText(type.toUpperCase()),
    ETCD_WATCH_KEY: quoteBytes(kv.key),
    ETCD_WATCH_VALUE: quoteBytes(kv.value),
  });
  if (problem === "") return;
  host.error(`command [${command.map(quoteText).join(" ")}] error (${problem})\n`);
  throw new CliExit(ExitCode.Error);
}

/** Reads until the end of the input, which is an error as in etcdctl. Errors: CliFailure, CliExit. */
async function watchInteractively(context: CommandContext, environment: EnvironmentKeys): Promise<never> {
  const watchers: Watcher[] = [];
  try {
    return await readLines(context, environment, watchers);
  } finally {
    for (const watcher of watchers) watcher.close();
  }
}

async function readLines(
  context: CommandContext,
  environment: EnvironmentKeys,
  watchers: Watcher[],
): Promise<never> {
  const session = await context.session();
  const client = session.client();
  const lines = new LineReader(context.host.stdin.text());
  // If one watch fails, the command ends.
  const { promise: failure, reject: fail } = Promise.withResolvers<never>();
  failure.catch(() => {});
  for (;;) {
    const line = await Promise.race([lines.next(), failure]);
    if (line === undefined) {
      throw new CliFailure(ExitCode.InvalidInput, "error reading watch request line: EOF");
    }
    const words = splitWords(line);
    if (words[0] === "progress") client.watches.requestProgress();
    else if (words[0] === undefined) {
      context.host.error(`Invalid command: ${shown(line)} (watch and progress supported)\n`);
    } else if (words[0] !== "watch") {
      context.host.error(`Invalid command ${shown(line)} (only support watch)\n`);
    } else if (words.length < 2 && environment.key === "") {
      context.host.error(`Invalid command ${shown(line)} (command type or key is not provided)\n`);
    } else {
      const parsed = parseLine(words.slice(1));
      const wanted = readWatchArguments(parsed, environment, latin1ToBytes);
      const choice = watchOptions(wanted, parsed.flags);
      if (typeof choice === "string") {
        context.host.error(`Invalid command ${shown(line)} (${choice})\n`);
        continue;
      }
      const watcher = client.watch(choice.key, choice.options);
      watchers.push(watcher);
      follow(context, session.printer, watcher, wanted.command.map(shown)).catch(fail);
    }
  }
}

function parseLine(words: readonly string[]): ParsedArguments {
  try {
    return parseArguments(watchFlags, words);
  } catch (error) {
    throw error instanceof UsageError ? badArguments(error.message) : error;
  }
}
