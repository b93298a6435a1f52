/** Finds the command that a command line names. The rules are those of cobra, which etcdctl uses. */

import { type FlagSpec, helpFlag } from "../base/flags/flag-spec.js";
import { shownArguments } from "../base/text/shown-arguments.js";
import { editCount } from "../base/text/similar-name.js";
import type { CommandEntry, CommandSpec } from "./command.js";

export interface CommandPath {
  /** The names from the root to the command. `names[0]` is the program. */
  readonly names: readonly string[];
  readonly entry: CommandEntry | undefined;
  readonly spec: CommandSpec;
  /** True for a command that neither etcdctl nor etcdutl has, and for its subcommands. */
  readonly isQuorateOnly: boolean;
  /** Flags that the command inherits from its parents. */
  readonly inheritedFlags: readonly FlagSpec[];
  /** The arguments without the command names. */
  readonly rest: readonly string[];
  /** The next word if it is not the name of a subcommand. It may be an argument. */
  readonly nextWord: string | undefined;
}

/** Descends through the subcommands as long as the words match. A unique prefix of a name also matches. */
export async function findCommand(root: CommandSpec, argv: readonly string[]): Promise<CommandPath> {
  let path: CommandPath = {
    names: [root.use],
    entry: undefined,
    spec: root,
    isQuorateOnly: false,
    inheritedFlags: [],
    rest: argv,
    nextWord: undefined,
  };
  for (;;) {
    const { position, word, entry } = findEntry(path.spec, path.inheritedFlags, path.rest);
    if (entry === undefined) return { ...path, nextWord: word };
    const spec = await entry.load();
    path = {
      names: [...path.names, entry.name],
      entry,
      spec,
      isQuorateOnly: path.isQuorateOnly || entry.programs?.join() === "quorate",
      inheritedFlags: [...path.inheritedFlags, ...(path.spec.sharedFlags ?? [])],
      rest: [...path.rest.slice(0, position), ...path.rest.slice(position + 1)],
      nextWord: undefined,
    };
    if (entry.rawArguments === true) return path;
  }
}

/** Finds the next word of `argv`, and the subcommand that it names. Loads no command. */
export function findEntry(spec: CommandSpec, inheritedFlags: readonly FlagSpec[], argv: readonly string[]) {
  const position = firstWord(argv, [...inheritedFlags, ...ownFlags(spec)]);
  const word = position < 0 ? undefined : argv[position]!;
  return { position, word, entry: word === undefined ? undefined : matchEntry(spec.children ?? [], word) };
}

export function allFlags({ spec, inheritedFlags, names }: CommandPath): readonly FlagSpec[] {
  return [...(spec.flags ?? []), ...(spec.sharedFlags ?? []), ...inheritedFlags, helpFlag(names.at(-1)!)];
}

/** Returns `argv` for the process list. Nobody has declared the arguments of a misspelled command, so they count as secret. */
export async function shownCommand(root: CommandSpec, argv: readonly string[]): Promise<readonly string[]> {
  const path = await findCommand(root, argv);
  const { run, secretArgumentsFrom = Number.POSITIVE_INFINITY } = path.spec;
  const commandWords = path.names.length - 1;
  return shownArguments(argv, allFlags(path), commandWords + (run === undefined ? 0 : secretArgumentsFrom));
}

function ownFlags(spec: CommandSpec): FlagSpec[] {
  return [...(spec.flags ?? []), ...(spec.sharedFlags ?? []), helpFlag("")];
}

/** Returns the index of the first argument that is neither a flag nor the value of a flag, or −1. */
function firstWord(argv: readonly string[], flags: readonly FlagSpec[]): number {
  for (let at = 0; at < argv.length; at++) {
    const argument = argv[at]!;
    if (argument === "--") return -1;
    if (!argument.startsWith("-")) {
      if (argument !== "") return at;
      continue;
    }
    if (argument.includes("=")) continue;
    const known = argument.startsWith("--")
      ? flags.find((flag) => `--${flag.name}` === argument)
      : flags.find((flag) => `-${flag.short}` === argument);
    const standsAlone = known?.kind === "bool" || (!argument.startsWith("--") && argument.length !== 2);
    if (!standsAlone) at++;
  }
  return -1;
}

function matchEntry(entries: readonly CommandEntry[], word: string): CommandEntry | undefined {
  const exact = entries.find((entry) => entry.name === word);
  if (exact !== undefined) return exact;
  const byPrefix = entries.filter((entry) => entry.name.startsWith(word));
  const ofEtcd = byPrefix.filter((entry) => entry.isNotInEtcd !== true);
  return [byPrefix, ofEtcd].find((found) => found.length === 1)?.[0];
}

const suggestionDistanceMax = 2;

/** Returns cobra's error message for an unknown command. */
export function unknownCommandText(program: string, entries: readonly CommandEntry[], word: string): string {
  const typed = word.toLowerCase();
  const near = entries
    .map((entry) => entry.name)
    .filter((name) => editCount(typed, name) <= suggestionDistanceMax || name.startsWith(typed))
    .sort();
  const suggestions =
    near.length === 0 ? "" : `\n\nDid you mean this?\n${near.map((n) => `\t${n}\n`).join("")}`;
  return `unknown command ${JSON.stringify(word)} for ${JSON.stringify(program)}${suggestions}`;
}
