/**
 * A cluster of three with one backup directory, under load. In each round a member is killed, and then the state at an earlier
 * moment is restored in each way: from `snapshot save`, and from the directory by revision and by time. What is restored must
 * have the same keys and history as the cluster had then.
 */
import { readdir } from "node:fs/promises";
import { dirname, join } from "node:path";
import { setTimeout as delay } from "node:timers/promises";
import { connect, type QuorateClient } from "../../../src/client/index.js";
import { poll } from "../../../test/support/polling.js";
import { runToEnd } from "../../../test/support/processes/child-process.js";
import { planCluster, restoreFlagsOf, startMember } from "../../../test/support/processes/cluster.js";
import { ProcessCluster } from "../../../test/support/processes/process-cluster.js";
import type { ServerBinary } from "../../../test/support/processes/server-binary.js";
import { makeTempDir } from "../../../test/support/temp-dir.js";
import { Writers } from "../../workloads/writers.js";

export interface BackupOptions {
  readonly rounds: number;
  readonly writers: number;
  /** Acknowledged puts between two steps of a round. */
  readonly putsBetween: number;
  /** For --backup-interval. */
  readonly interval: string;
  readonly log: (line: string) => void;
}

export interface BackupReport {
  readonly acknowledged: number;
  readonly restores: number;
  readonly snapshots: number;
}

/** A state of the cluster that is compared later. */
interface Moment {
  readonly timeMs: number;
  readonly revision: bigint;
  readonly hash: number;
  readonly leases: string;
}

const members = 3;
const waitMsMax = 60_000;
const pollMs = 200;
/** Followers apply an entry a moment after the leader, and the archive has their time. */
const quietMs = 400;

export async function runBackups(binary: ServerBinary, options: BackupOptions): Promise<BackupReport> {
  await using temporary = await makeTempDir("backups");
  const directory = join(temporary.path, "backups");
  await using cluster = await ProcessCluster.start(binary, {
    count: members,
    extraArgs: [
      ...["--backup-dir", directory, "--backup-interval", options.interval, "--backup-keep", "100"],
      // The log on disk is cut often, so that a restarted member must have archived it before.
      ...["--snapshot-count", "500", "--snapshot-catchup-entries", "100"],
    ],
  });
  await using run = new BackupRun(binary, cluster, directory, options);
  return await run.run();
}

class BackupRun implements AsyncDisposable {
  private readonly client: QuorateClient;
  private readonly writers: Writers;
  private restores = 0;

  constructor(
    private readonly binary: ServerBinary,
    private readonly cluster: ProcessCluster,
    private readonly directory: string,
    private readonly options: BackupOptions,
  ) {
    this.client = connect(cluster.access);
    this.writers = new Writers(cluster.access, { count: options.writers, valueBytes: 256 });
  }

  async run(): Promise<BackupReport> {
    const { rounds, putsBetween, log } = this.options;
    await this.firstBackup();
    for (let round = 0; round < rounds; round++) {
      await this.client.leases.grant(3_000, { id: BigInt(round + 1) });
      await this.writers.acknowledge(putsBetween);
      const moment = await this.moment();
      await this.writers.acknowledge(putsBetween);
      const victim = round % members;
      await this.cluster.kill(victim);
      await this.writers.acknowledge(putsBetween);
      this.cluster.restart(victim);
      await this.cluster.healthy(victim);
      await this.compareAll(moment);
      log(`revision ${moment.revision} was restored in each way, ${this.writers.acknowledged.length} puts`);
    }
    const files = await readdir(this.directory);
    return {
      acknowledged: this.writers.acknowledged.length,
      restores: this.restores,
      snapshots: files.filter((name) => name.endsWith(".db")).length,
    };
  }

  async [Symbol.asyncDispose](): Promise<void> {
    await this.writers.stop();
    await this.client.close();
  }

  private async firstBackup(): Promise<void> {
    const hasOne = async () => ((await this.client.maintenance.status()).backup?.ageSeconds ?? -1n) >= 0n;
    await poll(hasOne, { timeoutMs: waitMsMax, pauseMs: pollMs }, () => "the cluster has saved no backup");
  }

  private async moment(): Promise<Moment> {
    this.writers.pause();
    await delay(quietMs);
    const timeMs = Date.now();
    const { header } = await this.client.kv.get("writer/", { prefix: true, countOnly: true });
    const revision = header!.revision;
    const { hash } = await this.client.maintenance.hashKv(revision);
    const leases = await leasesOf(this.client);
    await delay(quietMs);
    this.writers.resume();
    return { timeMs, revision, hash, leases };
  }

  private async compareAll(moment: Moment): Promise<void> {
    const file = join(dirname(this.directory), "saved.db");
    await this.command("etcdctl", "--endpoints", this.cluster.endpoint(0), "snapshot", "save", file);
    await this.compare(moment, { isExact: false }, file);
    await this.compare(moment, { isExact: false }, this.directory);
    const revision = String(moment.revision);
    await this.compare(moment, { isExact: true }, this.directory, "--to-revision", revision);
    const time = new Date(moment.timeMs).toISOString();
    await this.compare(moment, { isExact: true }, this.directory, "--to-time", time);
  }

  /** Restores a member of its own, and compares what it serves. `isExact`: it must have nothing after the moment. */
  private async compare(
    moment: Moment,
    { isExact }: { readonly isExact: boolean },
    ...source: readonly string[]
  ): Promise<void> {
    await using spare = await planCluster(1);
    const plan = spare.members[0]!;
    await this.command("etcdutl", "snapshot", "restore", ...source, ...restoreFlagsOf(plan));
    await using restored = startMember(this.binary, plan, { members: [plan], extraArgs: [] });
    await restored.healthy();
    await using client = connect({ endpoints: [restored.endpoint] });
    const { hash, header } = await client.maintenance.hashKv(moment.revision);
    const found = { hash, revision: header!.revision, leases: await leasesOf(client) };
    const isSame = found.revision === moment.revision && found.leases === moment.leases;
    if (hash !== moment.hash || (isExact && !isSame)) {
      const states = JSON.stringify([moment, found], (_key, value) =>
        typeof value === "bigint" ? String(value) : value,
      );
      throw new Error(`the state restored from ${source.join(" ")} is another one: ${states}`);
    }
    this.restores++;
  }

  /** Repeats a restore until the archive has reached the moment: another member may have to take over first. */
  private async command(name: string, ...args: readonly string[]): Promise<void> {
    const deadline = Date.now() + waitMsMax;
    const options = { timeoutMs: waitMsMax };
    while (true) {
      const { code, stderr } = await runToEnd(join(dirname(this.binary.path), name), args, options);
      if (code === 0) return;
      if (!stderr.includes("is newer than the backups") || Date.now() > deadline)
        throw new Error(`${name} ${args.join(" ")} ended with ${code}: ${stderr}`);
      await delay(pollMs);
    }
  }
}

async function leasesOf({ leases }: QuorateClient): Promise<string> {
  return (await leases.list()).leases
    .map(({ ID }) => ID)
    .sort()
    .join();
}
