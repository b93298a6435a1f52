/**
 * A cluster of three with one backup directory, under load. In each round a member is killed, and then the state at an earlier
 * moment is restored in each way: from `snapshot save`, and from the directory by revision and by time. What is restored must
 * have the same keys and history as the cluster had then.
 */
import { readdir, rm } from "node:fs/promises";
import { dirname, join } from "node:path";
import { setTimeout as delay } from "node:timers/promises";
import { connect, type QuorateClient } from "../../../src/client/index.js";
import { runToEnd } from "../../../test/support/processes/child-process.js";
import {
  type ClusterPlan,
  clientEndpoint,
  type MemberPlan,
  planCluster,
  type RunningMember,
  startMember,
} from "../../../test/support/processes/cluster.js";
import type { ServerBinary } from "../../../test/support/processes/server-binary.js";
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
  const plan = await planCluster(members + 1);
  const run = new BackupRun(binary, plan, options);
  try {
    return await run.run();
  } finally {
    await run.destroy();
  }
}

class BackupRun {
  private readonly running: RunningMember[] = [];
  private readonly directory: string;
  private readonly client: QuorateClient;
  private readonly writers: Writers;
  private restores = 0;

  constructor(
    private readonly binary: ServerBinary,
    private readonly plan: ClusterPlan,
    private readonly options: BackupOptions,
  ) {
    const endpoints = plan.members.slice(0, members).map(clientEndpoint);
    this.directory = join(plan.directory.path, "backups");
    for (let at = 0; at < members; at++) this.running.push(this.start(at));
    this.client = connect({ endpoints });
    this.writers = new Writers({ endpoints }, { count: options.writers, valueBytes: 256 });
  }

  async run(): Promise<BackupReport> {
    const { rounds, putsBetween, log } = this.options;
    await Promise.all(this.running.map((member) => member.healthy()));
    await this.firstBackup();
    for (let round = 0; round < rounds; round++) {
      await this.client.leases.grant(3_000, { id: BigInt(round + 1) });
      await this.writers.acknowledge(putsBetween);
      const moment = await this.moment();
      await this.writers.acknowledge(putsBetween);
      const victim = round % members;
      await this.running[victim]!.process.kill();
      await this.writers.acknowledge(putsBetween);
      this.running[victim] = this.start(victim);
      await this.running[victim]!.healthy();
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

  async destroy(): Promise<void> {
    await this.writers.stop();
    await this.client.close();
    await Promise.all(this.running.map(({ process }) => process.kill()));
    await this.plan.directory.remove();
  }

  private start(at: number): RunningMember {
    const { interval } = this.options;
    return startMember(this.binary, this.plan.members[at]!, {
      members: this.plan.members.slice(0, members),
      extraArgs: [
        ...["--backup-dir", this.directory, "--backup-interval", interval, "--backup-keep", "100"],
        // The log on disk is cut often, so that a restarted member must have archived it before.
        ...["--snapshot-count", "500", "--snapshot-catchup-entries", "100"],
      ],
    });
  }

  private async firstBackup(): Promise<void> {
    const deadline = Date.now() + waitMsMax;
    while (((await this.client.maintenance.status()).backup?.ageSeconds ?? -1n) < 0n) {
      if (Date.now() > deadline) throw new Error("the cluster has saved no backup");
      await delay(pollMs);
    }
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
    const file = join(this.plan.directory.path, "saved.db");
    const endpoint = clientEndpoint(this.plan.members[0]!);
    await this.command("etcdctl", "--endpoints", endpoint, "snapshot", "save", file);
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
    const plan = this.plan.members[members]!;
    await this.command("etcdutl", "snapshot", "restore", ...source, ...restoreFlagsOf(plan));
    const restored = startMember(this.binary, plan, { members: [plan], extraArgs: [] });
    try {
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
    } finally {
      await restored.process.kill();
      await rm(plan.dataDir, { recursive: true, force: true });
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

/** For a cluster of this member alone. */
export function restoreFlagsOf({ name, dataDir, peerPort }: MemberPlan): string[] {
  const peerUrl = `http://127.0.0.1:${peerPort}`;
  return [
    `--name=${name}`,
    `--data-dir=${dataDir}`,
    `--initial-cluster=${name}=${peerUrl}`,
    `--initial-advertise-peer-urls=${peerUrl}`,
  ];
}

async function leasesOf({ leases }: QuorateClient): Promise<string> {
  return (await leases.list()).leases
    .map(({ ID }) => ID)
    .sort()
    .join();
}
