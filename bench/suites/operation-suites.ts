/** Measures what operators do with a large store: `snapshot save`, `snapshot restore`, and `defrag` while clients write. */
import { join } from "node:path";
import { setTimeout as delay } from "node:timers/promises";
import { connect } from "../../src/client/index.js";
import { TestProcess } from "../../test/support/processes/child-process.js";
import { residentBytes } from "../../test/support/processes/proc.js";
import { makeTempDir } from "../../test/support/temp-dir.js";
import { timeOf } from "../../test/support/time-of.js";
import { type Bench, type Clusters, measureRow } from "../harness/measure.js";
import type { BenchCluster } from "../harness/servers.js";
import { sumOf, toolOf } from "../harness/servers.js";
import type { Figures, RowResult } from "../report/results.js";
import type { OperationRow } from "./rows.js";

const bytesPerMegabyte = 1e6;
/** Between two looks at the memory of the processes. */
const memoryMs = 50;
const writers = 8;

/** All clusters have the keys of the row. */
export function measureOperationRow(bench: Bench, clusters: Clusters, row: OperationRow): Promise<RowResult> {
  return measureRow(bench, clusters, row, (cluster) => measureOperation(bench, cluster, row.operation));
}

export async function measureOperation(
  { options }: Bench,
  cluster: BenchCluster,
  operation: OperationRow["operation"],
): Promise<Figures> {
  await using directory = await makeTempDir("bench-snapshots", options.directory);
  return await operations[operation](cluster, join(directory.path, cluster.side));
}

const operations: Readonly<
  Record<OperationRow["operation"], (cluster: BenchCluster, path: string) => Promise<Figures>>
> = {
  save: (cluster, path) => runTool(cluster, "etcdctl", saveArguments(cluster, path), true),
  async restore(cluster, path) {
    const file = `${path}.db`;
    await runTool(cluster, "etcdctl", saveArguments(cluster, file), true);
    return runTool(cluster, "etcdutl", ["snapshot", "restore", file, "--data-dir", path], false);
  },
  defrag: (cluster) => longestPut(cluster),
};

function saveArguments(cluster: BenchCluster, path: string): readonly string[] {
  return ["--endpoints", cluster.endpoints[0]!, "snapshot", "save", path];
}

/** Each server is used with its own tools. The memory is that of the tool, and of the member if it takes part. */
async function runTool(
  cluster: BenchCluster,
  tool: "etcdctl" | "etcdutl",
  args: readonly string[],
  withMember: boolean,
): Promise<Figures> {
  const path = await toolOf(cluster, tool);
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
  const duration = await timeOf(() =>
    client.maintenance.defragment({ endpoint: endpoints[0]!, timeoutMs: 120_000 }),
  );
  ended = true;
  await Promise.all(writing);
  return { duration, longest };
}
