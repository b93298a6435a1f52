/** Usage and help texts in cobra's layout. */

import { helpFlag } from "../base/flags/flag-spec.js";
import { flagUsages } from "../base/flags/usages.js";
import type { CommandEntry } from "./command.js";
import type { CommandPath } from "./find-command.js";
import { globalFlags } from "./global-flags.js";

const nameWidthMin = 11;

/** The commands that a team uses, by task. With their summaries, they fit a terminal of 80 columns and 24 lines. */
const everyday: Readonly<Record<string, readonly string[]>> = {
  "Start a cluster": ["dev", "setup"],
  "Read and write keys": ["get", "put", "del", "watch"],
  "Find out what is wrong": ["why", "top", "clients"],
  "Undo a mistake": ["history", "undo", "backup"],
};

/** Returns the usage text with subcommands and flags. It is also printed after an error in the flags. */
export function usageText(path: CommandPath): string {
  const { spec } = path;
  const above = path.names.slice(0, -1).join(" ");
  const children = spec.children ?? [];
  let text = "Usage:";
  if (spec.run !== undefined) {
    const withFlags = spec.use.includes("[flags]") ? spec.use : `${spec.use} [flags]`;
    text += `\n  ${above} ${withFlags}`;
  }
  if (children.length > 0) text += `\n  ${path.names.join(" ")} [command]`;
  if (spec.examples !== undefined) text += `\n\nExamples:\n${spec.examples}`;
  if (children.length > 0) text += childrenText(children, path.entry === undefined);
  if (path.entry !== undefined) {
    const local = [...(spec.flags ?? []), ...(spec.sharedFlags ?? []), helpFlag(path.names.at(-1)!)];
    text += `\n\nFlags:\n${flagUsages(local).trimEnd()}`;
    const inherited = path.inheritedFlags.filter((flag) => !globalFlags.includes(flag));
    if (inherited.length > 0) text += `\n\nGlobal Flags:\n${flagUsages(inherited).trimEnd()}`;
  }
  if (children.length > 0) {
    text += `\n\nUse "${path.names.join(" ")} [command] --help" for more information about a command.`;
  }
  return `${text}\n`;
}

/** `listsAll`: false for the first screen of `quorate`. The programs with etcd's names always list all their commands. */
export function helpText(path: CommandPath, { listsAll = false } = {}): string {
  if (path.names.join() === "quorate" && !listsAll) return firstScreen(path.spec.children ?? []);
  const about = (path.spec.description ?? path.entry?.summary ?? "").trimEnd();
  const options = `Use "${path.names[0]} options" for a list of global command-line options (applies to all commands).`;
  return `${about}\n\n${usageText(path)}${options}\n`;
}

function firstScreen(commands: readonly CommandEntry[]): string {
  const tasks = Object.entries(everyday).map(([task, names]) => {
    const entries = names.flatMap((name) => commands.filter((entry) => entry.name === name));
    return [task, ...entries.map(({ name, summary }) => `  ${name.padEnd(8)} ${summary}`)].join("\n");
  });
  const more = `"quorate help COMMAND" explains a command. "quorate help --all" lists all ${commands.length}.`;
  return `${["Usage: quorate COMMAND [flags]", ...tasks, more].join("\n\n")}\n`;
}

function childrenText(children: readonly CommandEntry[], grouped: boolean): string {
  const width = Math.max(nameWidthMin, ...children.map((child) => child.name.length));
  const sorted = [...children].sort((a, b) => (a.name < b.name ? -1 : 1));
  const lines = (entries: readonly CommandEntry[]): string =>
    entries.map((entry) => `\n  ${entry.name.padEnd(width)} ${entry.summary}`).join("");
  if (!grouped) return `\n\nAvailable Commands:${lines(sorted)}`;
  // In the order of the root command.
  return [...new Set(children.map(({ group }) => group))]
    .map((group) => `\n\n${group}${lines(sorted.filter((entry) => entry.group === group))}`)
    .join("");
}
