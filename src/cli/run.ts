/** Runs one command line and returns its exit code. */

import { checkRequired, type ParsedArguments, parseArguments, UsageError } from "../base/flags/arguments.js";
import { helpFlagName } from "../base/flags/flag-spec.js";
import { FlagValues } from "../base/flags/flag-values.js";
import { escapeControls } from "../base/text/printed-text.js";
import type { CommandContext } from "./command.js";
import { rootCommand } from "./commands/index.js";
import { CliExit, ExitCode, exitCodeOf, failureText } from "./failure.js";
import { allFlags, type CommandPath, findCommand, unknownCommandText } from "./find-command.js";
import type { CliHost } from "./host.js";
import type { Session } from "./session.js";
import type { Chunk } from "./standard-output.js";

export async function runCli(argv: readonly string[], host: CliHost): Promise<ExitCode> {
  if (argv[0]?.startsWith("__complete")) {
    await (await import("./completion/answer.js")).answerShell(argv, host);
    return ExitCode.Success;
  }
  const path = await findCommand(rootCommand(host.program), argv);
  if (path.entry === undefined && path.nextWord !== undefined) {
    const text = unknownCommandText(host.program, path.spec.children ?? [], path.nextWord);
    host.error(`Error: ${text}\nRun '${host.program} --help' for usage.\n`);
    host.error(await hintAt(path, argv, host));
    return ExitCode.Error;
  }
  let parsed: ParsedArguments;
  try {
    parsed =
      path.entry?.rawArguments === true ? rawArguments(path) : parseArguments(allFlags(path), path.rest);
    if (path.entry?.rawArguments !== true && !parsed.flags.bool(helpFlagName)) checkRequired(parsed.flags);
  } catch (error) {
    if (!(error instanceof UsageError)) throw error;
    const { usageText } = await import("./help.js");
    host.error(`Error: ${error.message}\n${usageText(path)}\n`);
    return ExitCode.Error;
  }
  const wantsHelp = path.entry?.rawArguments !== true && parsed.flags.bool(helpFlagName);
  if (path.entry === undefined && host.program === "quorate" && parsed.flags.bool("version"))
    return runCli(["version"], host);
  if (wantsHelp || path.spec.run === undefined) {
    const { helpText } = await import("./help.js");
    host.out(helpText(path));
    if (wantsHelp || path.nextWord === undefined) return ExitCode.Success;
    // etcdctl exits with 0 here, so a script takes a mistyped "snapshot save" for a backup.
    host.error((await hintAt(path, argv, host)) || unknownWord(path, path.nextWord));
    return ExitCode.Error;
  }
  const escapes = path.isQuorateOnly && path.spec.drawsScreen !== true;
  return runCommand(path, parsed, escapes ? withEscapedOutput(host) : host);
}

/** Text that a command prints cannot control the terminal. etcdctl's commands are exempt: scripts expect their raw bytes. */
function withEscapedOutput(host: CliHost): CliHost {
  const escaped = (text: string): string => escapeControls(text, "\n\t");
  const escapedChunk = (chunk: Chunk): Chunk => (typeof chunk === "string" ? escaped(chunk) : chunk);
  const output: Pick<CliHost, "out" | "outChunks" | "error"> = {
    out: (text) => host.out(escapedChunk(text)),
    outChunks: (chunks) => host.outChunks(Iterator.from(chunks).map(escapedChunk)),
    error: (text) => host.error(escaped(text)),
  };
  // A copy would call the getters of the host, and so open standard input.
  return Object.setPrototypeOf(output, host);
}

/** etcd has spread its commands over two programs, and moved some of them. Names the other program if it has the command. */
async function hintAt(found: CommandPath, argv: readonly string[], host: CliHost): Promise<string> {
  if (found.nextWord === undefined) return "";
  for (const program of ["etcdctl", "etcdutl"] as const) {
    const { names } = await findCommand(rootCommand(program), argv);
    // A short name may be ambiguous here, and unique there.
    if (program !== host.program && names[found.names.length] === found.nextWord) {
      return `${host.program} does not have this command. Run '${names.join(" ")}'.\n`;
    }
  }
  return "";
}

/** The message that names an unknown subcommand. As in etcdctl, a command that only has subcommands prints its help for any word. */
function unknownWord({ names, spec }: CommandPath, word: string): string {
  return `${unknownCommandText(names.join(" "), spec.children ?? [], word)}\n`;
}

async function runCommand(path: CommandPath, parsed: ParsedArguments, host: CliHost): Promise<ExitCode> {
  let opened: Session | undefined;
  const over = new AbortController();
  const context: CommandContext = {
    host,
    ...parsed,
    async session() {
      if (opened === undefined) {
        const { openSession, reportSilence } = await import("./session.js");
        opened = await openSession(parsed.flags, host, path.spec.messageBytes);
        if (path.spec.reportsLogIn !== true) await opened.logIn();
        if (path.spec.hasNoDeadline === true) void reportSilence(opened, host, over.signal);
      }
      return opened;
    },
  };
  try {
    await path.spec.run!(context);
    return ExitCode.Success;
  } catch (error) {
    return reportFailure(error, host);
  } finally {
    over.abort();
    await opened?.close();
  }
}

function reportFailure(error: unknown, host: CliHost): ExitCode {
  if (error instanceof CliExit) return error.exitCode;
  const exitCode = exitCodeOf(error);
  if (exitCode === undefined) throw error;
  host.error(`Error: ${failureText(error)}\n`);
  return exitCode;
}

function rawArguments(path: CommandPath): ParsedArguments {
  return { flags: new FlagValues([]), positional: path.rest, beforeDashes: undefined };
}
