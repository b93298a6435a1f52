/** Command lines without their passwords: for logs, the title of the process, and /debug/vars, which anybody can read. */
import { writeFileSync } from "node:fs";

export const hidden = "(not shown)";

/** True for a flag whose value may contain a password: `--discovery-user` takes "name:password". */
export function isSecret(flag: string): boolean {
  return /password|user/i.test(flag);
}

/** Of an age private key. */
export const privateKeyPrefix = /AGE-SECRET-KEY-/i;

/** Other tools take credentials in a URL, or a private key in place of its file. Neither works here, but flags are logged before their use. */
export function withoutCredentials(text: string): string {
  const keyAt = text.search(privateKeyPrefix);
  if (keyAt >= 0) return text.slice(0, keyAt) + hidden;
  const at = text.search(/\bs3:\/\//i);
  if (at >= 0 && /[@?]/.test(text.slice(at))) return `${text.slice(0, at)}s3://${hidden}`;
  const [from, to] = [text.search(/(?<=https?:\/\/)/i), text.lastIndexOf("@")];
  return from >= 0 && to >= from ? text.slice(0, from) + hidden + text.slice(to) : text;
}

/** Flags as `--name=value` or `--name value`. */
export function shownArguments(args: readonly string[]): readonly string[] {
  return args.map((argument, at) => {
    const before = args[at - 1] ?? "";
    if (/^--?[\w-]+$/.test(before) && isSecret(before)) return hidden;
    const [, name = ""] = /^(--?[\w-]+)=/.exec(argument) ?? [];
    return isSecret(name) ? `${name}=${hidden}` : withoutCredentials(argument);
  });
}

/**
 * Gives the process the name of its program. Without it, it would be one of many called `node`. Scripts then find the process as
 * they find etcd: `pgrep -f '^etcd'`, `pidof etcd`, `ps -C etcd`. Passwords among `args` are hidden. The title replaces
 * /proc/self/cmdline, and leaves the environment as it is.
 */
export function nameProcess(program: string, args: readonly string[]): void {
  process.title = [program, ...shownArguments(args)].join(" ");
  try {
    // Linux has a short name too, which is now the beginning of the title.
    if (process.platform === "linux") writeFileSync("/proc/self/comm", program);
  } catch {
    // The process works under any name.
  }
}
