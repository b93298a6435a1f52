/**
 * Answers a shell that wants to complete a command line. The protocol is cobra's, so that the scripts of etcd's tools work too:
 *
 *     $ etcdctl __complete member ""
 *     add	Adds a member
 *     list	Lists the members
 *     :4
 *
 * The last argument is the word before the cursor. The last line says what else the shell should offer.
 */

import type { FlagSpec } from "../../base/flags/flag-spec.js";
import type { CommandEntry } from "../command.js";
import { rootCommand } from "../commands/index.js";
import { allFlags, findCommand } from "../find-command.js";
import type { CliHost } from "../host.js";

/** What a shell does if no word fits, in cobra's numbers. */
const Otherwise = { offerFiles: 0, offerNothing: 4 } as const;

interface Word {
  readonly text: string;
  readonly summary?: string;
}

interface Answer {
  readonly words: readonly Word[];
  readonly otherwise: (typeof Otherwise)[keyof typeof Otherwise];
}

/** `argv[0]` is `__complete`, or `__completeNoDesc` for words without their summaries. */
export async function answerShell(argv: readonly string[], host: CliHost): Promise<void> {
  const [command, ...line] = argv;
  const { words, otherwise } = await complete(line.slice(0, -1), line.at(-1) ?? "", host);
  const withSummary = command === "__complete";
  for (const { text, summary } of words) {
    host.out(withSummary && summary !== undefined ? `${text}\t${summary}\n` : `${text}\n`);
  }
  host.out(`:${otherwise}\n`);
}

async function complete(before: readonly string[], typed: string, host: CliHost): Promise<Answer> {
  const isHelp = before[0] === "help";
  const path = await findCommand(rootCommand(host.program), isHelp ? before.slice(1) : before);
  const flags = allFlags(path);
  const equals = typed.startsWith("-") ? typed.indexOf("=") : -1;
  const openFlag =
    equals < 0 ? flagWithoutValue(flags, before.at(-1)) : findFlag(flags, typed.slice(0, equals));
  if (openFlag !== undefined) return valuesOf(openFlag, typed.slice(equals + 1));
  if (typed.startsWith("-") && !path.rest.includes("--")) {
    return { words: isHelp ? [] : flagWords(flags, typed), otherwise: Otherwise.offerNothing };
  }
  if (path.nextWord !== undefined) return { words: [], otherwise: Otherwise.offerFiles };
  const words = path.spec.children?.map(wordOf) ?? path.spec.firstArguments?.map((text) => ({ text }));
  const otherwise = words === undefined ? Otherwise.offerFiles : Otherwise.offerNothing;
  return { words: startingWith(typed, words ?? []), otherwise };
}

function wordOf({ name, summary }: CommandEntry): Word {
  return { text: name, summary };
}

/** Returns the flag that an argument names: `--limit` or `-w`. */
function findFlag(flags: readonly FlagSpec[], argument: string): FlagSpec | undefined {
  return flags.find(({ name, short }) => argument === `--${name}` || argument === `-${short}`);
}

/** Returns the flag whose value must follow the last argument. */
function flagWithoutValue(flags: readonly FlagSpec[], argument: string | undefined): FlagSpec | undefined {
  const flag = argument === undefined ? undefined : findFlag(flags, argument);
  return flag?.kind === "bool" ? undefined : flag;
}

function valuesOf({ choices, kind }: FlagSpec, typed: string): Answer {
  const all = choices ?? (kind === "bool" ? ["true", "false"] : undefined);
  const otherwise = all === undefined ? Otherwise.offerFiles : Otherwise.offerNothing;
  return { words: startingWith(typed, all?.map((text) => ({ text })) ?? []), otherwise };
}

function flagWords(flags: readonly FlagSpec[], typed: string): readonly Word[] {
  const words = flags.flatMap(({ name, short, help: summary }) => [
    { text: `--${name}`, summary },
    ...(short === undefined ? [] : [{ text: `-${short}`, summary }]),
  ]);
  return startingWith(typed, words);
}

function startingWith(typed: string, words: readonly Word[]): readonly Word[] {
  return words.filter(({ text }) => text.startsWith(typed)).sort((a, b) => (a.text < b.text ? -1 : 1));
}
