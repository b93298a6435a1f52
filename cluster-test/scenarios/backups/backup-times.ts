/**
 * A cluster of three saves to a bucket with a short retention, under writes, and meets one fault in each round. The bucket is copied after
 * each round. At the end, random times are restored from these copies.
 */
import { type Random, seededRandom } from "../../../src/base/prng.js";
import { nameResolutionMs } from "../../../src/extensions/backups/storage/backup-files.js";
import { MemoryBucket } from "../../../test/support/network/memory-bucket.js";
import type { ServerBinary } from "../../../test/support/processes/server-binary.js";
import { Testbed } from "../../cluster/testbed.js";
import { Writers } from "../../workloads/writers.js";
import type { Scenario } from "../scenario.js";
import { archived, drawVictim, faults, type Site } from "./faults.js";
import { applyLagMsMax, contentOf, judge, type Model, type Outcome, restoreTo } from "./restores.js";

export interface TrialOptions {
  readonly seed: number;
  readonly rounds: number;
  /** Names of faults. All occur before one is repeated. */
  readonly kinds: readonly string[];
  readonly faultMsMax: number;
  readonly log: (line: string) => void;
}

interface Round {
  readonly objects: ReadonlyMap<string, Buffer>;
  readonly keptSinceMs: number;
  readonly timesMs: readonly number[];
}

const keptMs = 45_000;

export const backupTimes: Scenario = {
  name: "backup-times",
  about:
    "kills, partitions and bucket outages, drawn from --seed: a restore to a random time has the writes until then, or names what it lacks",
  run: ({
    binary,
    log,
    rounds = 12,
    seed = Date.now() % 1_000_000_000,
    faults: kinds = Object.keys(faults),
  }) => runBackupTimes(binary, { seed, rounds, kinds, faultMsMax: 25_000, log }),
};

export async function runBackupTimes(
  binary: ServerBinary,
  options: TrialOptions,
): Promise<Record<Outcome, number>> {
  if (!options.kinds.every((kind) => kind in faults))
    throw new Error(`the faults are ${Object.keys(faults).join(", ")}`);
  options.log(`seed ${options.seed}`);
  using bucket = await MemoryBucket.start();
  const extraArgs = [
    `--backup-dir=${bucket.url}`,
    "--backup-interval=15s",
    "--backup-keep=1",
    `--backup-max-age=${keptMs}ms`,
  ];
  await using testbed = await Testbed.start(binary, {
    count: 3,
    extraArgs,
    hasRelays: true,
    env: bucket.env,
  });
  const { cluster, links } = testbed;
  const { rounds, model } = await runRounds({ cluster, links, bucket }, options);
  // Its members would change the bucket.
  await cluster.killAll();
  const counts = { exact: 0, rough: 0, expired: 0, gap: 0 };
  for (const { objects, keptSinceMs, timesMs } of rounds) {
    bucket.objects = new Map(objects);
    for (const timeMs of timesMs) {
      const outcome = judge(await restoreTo(timeMs, binary, bucket), timeMs, keptSinceMs, model);
      options.log(`${new Date(timeMs).toISOString()}: ${outcome}`);
      counts[outcome]++;
    }
  }
  if (counts.exact + counts.rough === 0) throw new Error("no time could be restored");
  return counts;
}

async function runRounds(site: Site, options: TrialOptions): Promise<{ rounds: Round[]; model: Model }> {
  const { cluster, bucket } = site;
  const random = seededRandom(options.seed);
  const writers = new Writers(cluster.access, { count: 3, valueBytes: 32, restMs: 100, putMs: 10_000 });
  /** Returns a time that the archive has passed. */
  const settle = async (): Promise<number> => {
    const nowMs = Date.now();
    await writers.acknowledge(20);
    await archived(bucket, writers.acknowledged.at(-1)!.revision);
    return nowMs;
  };
  const rounds: Round[] = [];
  try {
    await settle();
    const firstMs = Date.now() + nameResolutionMs;
    for (const due: string[] = []; rounds.length < options.rounds;) {
      if (due.length === 0) due.push(...options.kinds);
      const kind = due.splice(random.below(due.length), 1)[0]!;
      const at = await drawVictim(site, random);
      const [beganMs, forMs] = [Date.now(), between(2 * applyLagMsMax, options.faultMsMax, random)];
      options.log(`${new Date(beganMs).toISOString()}: ${kind} for ${forMs} ms, member ${at}`);
      await faults[kind]!(site, at, forMs);
      await cluster.restartAll();
      const endMs = await settle();
      // People choose times next to an incident.
      const timesMs = [firstMs, Math.max(firstMs, beganMs), beganMs + forMs / 2].map((fromMs) =>
        between(fromMs, endMs, random),
      );
      rounds.push({ objects: new Map(bucket.objects), keptSinceMs: Date.now() - keptMs, timesMs });
    }
  } finally {
    await writers.stop();
  }
  await using client = cluster.connect();
  return { rounds, model: { acknowledged: writers.acknowledged, last: await contentOf(client) } };
}

function between(from: number, to: number, random: Random): number {
  return Math.floor(from + random.fraction() * (to - from));
}
