/**
 * How long one member's event loop is blocked while requests of all kinds arrive at once. Everything behind a long step
 * waits that long, heartbeats too.
 */
import { readFile } from "node:fs/promises";
import { loadavg } from "node:os";
import { join } from "node:path";
import { setTimeout as delay } from "node:timers/promises";
import { pathToFileURL } from "node:url";
import { machineFacts } from "../../test/support/processes/proc.js";
import type { ServerBinary } from "../../test/support/processes/server-binary.js";
import { makeTempDir } from "../../test/support/temp-dir.js";
import { type Load, runLoad } from "../harness/generator.js";
import { type Bench, fill, latenciesOf, loadOf } from "../harness/measure.js";
import { interpreterLaunch, type Launch, startBenchCluster } from "../harness/servers.js";
import type { LoopDelay, PausesResult } from "../report/results.js";
import { formatFigure, machineLine, markdownTable } from "../report/table.js";

const keys = 200_000;
const durations = { full: 15_000, quick: 3_000 } as const;
const warmMs = 2_000;
const reportTimeoutMs = 5_000;
const reportPollMs = 20;

/** Together they are more than a member can serve: small writes and reads, pages, counts, and reads of everything. */
const crowds: readonly Pick<Load, "workload" | "clients" | "connections" | "limit">[] = [
  { workload: "put", clients: 50, connections: 5, limit: 0 },
  { workload: "compare-and-put", clients: 10, connections: 1, limit: 0 },
  { workload: "get", clients: 50, connections: 5, limit: 0 },
  { workload: "page", clients: 4, connections: 1, limit: 1_000 },
  { workload: "count", clients: 2, connections: 1, limit: 0 },
  { workload: "full", clients: 1, connections: 1, limit: 0 },
];

export async function measurePauses(bench: Bench, binary: ServerBinary): Promise<PausesResult> {
  const { options, generator } = bench;
  const machine = await machineFacts(options.directory);
  await using directory = await makeTempDir("bench-pauses", options.directory);
  const report = join(directory.path, "delay.json");
  const launch = watchedLaunch(binary, report);
  await using cluster = await startBenchCluster("ours", launch, { members: 1, under: options.directory });
  const { endpoints } = cluster;
  await fill(bench, cluster, { keys });
  const ask = (durationMs: number) =>
    Promise.all(
      crowds.map((crowd) => runLoad(generator, endpoints, loadOf(options, { ...crowd, keys, durationMs }))),
    );
  await ask(warmMs);
  cluster.processes.signal(0, "SIGUSR2");
  const summaries = await ask(options.quick ? durations.quick : durations.full);
  cluster.processes.signal(0, "SIGUSR2");
  const loads = summaries.map((summary, at) => ({
    ...{ workload: crowds[at]!.workload, clients: crowds[at]!.clients },
    perSecond: summary.requests / summary.seconds,
    ...latenciesOf(summary),
  }));
  const lateMs = await readReport(report);
  machine.loadAfter = loadavg()[0]!;
  const { client } = options;
  return { kind: "pauses", startedAt: new Date().toISOString(), client, machine, loads, lateMs };
}

export function pausesText(result: PausesResult): string {
  const { p50, p99, p999, max, count } = result.lateMs;
  const late = [p50, p99, p999, max].map((ms) => ms.toFixed(1));
  const rows = result.loads.map(({ workload, clients, perSecond, p50, p99 }) => [
    ...[workload, String(clients), formatFigure(perSecond), formatFigure(p50), formatFigure(p99)],
  ]);
  return [
    machineLine({ ...result, versions: {} }),
    `Timers of the event loop were late by ${late[0]} ms (p50), ${late[1]} (p99), ${late[2]} (p99.9) and at most ${late[3]}, of ${count.toLocaleString("en")} timers. Meanwhile the member served:`,
    markdownTable([["requests", "clients", "/s", "p50 ms", "p99 ms"], ...rows]),
  ].join("\n\n");
}

/** The server with loop-delay.mjs, which writes to `report`. */
export function watchedLaunch(binary: ServerBinary, report: string): Launch {
  const watch = pathToFileURL(join(import.meta.dirname, "loop-delay.mjs"));
  watch.searchParams.set("out", report);
  return interpreterLaunch(binary, "bundle/server/main.js", ["--import", watch.href]);
}

export async function readReport(path: string): Promise<LoopDelay> {
  for (const deadline = Date.now() + reportTimeoutMs; Date.now() < deadline; await delay(reportPollMs)) {
    const text = await readFile(path, "utf8").catch(() => "");
    if (text.endsWith("}")) return JSON.parse(text) as LoopDelay;
  }
  throw new Error("the server wrote no report of its event loop");
}
