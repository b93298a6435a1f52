/** Runs a real etcdctl, and prepares its output and ours for a comparison. */
import { spawn } from "node:child_process";
import { once } from "node:events";
import { buffer, text } from "node:stream/consumers";
import { etcdctlEnvironment, etcdctlProgram, etcdctlVersion, etcdVersion } from "../client/real-etcd.js";
import type { Outcome } from "../support/fakes/fake-host.js";
import { isAtLeast } from "../support/processes/server-binary.js";

// The formats differ between releases. Ours are those of 3.7.
export const comparable = isAtLeast(etcdctlVersion, 3, 7) && isAtLeast(etcdVersion, 3, 7);
const found = `${etcdVersion ?? "no etcd"} and ${etcdctlVersion ?? "no etcdctl"}`;
/** For the title of tests that are skipped. */
export const reason = comparable ? "" : ` (skipped: needs etcd and etcdctl 3.7, here are ${found})`;

export async function etcdctl(
  argv: readonly string[],
  stdin: string | undefined,
  environment: Readonly<Record<string, string>> = {},
): Promise<Outcome> {
  const env = { ...etcdctlEnvironment, ...environment };
  const child = spawn(etcdctlProgram, argv, { stdio: "pipe", env });
  child.stdin.end(stdin);
  const [out, error] = await Promise.all([buffer(child.stdout), text(child.stderr), once(child, "close")]);
  return { exitCode: child.exitCode ?? -1, out, error };
}

/** Removes what always differs: log lines of Go's client, durations, and the patch release of etcdctl. */
export function comparableParts({ exitCode, out, error }: Outcome) {
  // Standard output is read as Latin-1, where the "µ" of a duration has two characters.
  const withoutTimes = (text: string): string => text.replace(/(took"?[ =:]+"?)[0-9.]+(Â?µ|m)?s/g, "$1…");
  const withoutLogs = error.replace(/^\{"level".*\n/gm, "");
  const withoutPatch = out.toString("latin1").replace(/^(etcdctl version: \d+\.\d+)\.\d+/, "$1");
  return { exitCode, out: withoutTimes(withoutPatch), error: withoutTimes(withoutLogs) };
}
