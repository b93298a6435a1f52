/**
 * The one reader of files with variables, such as members.env. It reads them as systemd's `EnvironmentFile=` does (systemd.exec(5)), and
 * also says which lines do not mean there what they mean in a shell. systemd drops such a line or takes it literally, without a word.
 */

interface EnvFile {
  /** The variables that a service gets from the file. */
  readonly variables: ReadonlyMap<string, string>;
  /** The file's faults, such as "line 3 …". They quote no value. */
  readonly faults: readonly string[];
  /** The faults that count if a shell sources the file too. */
  readonly shellFaults: readonly string[];
}

const singleQuoted = "'[^']*'";
const doubleQuoted = String.raw`"(?:[^"\\]|\\.)*"`;
const unquoted = String.raw`(?:[^\n\\]|\\.)*`;
/** Matches wherever a line begins. A quoted value and a backslash continue it. */
const statement = new RegExp(
  String.raw`[ \t]*(?:[#;][^\n]*|(?<name>[^=\n]*)=[ \t]*(?<quoted>${singleQuoted}|${doubleQuoted})?(?<rest>${unquoted})|(?<other>[^\n]*))\\?(?:\n|$)`,
  "gsy",
);
const sameInShell = /^\s*(?:#|$|\w+=(?:'[^']*'|"[^"$`\\]*"|[\w./:@%+=,-]*)\s*$)/;

export function readEnvFile(text: string): EnvFile {
  const variables = new Map<string, string>();
  const [faults, shellFaults]: [string[], string[]] = [[], []];
  let line = 1;
  for (const { 0: whole, groups } of text.replaceAll("\r\n", "\n").matchAll(statement)) {
    const { name: written, quoted = "", rest = "", other = "" } = groups!;
    const name = written?.trim();
    if (name !== undefined && isName(name)) variables.set(name, unquote(quoted) + unescaped(rest.trim()));
    const fault = name === undefined ? other.trim() && "is no NAME=VALUE" : faultOf(name, quoted, rest);
    if (fault !== "") faults.push(`line ${line} ${fault}`);
    else if (!sameInShell.test(whole))
      shellFaults.push(`line ${line} means something else to a shell than to systemd; write NAME='VALUE'`);
    line += whole.split("\n").length - 1;
  }
  return { variables, faults, shellFaults };
}

function isName(text: string): boolean {
  return /^[A-Za-z_]\w*$/.test(text);
}

function faultOf(name: string, quoted: string, rest: string): string {
  if (/^export\s/.test(name)) return 'begins with "export", so systemd drops it; remove that word';
  if (!isName(name)) return "is no NAME=VALUE";
  if (quoted === "" && /^["']/.test(rest)) return `does not close the quote of ${name}`;
  const hasComment =
    quoted === "" ? /[ \t]#/.test(rest) || rest.startsWith("# ") : rest.trim().startsWith("#");
  if (hasComment)
    return `has a comment after the value of ${name}, which systemd takes for a part of it; give it a line of its own, or quote the whole value`;
  return quoted === "" || rest.trim() === "" ? "" : `continues after the closing quote of ${name}`;
}

function unquote(quoted: string): string {
  const inner = quoted.slice(1, -1);
  return quoted.startsWith('"') ? inner.replace(/\\(["\\`$\n])/g, withoutBackslash) : inner;
}

function unescaped(text: string): string {
  return text.replace(/\\(.)/gs, withoutBackslash);
}

function withoutBackslash(_: string, character: string): string {
  return character === "\n" ? "" : character;
}

/** The words of `$DAEMON_ARGS`, or of a list that `systemctl show` prints. */
export function wordsIn(text: string): readonly string[] {
  const part = new RegExp(`${singleQuoted}|${doubleQuoted}`, "gs");
  const words = text.match(new RegExp(String.raw`(?:${part.source}|\S)+`, "gs")) ?? [];
  return words.map((word) => word.replace(part, unquote));
}
