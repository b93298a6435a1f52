/** How cost grows with clients, value size, members and keys. */
import { loadavg } from "node:os";
import { setTimeout as delay } from "node:timers/promises";
import { machineFacts } from "../../test/support/processes/proc.js";
import { median } from "../../test/support/statistics.js";
import type { Load } from "../harness/generator.js";
import {
  type Bench,
  type Clusters,
  fillAll,
  interleave,
  type LoadFigures,
  loadOf,
  measureLoad,
  startClusters,
  warm,
} from "../harness/measure.js";
import type { Launches } from "../harness/servers.js";
import { measureRestart, residentMb } from "../harness/servers.js";
import type { GrowthResult, Plot, Point, Side } from "../report/results.js";
import { loadKeys } from "./rows.js";

const clientCounts = [1, 10, 100, 1_000] as const;
const valueSizes = [16, 256, 4_096, 65_536] as const;
const memberCounts = [1, 3, 5] as const;
const keyCounts = [10_000, 50_000, 200_000, 1_000_000] as const;
const quickKeysMax = 50_000;
const durationMs = 2_000;
const peaceMs = 3_000;
const pageLimit = 500;

/** A plot that collects points by the name of their line, in the order in which they are added. */
class GrowingPlot implements Plot {
  readonly series: { readonly name: string; readonly points: Point[] }[] = [];

  constructor(
    readonly name: string,
    readonly title: string,
    readonly xLabel: string,
    readonly yLabel: string,
  ) {}

  add(name: string, x: number, y: number): void {
    const line = this.series.find((known) => known.name === name);
    if (line === undefined) this.series.push({ name, points: [{ x, y }] });
    else line.points.push({ x, y });
  }
}

const names: Readonly<Record<Side, string>> = { ours: "quorate", etcd: "etcd", floor: "floor" };

/** Runs one load on both servers in turns, and gives the medians to `each`. */
async function measureBoth(
  bench: Bench,
  clusters: Clusters,
  load: Load,
  each: (side: Side, figure: (of: Exclude<keyof LoadFigures, "written">) => number) => void,
): Promise<void> {
  const found = new Map<Side, LoadFigures[]>();
  await warm(bench, clusters, { ...load, durationMs: durationMs / 2 });
  await interleave(clusters, bench.options.runs, async (cluster) => {
    const figures = await measureLoad(bench, cluster, load);
    found.set(cluster.side, [...(found.get(cluster.side) ?? []), figures]);
  });
  for (const [side, figures] of found) each(side, (of) => median(figures.map((one) => one[of])));
}

function crowdOf(clients: number): Pick<Load, "clients" | "connections"> {
  return { clients, connections: Math.max(1, clients / 10) };
}

async function growWithClients(bench: Bench, clusters: Clusters): Promise<readonly Plot[]> {
  const throughput = new GrowingPlot("clients", "Requests by clients, 1 member", "clients", "requests/s");
  const cpu = new GrowingPlot("clients-cpu", "Server CPU of a request by clients, 1 member", "clients", "µs");
  for (const workload of ["put", "get"]) {
    for (const clients of clientCounts) {
      const load = loadOf(bench.options, { workload, ...crowdOf(clients), durationMs });
      await measureBoth(bench, clusters, load, (side, figure) => {
        throughput.add(`${workload}, ${names[side]}`, clients, figure("throughput"));
        cpu.add(`${workload}, ${names[side]}`, clients, figure("serverCpu"));
      });
      bench.say(`${workload} with ${clients} clients`);
    }
  }
  return [throughput, cpu];
}

async function growWithValues(bench: Bench, clusters: Clusters): Promise<readonly Plot[]> {
  const title = "Puts by size of value, 100 clients, 1 member";
  const plot = new GrowingPlot("values", title, "bytes of a value", "puts/s");
  for (const valueBytes of valueSizes) {
    const load = loadOf(bench.options, { valueBytes, ...crowdOf(100), durationMs });
    await measureBoth(bench, clusters, load, (side, figure) => {
      plot.add(names[side], valueBytes, figure("throughput"));
    });
    bench.say(`put of ${valueBytes} bytes`);
  }
  return [plot];
}

async function growOnOneMember(bench: Bench, launches: Launches): Promise<readonly Plot[]> {
  await using clusters = await startClusters(bench, launches, 1);
  await fillAll(bench, clusters, { keys: loadKeys });
  return [...(await growWithClients(bench, clusters)), ...(await growWithValues(bench, clusters))];
}

async function growWithMembers(bench: Bench, launches: Launches): Promise<readonly Plot[]> {
  const title = "Requests by members, 100 clients";
  const plot = new GrowingPlot("members", title, "members, all on this machine", "requests/s");
  for (const members of memberCounts) {
    await using clusters = await startClusters(bench, launches, members);
    await fillAll(bench, clusters, { keys: loadKeys });
    for (const workload of ["put", "get"]) {
      const load = loadOf(bench.options, { workload, ...crowdOf(100), durationMs });
      await measureBoth(bench, clusters, load, (side, figure) => {
        plot.add(`${workload}, ${names[side]}`, members, figure("throughput"));
      });
    }
    bench.say(`${members} members`);
  }
  return [plot];
}

async function growWithKeys(bench: Bench, launches: Launches): Promise<readonly Plot[]> {
  const page = new GrowingPlot("keys-page", `Time of a page of ${pageLimit} keys by keys`, "keys", "ms");
  const memory = new GrowingPlot("keys-memory", "Resident memory by keys of 256 bytes", "keys", "MB");
  const restart = new GrowingPlot("keys-restart", "Restart to first read by keys", "keys", "ms");
  await using clusters = await startClusters(bench, launches, 1);
  let filled = 0;
  for (const keys of keyCounts) {
    if (bench.options.quick && keys > quickKeysMax) break;
    await fillAll(bench, clusters, { keys, from: filled });
    filled = keys;
    await delay(peaceMs);
    for (const cluster of clusters) memory.add(names[cluster.side], keys, residentMb(cluster));
    const load = loadOf(bench.options, { workload: "page", keys, limit: pageLimit, durationMs });
    await measureBoth(bench, clusters, load, (side, figure) => page.add(names[side], keys, figure("p50")));
    for (const cluster of clusters)
      restart.add(names[cluster.side], keys, await measureRestart(cluster, bench.generator));
    bench.say(`${keys} keys`);
  }
  return [page, memory, restart];
}

export async function measureGrowth(
  bench: Bench,
  launches: Launches,
  versions: GrowthResult["versions"],
): Promise<GrowthResult> {
  const machine = await machineFacts(bench.options.directory);
  const startedAt = new Date().toISOString();
  const plots = [
    ...(await growOnOneMember(bench, launches)),
    ...(await growWithMembers(bench, launches)),
    ...(await growWithKeys(bench, launches)),
  ];
  machine.loadAfter = loadavg()[0]!;
  return { kind: "growth", startedAt, client: bench.options.client, versions, machine, plots };
}
