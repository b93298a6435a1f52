/**
 * A cluster of an older version is upgraded member by member under load, on the same data directories. Meanwhile
 * members of both versions work together: old members lead new ones and the reverse, and they send each other
 * snapshots.
 */
import { setTimeout as delay } from "node:timers/promises";
import { deferred } from "../../../test/support/cleanup.js";
import { ProcessCluster } from "../../../test/support/processes/process-cluster.js";
import type { ServerBinary } from "../../../test/support/processes/server-binary.js";
import { verifyHashes, verifyNoErrors } from "../../checkers/verify.js";
import { verifyEqualRoles } from "../../workloads/equal-roles.js";
import { SeededData } from "../../workloads/seeded-data.js";
import { type LoadCounts, UpgradeLoad } from "../../workloads/upgrade-load.js";

export interface UpgradeOptions {
  /** The version that the cluster starts with. */
  readonly old: ServerBinary;
  /** When the leader is upgraded. */
  readonly leader: "first" | "last";
  /** Whether the members then return to the old version, under the same load and on the data that the new one has written. */
  readonly rollsBack?: boolean;
  /** Puts between two steps. The rest of the load goes on meanwhile. */
  readonly writesBetween: number;
  /**
   * Whether members truncate their logs often, so that each restarted member needs a snapshot. Requires a
   * `writesBetween` above 110.
   */
  readonly cutLogs: boolean;
  /** Limit in ms for a call that is repeated at other members until it is answered. */
  readonly callMsMax: number;
  readonly log: (line: string) => void;
}

export interface UpgradeReport extends LoadCounts {
  readonly revision: number;
  /** For each restart: the longest time in ms until a call was answered, repeated at other members. */
  readonly longestCallMs: readonly number[];
  /** Restarts after which the member received a snapshot. */
  readonly images: number;
}

/** A member that misses more than these 110 entries needs a snapshot. */
const cutLogsArgs = ["--snapshot-count", "100", "--snapshot-catchup-entries", "10"];
/**
 * A leader keeps entries for a member that answered within the last election timeout
 * (core/member/log-compaction.ts). This is three times the default timeout, because the machine may be slow.
 */
const forgottenAfterMs = 3_000;

export async function runUpgrade(binary: ServerBinary, options: UpgradeOptions): Promise<UpgradeReport> {
  await using cluster = await ProcessCluster.start(options.old, {
    count: 3,
    extraArgs: options.cutLogs ? cutLogsArgs : [],
  });
  const data = await SeededData.write(cluster);
  const load = await UpgradeLoad.begin(cluster.endpoints);
  await using _load = deferred(() => load.abandon());
  return await new UpgradeRun(binary, cluster, data, load, options).run();
}

class UpgradeRun {
  private images = 0;
  private readonly longestCallMs: number[] = [];

  constructor(
    private readonly binary: ServerBinary,
    private readonly cluster: ProcessCluster,
    private readonly data: SeededData,
    private readonly load: UpgradeLoad,
    private readonly options: UpgradeOptions,
  ) {}

  async run(): Promise<UpgradeReport> {
    const { cluster, load, options } = this;
    const leader = await cluster.leader();
    const [one, other] = cluster.others(leader) as [number, number];
    const order = options.leader === "first" ? [leader, one, other] : [one, other, leader];
    await load.progress(options.writesBetween);
    options.log(`before the upgrade, longest call ${load.takeLongestCallMs()} ms`);
    await this.restart(order[0]!, this.binary);
    await this.mixed(order[0]!, order[2]!);
    await this.restart(order[1]!, this.binary);
    await this.restart(order[2]!, this.binary);
    await load.progress(options.writesBetween);
    await verifyEqualRoles(cluster);
    if (options.rollsBack) {
      for (const at of order) await this.restart(at, options.old);
      await verifyEqualRoles(cluster);
    }
    const counts = await load.finish();
    const revision = await this.restartAll();
    verifyNoErrors(cluster);
    return {
      revision,
      images: this.images,
      longestCallMs: this.longestCallMs,
      ...counts,
    };
  }

  /** Runs one new and two old members. The new one leads if the leader is upgraded first, otherwise an old one. */
  private async mixed(upgraded: number, old: number): Promise<void> {
    const { cluster, load, options } = this;
    if (options.leader === "first") await cluster.makeLeader(upgraded);
    await load.progress(options.writesBetween);
    await verifyEqualRoles(cluster);
    await this.data.compact(cluster);
    // The old member then needs a snapshot from the new leader.
    if (options.leader === "first" && options.cutLogs) await this.restart(old, options.old);
  }

  /** Stops member `at`, waits for `writesBetween` writes, and starts it with `binary`. */
  private async restart(at: number, binary: ServerBinary): Promise<void> {
    const { cluster, load, options } = this;
    const { name } = cluster.plan(at);
    load.takeLongestCallMs();
    const { code, signal } = await cluster.stop(at);
    if (signal !== "SIGTERM") throw new Error(`${name} ended by ${signal ?? `code ${code}`}`);
    if (options.cutLogs) await delay(forgottenAfterMs);
    await load.progress(options.writesBetween);
    cluster.replaceBinary(at, binary);
    cluster.restart(at);
    await cluster.healthy(at);
    if (options.cutLogs) {
      await cluster.logged(at, "applied snapshot");
      this.images++;
    }
    await this.data.verify(cluster, at);
    const longestMs = load.takeLongestCallMs();
    this.longestCallMs.push(longestMs);
    options.log(
      `${name} runs the ${binary === options.old ? "old" : "new"} version, longest call ${longestMs} ms`,
    );
    if (longestMs > options.callMsMax) {
      throw new Error(`a call was answered after ${longestMs} ms, while ${name} was restarted`);
    }
  }

  /** Stops all members and starts them again. Returns the store's revision. */
  private async restartAll(): Promise<number> {
    const { cluster } = this;
    await using client = cluster.connect();
    const { header } = await client.kv.get("any", { countOnly: true });
    const revision = Number(header!.revision);
    const before = await verifyHashes(client, cluster.endpoints, revision);
    const members = cluster.endpoints.map((_, index) => index);
    await Promise.all(members.map((member) => cluster.stop(member)));
    for (const member of members) cluster.restart(member);
    await cluster.allHealthy();
    const after = await verifyHashes(client, cluster.endpoints, revision);
    if (after !== before) throw new Error(`the hash at revision ${revision} was ${before} and is ${after}`);
    for (const member of members) await this.data.verify(cluster, member);
    return revision;
  }
}
