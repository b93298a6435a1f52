/** Measures what operators do with a large store: `snapshot save`, `snapshot restore`, and `defrag` while clients write. */
import { mkdtemp, rm } from "node:fs/promises";
import { dirname, join } from "node:path";
import { setTimeout as delay } from "node:timers/promises";
import { connect } from "../../src/client/index.js";
import { TestProcess } from "../../test/support/processes/child-process.js";
import { residentBytes } from "../../test/support/processes/proc.js";
import { goTool } from "../../test/support/tools/go-tools.js";
import { addFigures, type Bench, type Clusters, interleave } from "../harness/measure.js";
import type { BenchCluster } from "../harness/servers.js";
import { sumOf } from "../harness/servers.js";
import type { Metric } from "../report/metrics.js";
import { newResult, type RowResult } from "../report/results.js";
import type { OperationRow } from "./rows.js";

const bytesPerMegabyte = 1e6;
/** Between two looks at the memory of the processes. */
const memoryMs = 50;
const writers = 8;

/** All clusters have the keys of the row. */
export async function measureOperationRow(
  bench: Bench,
  clusters: Clusters,
  row: OperationRow,
): Promise<RowResult> {
  const result = newResult(row);
  for (const cluster of Object.values(clusters)) result.samples[cluster.side] = {};
  const directory = await mkdtemp(join(bench.options.directory, "quorate-bench-snapshots-"));
  try {
    await interleave(clusters, bench.options.runs, async (cluster, run) => {
      const path = join(directory, `${cluster.side}-${run}`);
      addFigures(result.samples[cluster.side]!, await operations[row.operation](cluster, path));
      await rm(path, { recursive: true, force: true });
    });
  } finally {
    await rm(directory, { recursive: true, force: true });
  }
  return result;
}

type Figures = Partial<Record<Metric, number>>;

const operations: Readonly<
  Record<OperationRow["operation"], (cluster: BenchCluster, path: string) => Promise<Figures>>
> = {
  save: (cluster, path) => runTool(cluster, "etcdctl", saveArguments(cluster, path), true),
  async restore(cluster, path) {
    const file = `${path}.db`;
    await runTool(cluster, "etcdctl", saveArguments(cluster, file), true);
    try {
      return await runTool(cluster, "etcdutl", ["snapshot", "restore", file, "--data-dir", path], false);
    } finally {
      await rm(file);
    }
  },
  defrag: (cluster) => longestPut(cluster),
};

function saveArguments(cluster: BenchCluster, path: string): readonly string[] {
  return ["--endpoints", cluster.endpoints[0]!, "snapshot", "save", path];
}

/** `snapshot save` to a file that is removed again. */
export async function saveSnapshot(cluster: BenchCluster, directory: string): Promise<Figures> {
  const path = join(directory, `quorate-bench-${process.pid}.db`);
  try {
    return await operations.save(cluster, path);
  } finally {
    await rm(path, { force: true });
  }
}

/** Each server is used with its own tools. The memory is that of the tool, and of the member if it takes part. */
async function runTool(
  cluster: BenchCluster,
  tool: "etcdctl" | "etcdutl",
  args: readonly string[],
  withMember: boolean,
): Promise<Figures> {
  const path = cluster.side === "ours" ? join(dirname(cluster.binary.path), tool) : await goTool(tool);
  const startedMs = performance.now();
  const running = new TestProcess(path, args);
  let highest = 0;
  const timer = setInterval(() => {
    const member = withMember ? sumOf(cluster, residentBytes) : 0;
    highest = Math.max(highest, residentOf(running) + member);
  }, memoryMs);
  const { code } = await running.exited;
  clearInterval(timer);
  if (code !== 0) throw new Error(`${tool} ${args.join(" ")} ended with ${code}: ${running.stderr.tail(5)}`);
  return { duration: performance.now() - startedMs, peak: highest / bytesPerMegabyte };
}

/** 0 if the process has just ended. */
function residentOf(process: TestProcess): number {
  try {
    return process.running ? residentBytes(process.pid) : 0;
  } catch {
    return 0;
  }
}

/** Each writer waits for its answer before the next put. */
async function longestPut({ endpoints }: BenchCluster): Promise<Figures> {
  await using client = connect({ endpoints, timeouts: { callMs: 60_000 } });
  let longest = 0;
  let ended = false;
  const write = async (writer: number): Promise<void> => {
    for (let count = 0; !ended; count++) {
      const startedMs = performance.now();
      const put = () => client.kv.put(`defrag/${writer}/${count % 1_000}`, "x".repeat(256));
      // etcd answers nothing meanwhile, and its time limit for a request can pass.
      while (!(await put().then(Boolean, () => false))) await delay(10);
      longest = Math.max(longest, performance.now() - startedMs);
    }
  };
  const writing = Array.from({ length: writers }, (_, writer) => write(writer));
  const startedMs = performance.now();
  await client.maintenance.defragment({ endpoint: endpoints[0]!, timeoutMs: 120_000 });
  const duration = performance.now() - startedMs;
  ended = true;
  await Promise.all(writing);
  return { duration, longest };
}
