/** Measures the wide table: the jobs of each stage on its clusters, and then the figures that are not times of jobs. */
import { getPriority, setPriority } from "node:os";
import { setTimeout as delay } from "node:timers/promises";
import { enableRoot } from "../../test/support/clients/enable-auth.js";
import { threadsCpuSeconds } from "../../test/support/processes/proc.js";
import { makeTempDir } from "../../test/support/temp-dir.js";
import { timeOf } from "../../test/support/time-of.js";
import { type Bench, type Clusters, startClusters } from "../harness/measure.js";
import { type BenchCluster, type Launches, roomyQuota, sumOf } from "../harness/servers.js";
import { inRandomOrder, settle } from "../harness/turns.js";
import type { Side, WideRow } from "../report/results.js";
import { clientJobs } from "./client-jobs.js";
import { commandJobs, offlineJobs } from "./command-jobs.js";
import { goJobs, upkeepJobs } from "./go-jobs.js";
import { headlineRows, measureHeadlines } from "./headlines.js";
import {
  type Draw,
  type Job,
  on,
  type Run,
  type Stage,
  type StageName,
  sizeOf,
  stages,
  storePrefix,
  titleOf,
} from "./job.js";
import { jsonJobs } from "./json-jobs.js";
import { goProgram, putKeys } from "./programs.js";

type ListedJob = Job & { readonly through: string };

const through = (name: string, list: readonly Job[]): ListedJob[] =>
  list.map((job) => ({ ...job, through: name }));

/** In the order in which they run on each stage. */
export const jobs: readonly ListedJob[] = [
  ...through("Go client", goJobs),
  ...through("TypeScript client", clientJobs),
  ...through("JSON API", jsonJobs),
  ...through("command line", commandJobs),
  ...through("offline tools", offlineJobs),
  ...through("maintenance", upkeepJobs),
];

/** Work that a member defers, such as etcd's commit after 100 ms, counts for the CPU time of the job before. */
const deferredMs = 200;

export function wideRowList(draw: Draw): readonly Pick<WideRow, "id" | "title">[] {
  const rows = [
    ...jobs.map((job) => ({ id: job.id, title: titleOf(job, sizeOf(job, draw)) })),
    ...headlineRows,
  ];
  return rows.map(({ id, title }) => ({ id, title: `--wide: ${title}` }));
}

/** Calls `finished` after each row. */
export async function measureWide(
  bench: Bench,
  launches: Launches,
  finished: (row: WideRow) => void,
): Promise<void> {
  const { only } = bench.options;
  if (!wideRowList(bench.options).some(({ id }) => only.test(id)))
    throw new Error(`no row matches ${only.source}`);
  // With this variable, each start of Node.js reads a file of certificates. Most hosts do not have it.
  delete process.env.NODE_EXTRA_CA_CERTS;
  // Where it may, a member with the default priority raises its own, and etcd does not.
  setPriority(Math.max(1, getPriority()));
  await goProgram();
  for (const [stage, chosen] of Map.groupBy(
    jobs.filter(({ id }) => only.test(id)),
    (job) => job.stage,
  )) {
    const settings: Stage = stages[stage];
    await using clusters = await startClusters(bench, launches, settings.members, {
      ...settings,
      extraArgs: roomyQuota,
    });
    for (const cluster of inRandomOrder(clusters)) await prepare(bench, cluster, stage);
    for (const job of chosen) finished(await measureJob(bench, clusters, job));
  }
  await measureHeadlines(bench, launches, finished);
}

async function prepare(bench: Bench, cluster: BenchCluster, stage: StageName): Promise<void> {
  const { password }: Stage = stages[stage];
  if (password !== undefined) {
    await using client = cluster.processes.connect();
    await enableRoot(client.auth, password);
  }
  const fill = on(stage, "fill", "", (run) => putKeys(run, run.keys, storePrefix));
  await runOnce(bench, cluster, fill, fill.run, 0);
}

async function measureJob(bench: Bench, clusters: Clusters, job: ListedJob): Promise<WideRow> {
  const { runsMax = Infinity }: Stage = stages[job.stage];
  const runs = job.isOnce ? 1 : Math.min(bench.options.runs, runsMax);
  const size = sizeOf(job, bench.options);
  const samples: WideRow["samples"] = {};
  const row: WideRow = {
    ...{ id: job.id, title: titleOf(job, size), samples },
    ...(job.figure === "memory" ? { unit: "MB" } : { unit: "ms", through: job.through }),
    ...(job.hasRate && { requests: size.count }),
  };
  const turns: (readonly [Side, BenchCluster, Job["run"]])[] = clusters.map((cluster) => [
    cluster.side,
    cluster,
    job.run,
  ]);
  if (job.floor !== undefined) turns.push(["floor", clusters[0]!, job.floor]);
  await settle(clusters.map((cluster) => ({ cpuSeconds: () => sumOf(cluster, threadsCpuSeconds) })));
  for (let round = 0; round < runs; round++) {
    for (const [side, cluster, work] of inRandomOrder(turns)) {
      try {
        samples[side] = [...(samples[side] ?? []), await runOnce(bench, cluster, job, work, round)];
      } catch (error) {
        return { ...row, failure: `${side}: ${(error as Error).message}` };
      }
    }
  }
  return row;
}

async function runOnce(
  bench: Bench,
  cluster: BenchCluster,
  job: Job,
  work: Job["run"],
  round: number,
): Promise<number> {
  const { password }: Stage = stages[job.stage];
  await using directory = await makeTempDir("bench-wide", bench.options.directory);
  const cpuMs: Run["timed"] = async (timedWork, pid) => {
    const used = () => (pid === undefined ? sumOf(cluster, threadsCpuSeconds) : threadsCpuSeconds(pid));
    const before = used();
    await timedWork();
    await delay(deferredMs);
    return 1_000 * (used() - before);
  };
  return await work({
    ...sizeOf(job, bench.options),
    ...{ bench, cluster, password, prefix: `${job.id}/${round}/`, directory: directory.path },
    timed: job.figure === "cpu" ? cpuMs : timeOf,
  });
}
