/** Runs the Go program of the wide table (go/main.go), and the commands that it times. */
import { readdirSync } from "node:fs";
import { join } from "node:path";
import { repositoryRoot } from "../../test/support/processes/server-binary.js";
import { goBinary } from "../../test/support/tools/go-tools.js";
import { spawnGenerator } from "../harness/generator.js";
import type { Run } from "./job.js";

const sourceDirectory = join(repositoryRoot, "bench/wide/go");
/** The slowest job takes some seconds. */
export const jobMsMax = 60_000;

let built: Promise<string> | undefined;

export function goProgram(): Promise<string> {
  built ??= goBinary("bench-wide", sourceDirectory, readdirSync(sourceDirectory), ["build"]);
  return built;
}

/** Flags of the Go program, which replace those that the run gives. */
export type GoFlags = Readonly<Record<string, string | number | bigint>>;

export function goArguments(run: Run, job: string, more: GoFlags = {}): readonly string[] {
  const { count, clients, keys, bytes, watches, prefix, password, cluster } = run;
  const { tls } = cluster.processes;
  const flags = {
    ...{ job, endpoints: cluster.endpoints.join(","), prefix, count, clients, keys, bytes, watches },
    ...(tls && { ca: tls.ca, cert: tls.client.cert, key: tls.client.key }),
    ...(password && { password }),
    ...more,
  };
  return Object.entries(flags).map(([name, value]) => `-${name}=${value}`);
}

/** Returns the figure of the program's work, without its preparation and its checks. `pid`: as for `timed`. */
export async function timeGo(run: Run, args: readonly string[], pid?: number): Promise<number> {
  const { started, line, ending } = spawnGenerator(await goProgram(), ["-wait", ...args]);
  await using _ending = ending;
  using _timer = setTimeout(() => started.signal("SIGKILL"), jobMsMax);
  const lineOrReason = (start: string) =>
    line(start).catch((cause: unknown) => {
      throw new Error(started.stderr.tail(3) || `no end within ${jobMsMax} ms`, { cause });
    });
  await lineOrReason("ready");
  const figure = await run.timed(() => {
    started.signal("SIGUSR1");
    return lineOrReason("done");
  }, pid);
  started.signal("SIGUSR1");
  if ((await started.exited).code !== 0) throw new Error(started.stderr.tail(3));
  return figure;
}

export function go(job: string, more: GoFlags = {}): (run: Run) => Promise<number> {
  return (run) => timeGo(run, goArguments(run, job, more));
}

/** Writes `count` keys below the prefix, each by its own put. */
export function putKeys(run: Run, count: number, prefix = run.prefix): Promise<number> {
  return go("put", { prefix, count, clients: 100 })(run);
}

/** The file that has the standard output of the run's last command. */
export function outputOf({ directory }: Run): string {
  return join(directory, "output");
}

/** Returns the time of one of `count` runs of a command. Repeated ones follow an untimed run, which may fill a cache of compiled code. */
export async function timeCommand(run: Run, line: readonly string[]): Promise<number> {
  const times = (count: number) => timeGo(run, ["-job=command", `-count=${count}`, outputOf(run), ...line]);
  if (run.count > 1) await times(1);
  return (await times(run.count)) / run.count;
}
