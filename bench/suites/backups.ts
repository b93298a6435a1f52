/** What encrypted backups in a bucket cost: write latency, requests, the memory of an upload, and the time of a restore. MinIO runs on this host. */
import { randomFillSync } from "node:crypto";
import { dirname, join } from "node:path";
import { setTimeout as delay } from "node:timers/promises";
import { connect } from "../../src/client/index.js";
import { makeAgeKey } from "../../test/support/certificates/age-keys.js";
import { inParallel } from "../../test/support/clients/raw-client.js";
import { type S3Proxy, startS3Proxy } from "../../test/support/network/s3-proxy.js";
import { startMinio } from "../../test/support/network/s3-servers.js";
import { runToEnd } from "../../test/support/processes/child-process.js";
import { diskBytesMax, residentBytes } from "../../test/support/processes/proc.js";
import { median } from "../../test/support/statistics.js";
import { makeTempDir } from "../../test/support/temp-dir.js";
import { timeOf } from "../../test/support/time-of.js";
import { type Bench, loadOf, measureLoad } from "../harness/measure.js";
import {
  type BenchCluster,
  type Launch,
  measureRestart,
  startBenchCluster,
  sumOf,
} from "../harness/servers.js";
import { measureDayOfLog } from "./day-of-log.js";

const valueBytes = 10_000;
const writesPerSecond = 300;
const minuteMs = 60_000;
const sampleMs = 100;
const writers = 100;

interface Setup extends Bench {
  readonly start: (flags: readonly string[]) => Promise<BenchCluster>;
  readonly urlOf: (prefix: string) => string;
  readonly flagsOf: (prefix: string) => readonly string[];
  readonly identityFile: string;
  readonly scratch: string;
}

export async function measureBackups(bench: Bench, launch: Launch): Promise<void> {
  const server = await startMinio();
  const proxy = await startS3Proxy(server.endpoint);
  const directory = await makeTempDir("bench-backups");
  const { identityFile, recipientsFile } = await makeAgeKey(directory.path, "key");
  const urlOf = (prefix: string): string => `s3://${server.bucket}/${prefix}`;
  const setup: Setup = {
    ...{ ...bench, urlOf, identityFile, scratch: directory.path },
    start: (extraArgs) =>
      startBenchCluster("ours", launch, { members: 1, under: bench.options.directory, extraArgs }),
    flagsOf: (prefix) => [`--backup-dir=${urlOf(prefix)}`, `--backup-recipients-file=${recipientsFile}`],
  };
  try {
    Object.assign(process.env, server.env, { AWS_ENDPOINT_URL: proxy.endpoint });
    if (bench.options.only.test("log")) await measureLog(setup, proxy);
    Object.assign(process.env, server.env);
    if (bench.options.only.test("snapshot")) await measureSnapshot(setup);
    if (bench.options.only.test("day")) bench.say(await measureDayOfLog(directory.path, bench.options.quick));
  } finally {
    proxy.stop();
    await Promise.all([server.stop(), directory.remove()]);
  }
}

async function measureLog(setup: Setup, { requests }: S3Proxy): Promise<void> {
  const { options, say } = setup;
  await using plain = await setup.start([]);
  await using saving = await setup.start(setup.flagsOf("log"));
  const writes = loadOf(options, {
    clients: 30,
    connections: 3,
    rate: writesPerSecond,
    valueBytes,
    durationMs: minuteMs / 4,
  });
  const requestsDuring = async (work: Promise<unknown>): Promise<number> => {
    const before = requests.length;
    await work;
    return requests.length - before;
  };
  const p99s = new Map<BenchCluster, number[]>([
    [plain, []],
    [saving, []],
  ]);
  // The first run warms up.
  for (let run = 0; run <= options.runs; run++)
    for (const [cluster, samples] of p99s) samples.push((await measureLoad(setup, cluster, writes)).p99);
  const [without, withBackups] = [...p99s.values()].map((samples) => median(samples.slice(1)).toFixed(1));
  say(`write p99: ${withBackups} ms, and ${without} ms without backups`);
  say(
    `requests in a busy minute: ${await requestsDuring(measureLoad(setup, saving, { ...writes, durationMs: minuteMs }))}`,
  );
  // The last writes are archived meanwhile.
  await delay(minuteMs / 4);
  say(`requests in two idle minutes: ${await requestsDuring(delay(2 * minuteMs))}`);
}

async function measureSnapshot(setup: Setup): Promise<void> {
  const { options, generator, say } = setup;
  const pods = options.quick ? 10_000 : 150_000;
  await using cluster = await setup.start([]);
  await putPods(cluster, pods);
  // The first restart still replays the log.
  for (let restarts = 0; restarts < 2; restarts++) await measureRestart(cluster, generator);
  // An idle member frees the garbage of its start, which would hide the upload.
  await delay(minuteMs / 4);
  const beforeBytes = sumOf(cluster, residentBytes);
  await measureRestart(cluster, generator, setup.flagsOf("snapshot"));
  const writtenBefore = sumOf(cluster, diskBytesMax);
  let peakBytes = 0;
  const uploadSeconds = await secondsOf(async () => {
    for (; !(await hasBackup(cluster)); await delay(sampleMs))
      peakBytes = Math.max(peakBytes, sumOf(cluster, residentBytes));
  });
  const [more, written] = [peakBytes - beforeBytes, sumOf(cluster, diskBytesMax) - writtenBefore].map(
    megabytes,
  );
  say(
    `upload of ${megabytes(pods * valueBytes)}: ${uploadSeconds} s, ${more} more memory than without backups, ${written} written locally`,
  );
  await cluster.processes.stop(0);
  const args = [
    "snapshot",
    "restore",
    setup.urlOf("snapshot"),
    `--backup-identity-file=${setup.identityFile}`,
  ];
  const restoreSeconds = await secondsOf(async () => {
    const { code, stderr } = await runToEnd(join(dirname(cluster.binary.path), "etcdutl"), args, {
      cwd: setup.scratch,
    });
    if (code !== 0) throw new Error(stderr);
  });
  say(`restore: ${restoreSeconds} s`);
}

/** A third of each value is random. The generator's values are all equal, and would compress to nothing. */
async function putPods({ endpoints }: BenchCluster, pods: number): Promise<void> {
  await using client = connect({ endpoints, timeouts: { callMs: minuteMs } });
  const value = () => randomFillSync(Buffer.alloc(valueBytes), 0, Math.round(valueBytes / 3));
  await inParallel(pods, writers, (at) => client.kv.put(`/pods/${at}`, value()));
}

async function hasBackup({ endpoints }: BenchCluster): Promise<boolean> {
  const answer = await fetch(`http://${endpoints[0]}/health?verbose`);
  const { backup } = (await answer.json()) as { backup: { ageSeconds: number | null; problem?: string } };
  if (backup.problem !== undefined) throw new Error(backup.problem);
  return backup.ageSeconds !== null;
}

async function secondsOf(work: () => Promise<void>): Promise<number> {
  return Math.round((await timeOf(work)) / 1_000);
}

function megabytes(bytes: number): string {
  return `${Math.round(bytes / 1e6)} MB`;
}
