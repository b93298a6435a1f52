/**
 * Measures members that have much more data than memory: ours gets 1 GiB, with its part of the page cache. etcd has no limit. It keeps its
 * last 5,000 log entries in memory, so with 1 GiB it ends while values of 1 MB are put.
 */

import { connect } from "../../src/client/index.js";
import { MemoryGroup } from "../../test/support/processes/memory-group.js";
import { timeOf } from "../../test/support/time-of.js";
import { type Bench, fill, measureRow, startClusters } from "../harness/measure.js";
import type { BenchCluster, Launch, Launches } from "../harness/servers.js";
import { measureJoin, measureRestart, residentMb } from "../harness/servers.js";
import type { RowResult } from "../report/results.js";
import type { LargeRow } from "./large-rows.js";
import { measureOperation } from "./operation-suites.js";

const memoryMib = 1_024;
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
  const created = await MemoryGroup.create(memoryMib, bench.options.directory);
  if ("missing" in created) throw new Error(created.missing);
  await using group = created;
  const { ours, ...others } = launches;
  const limited: Launches = ours === undefined ? others : { ours: inGroup(ours, group), ...others };
  // etcd's quota counts its file, which has more than the values.
  const extraArgs = ["--quota-backend-bytes", String(2 * gigabytes * bytesPerGigabyte)];
  await using clusters = await startClusters(bench, limited, 1, { extraArgs });
  for (const cluster of clusters) {
    bench.say(`putting ${gigabytes} GB into ${cluster.side}`);
    await fill(bench, cluster, { keys: (gigabytes * bytesPerGigabyte) / valueBytes, valueBytes });
  }
  for (const row of rows) {
    const measure = async (cluster: BenchCluster) => ({
      duration: await tasks[row.task](bench, cluster),
      resident: residentMb(cluster),
    });
    finished(await measureRow(bench, clusters, row, measure));
  }
}

/** Each returns milliseconds. */
const tasks: Readonly<
  Record<LargeRow["task"], (bench: Bench, cluster: BenchCluster) => Promise<number | undefined>>
> = {
  restart: (bench, cluster) => measureRestart(cluster, bench.generator),
  async hash(_bench, cluster) {
    await using client = connect({ endpoints: cluster.endpoints, timeouts: { callMs } });
    return await timeOf(() => client.maintenance.hashKv(0n, { timeoutMs: callMs }));
  },
  save: async (bench, cluster) => (await measureOperation(bench, cluster, "save")).duration,
  join: (_bench, cluster) => measureJoin(cluster),
};

function inGroup({ binary, command, firstArgs }: Launch, { prefix }: MemoryGroup): Launch {
  const [wrapper, ...args] = [...prefix, command, ...firstArgs];
  return { binary, command: wrapper!, firstArgs: args };
}
