/** Command lines without their secrets: for logs, the title of the process, and /debug/vars, which anybody can read. */
import { writeFileSync } from "node:fs";
import { type FlagSpec, standsAlone } from "../flags/flag-spec.js";

export const hidden = "(not shown)";

/** The start of an age private key. */
export const privateKeyPrefix = /AGE-SECRET-KEY-/i;

/** Other tools take credentials in a URL, or a private key in place of its file. Neither works here, but flags are logged before their use. */
export function withoutCredentials(text: string): string {
  const keyAt = text.search(privateKeyPrefix);
  if (keyAt >= 0) return text.slice(0, keyAt) + hidden;
  const at = text.search(/\bs3:\/\//i);
  if (at >= 0 && /[@?]/.test(text.slice(at))) return `${text.slice(0, at)}s3://${hidden}`;
  const [from, to] = [text.search(/(?<=\w:\/\/)/), text.lastIndexOf("@")];
  if (from >= 0 && to >= from) return text.slice(0, from) + hidden + text.slice(to);
  // An endpoint needs no scheme.
  return /^[^\s:]+:\S*$/.test(text.slice(0, to + 1)) ? hidden + text.slice(to) : text;
}

/**
 * Hides the values of secret flags, and the positional arguments from the index `secretFrom` on. All that follows an unknown flag is hidden
 * too, because it may be a misspelled secret one.
 */
export function shownArguments(
  args: readonly string[],
  flags: readonly FlagSpec[],
  secretFrom = Number.POSITIVE_INFINITY,
): readonly string[] {
  const shown: string[] = [];
  const show = (value: string, isSecret: boolean): string => (isSecret ? hidden : withoutCredentials(value));
  let positionals = 0;
  let hasFlags = true;
  for (let at = 0; at < args.length; at++) {
    const argument = args[at]!;
    if (hasFlags && argument === "--") {
      hasFlags = false;
      shown.push(argument);
    } else if (hasFlags && /^-./s.test(argument)) {
      const { head, declared } = findFlag(argument, flags);
      if (declared.length === 0) return [...shown, head, hidden];
      // `audit` has a --user of its own, which people mistake for the global one.
      const isSecret = declared.some((flag) => flag.isSecret === true);
      const hasValue = head !== argument || head.endsWith("=");
      shown.push(hasValue ? head + show(argument.slice(head.length), isSecret) : head);
      if (!hasValue && !standsAlone(declared[0]!) && ++at < args.length)
        shown.push(show(args[at]!, isSecret));
    } else shown.push(show(argument, positionals++ >= secretFrom));
  }
  return shown;
}

/** Reads `--name`, `--name=value`, the same with one dash, and `-nvalue`. `head` is the part before the value. */
function findFlag(argument: string, flags: readonly FlagSpec[]) {
  const [head, name] = /^--?([^=]*)=?/.exec(argument)!;
  const named = flags.filter((flag) => flag.name === name);
  const short = flags.filter((flag) => flag.short === argument[1]);
  if (named.length > 0 || short.length === 0) return { head, declared: named };
  return { head: argument.slice(0, 2), declared: short };
}

let commandLine: readonly string[] | undefined;

/** What `nameProcess` got. A program that embeds a member has no arguments here, because only it knows which of them are secret. */
export function shownCommandLine(): readonly string[] {
  return commandLine ?? [process.argv0];
}

/**
 * Gives the process the name of its program. Without it, it would be one of many called `node`. Scripts then find the process as
 * they find etcd: `pgrep -f '^etcd'`, `pidof etcd`, `ps -C etcd`. `shown` is the result of `shownArguments`. The title replaces
 * /proc/self/cmdline, and leaves the environment as it is.
 */
export function nameProcess(program: string, shown: readonly string[]): void {
  commandLine = [program, ...shown];
  process.title = commandLine.join(" ");
  try {
    // Linux has a short name too, which is now the beginning of the title.
    if (process.platform === "linux") writeFileSync("/proc/self/comm", program);
  } catch {
    // The process works under any name.
  }
}
