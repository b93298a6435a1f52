/**
 * Measures members that have much more data than memory: ours gets 1 GiB, with its part of the page cache. etcd has no limit. It keeps its
 * last 5,000 log entries in memory, so with 1 GiB it ends while values of 1 MB are put.
 */
import { existsSync } from "node:fs";
import { mkdir, rmdir, writeFile } from "node:fs/promises";
import { join } from "node:path";
import { connect } from "../../src/client/index.js";
import { residentBytes } from "../../test/support/processes/proc.js";
import {
  addFigures,
  type Bench,
  type Clusters,
  fill,
  interleave,
  startClusters,
} from "../harness/measure.js";
import type { BenchCluster, Launch, Launches } from "../harness/servers.js";
import { measureJoin, measureRestart, sumOf } from "../harness/servers.js";
import { newResult, type RowResult } from "../report/results.js";
import type { LargeRow } from "./large-rows.js";
import { saveSnapshot } from "./operation-suites.js";

const memoryBytes = 1024 ** 3;
const bytesPerGigabyte = 1e9;
/** A hash of etcd reads all keys. */
const callMs = 600_000;

/** The rows have the same store. */
export async function measureLargeRows(
  bench: Bench,
  launches: Launches,
  rows: readonly LargeRow[],
  finished: (row: RowResult) => void,
): Promise<void> {
  const { gigabytes, valueBytes } = rows[0]!;
  await using group = await memoryGroup();
  const { ours, ...others } = launches;
  const limited: Launches = ours === undefined ? others : { ours: group.limit(ours), ...others };
  // etcd's quota counts its file, which has more than the values.
  const extraArgs = ["--quota-backend-bytes", String(2 * gigabytes * bytesPerGigabyte)];
  await using started = await startClusters(bench, limited, 1, { extraArgs });
  const clusters: Clusters = started;
  for (const cluster of Object.values(clusters)) {
    bench.say(`putting ${gigabytes} GB into ${cluster.side}`);
    await fill(bench, cluster, { keys: (gigabytes * bytesPerGigabyte) / valueBytes, valueBytes });
  }
  for (const row of rows) {
    const result = newResult(row);
    await interleave(clusters, bench.options.runs, async (cluster) => {
      result.samples[cluster.side] ??= {};
      const duration = await tasks[row.task](bench, cluster);
      const resident = sumOf(cluster, residentBytes) / 1e6;
      addFigures(result.samples[cluster.side]!, { duration, resident });
    });
    finished(result);
  }
}

/** Each returns milliseconds. */
const tasks: Readonly<
  Record<LargeRow["task"], (bench: Bench, cluster: BenchCluster) => Promise<number | undefined>>
> = {
  restart: (bench, cluster) => measureRestart(cluster, bench.generator),
  async hash(_bench, cluster) {
    await using client = connect({ endpoints: cluster.endpoints, timeouts: { callMs } });
    const startedMs = performance.now();
    await client.maintenance.hashKv(0n, { timeoutMs: callMs });
    return performance.now() - startedMs;
  },
  save: async (bench, cluster) => (await saveSnapshot(cluster, bench.options.directory)).duration,
  join: (_bench, cluster) => measureJoin(cluster),
};

interface MemoryGroup extends AsyncDisposable {
  /** Starts the process of `launch` in the group. */
  limit(launch: Launch): Launch;
}

/** A control group of Linux, which needs root. */
async function memoryGroup(): Promise<MemoryGroup> {
  const old = "/sys/fs/cgroup/memory";
  const isOld = existsSync(old);
  const directory = join(isOld ? old : "/sys/fs/cgroup", `quorate-bench-${process.pid}`);
  await mkdir(directory);
  await writeFile(join(directory, isOld ? "memory.limit_in_bytes" : "memory.max"), String(memoryBytes));
  return {
    limit({ command, firstArgs, ...launch }) {
      const script = `echo $$ > ${directory}/cgroup.procs && exec "$0" "$@"`;
      return { ...launch, command: "sh", firstArgs: ["-c", script, command, ...firstArgs] };
    },
    // It stays if a process is still ending.
    [Symbol.asyncDispose]: () => rmdir(directory).catch(() => {}),
  };
}
