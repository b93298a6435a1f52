/**
 * One member is down for a long time: the others must keep their throughput, and their memory must not grow. Then the leader dies, and
 * writes must soon be possible again.
 */
import { setTimeout as delay } from "node:timers/promises";
import { residentMib } from "../../../test/support/processes/proc.js";
import { ProcessCluster } from "../../../test/support/processes/process-cluster.js";
import type { ServerBinary } from "../../../test/support/processes/server-binary.js";
import { median } from "../../../test/support/statistics.js";
import { verifyCluster } from "../../checkers/verify.js";
import { Writers } from "../../workloads/writers.js";

export interface DeadFollowerOptions {
  /** Each round measures once with all members and once with one member down. */
  readonly rounds: number;
  readonly measureMs: number;
  /** Least ratio of puts per second with one member down to those with all members. */
  readonly throughputRatioMin: number;
  /** Growth of a running member's resident memory in MiB over the whole run. */
  readonly growthMibMax: number;
  /** The longest time without an acknowledged put after the leader was killed. */
  readonly writesBackMsMax: number;
  readonly log: (line: string) => void;
}

export interface DeadFollowerReport {
  readonly putsPerSecondAllUp: number;
  readonly putsPerSecondOneDead: number;
  readonly ratio: number;
  readonly growthMib: number;
  readonly writesBackMs: number;
}

const warmUpPuts = 3_000;
const putsBeforeDeath = 300;

export async function runDeadFollower(
  binary: ServerBinary,
  options: DeadFollowerOptions,
): Promise<DeadFollowerReport> {
  const { rounds, measureMs } = options;
  await using cluster = await ProcessCluster.start(binary, { count: 3 });
  const leader = await cluster.leader();
  const [dead, alive] = cluster.others(leader);
  // All writers use the leader, so that they need not reconnect when the follower is killed.
  await using writers = new Writers(
    { endpoints: [cluster.endpoint(leader)] },
    { count: 32, valueBytes: 256 },
  );
  await writers.acknowledge(warmUpPuts);
  const allUp: number[] = [];
  const oneDead: number[] = [];
  let memoryBefore = 0;
  for (let round = 1; round <= rounds; round++) {
    allUp.push(await writers.rateDuring(delay(measureMs)));
    await cluster.kill(dead!);
    oneDead.push(await writers.rateDuring(delay(measureMs)));
    const memory = residentMib(cluster.process(alive!).pid);
    if (round === 1) memoryBefore = memory;
    options.log(`round ${round}: ${allUp.at(-1)} puts/s, one dead ${oneDead.at(-1)} puts/s, ${memory} MiB`);
    cluster.restart(dead!);
    await cluster.healthy(dead!);
  }
  const growthMib = residentMib(cluster.process(alive!).pid) - memoryBefore;
  await writers.stop();
  await verifyCluster(cluster, writers, 0);
  const ratio = median(oneDead) / median(allUp);
  const report = {
    putsPerSecondAllUp: Math.round(median(allUp)),
    putsPerSecondOneDead: Math.round(median(oneDead)),
    ratio,
    growthMib,
    writesBackMs: await writesBackMs(cluster),
  };
  if (ratio < options.throughputRatioMin)
    throw new Error(`a dead follower costs throughput: ${JSON.stringify(report)}`);
  if (growthMib > options.growthMibMax) throw new Error(`memory grows: ${JSON.stringify(report)}`);
  if (report.writesBackMs > options.writesBackMsMax)
    throw new Error(`writes were back late: ${JSON.stringify(report)}`);
  return report;
}

/** The time from the death of the leader to the next acknowledged put. */
async function writesBackMs(cluster: ProcessCluster): Promise<number> {
  await using writers = new Writers(cluster.access, { count: 8, valueBytes: 256 });
  await writers.acknowledge(putsBeforeDeath);
  const leader = await cluster.leader();
  await cluster.kill(leader);
  const killedMs = performance.now();
  await writers.acknowledge(1);
  const backMs = Math.round(performance.now() - killedMs);
  cluster.restart(leader);
  await cluster.healthy(leader);
  await writers.stop();
  await verifyCluster(cluster, writers, 0);
  return backMs;
}
