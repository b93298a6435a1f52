/**
 * A cluster of three with a standby of three, under load. Members of both are killed, then the whole primary is lost and the standby
 * takes over. What it had not got yet is counted. Then the old members come back and follow, and take over again without a loss.
 */

import { setTimeout as delay } from "node:timers/promises";
import { connect, type QuorateClient } from "../../../src/client/index.js";
import { deferred } from "../../../test/support/cleanup.js";
import {
  type ClusterPlan,
  clientEndpoint,
  clientUrl,
  type MemberPlan,
  planCluster,
  type RunningMember,
  startMember,
} from "../../../test/support/processes/cluster.js";
import type { ServerBinary } from "../../../test/support/processes/server-binary.js";
import { accepted } from "../../cluster/changing-members.js";
import { type Acknowledged, Writers } from "../../workloads/writers.js";

export interface StandbyOptions {
  readonly writers: number;
  /** Pause of a writer after each put. */
  readonly restMs: number;
  /** Acknowledged puts between two steps. */
  readonly putsBetween: number;
  readonly log: (line: string) => void;
}

export interface StandbyReport {
  readonly puts: number;
  readonly putsPerSecond: number;
  /** Age of the standby's state under load, without faults, ms. */
  readonly ageP50Ms: number;
  readonly ageP99Ms: number;
  /** Acknowledged puts that the standby did not have when the primary was lost. */
  readonly lost: number;
  /** From the command to the first write. */
  readonly promotionMs: number;
  readonly plannedMs: number;
}

const members = 3;
const waitMsMax = 60_000;
const pollMs = 20;

export async function runStandby(binary: ServerBinary, options: StandbyOptions): Promise<StandbyReport> {
  const plan = await planCluster(2 * members);
  const run = new StandbyRun(binary, plan, options);
  await using _run = deferred(() => run.destroy());
  return await run.run();
}

/** One of the two sites. */
interface Site {
  readonly plans: readonly MemberPlan[];
  readonly client: QuorateClient;
  running: RunningMember[];
}

class StandbyRun {
  private readonly sites: readonly [Site, Site];
  private writers: Writers | undefined;

  constructor(
    private readonly binary: ServerBinary,
    private readonly plan: ClusterPlan,
    private readonly options: StandbyOptions,
  ) {
    const siteOf = (plans: readonly MemberPlan[]): Site => {
      return { plans, client: connect({ endpoints: plans.map(clientEndpoint) }), running: [] };
    };
    this.sites = [siteOf(plan.members.slice(0, members)), siteOf(plan.members.slice(members))];
  }

  async run(): Promise<StandbyReport> {
    const { putsBetween, log } = this.options;
    const [first, second] = this.sites;
    await this.start(first);
    await this.start(second, first);
    const writers = this.write(first);
    await caughtUp(second.client);
    const startedMs = Date.now();
    const before = writers.acknowledged.length;
    const ages = await this.agesDuring(second, writers.acknowledge(putsBetween));
    const putsPerSecond = Math.round(
      ((writers.acknowledged.length - before) * 1_000) / (Date.now() - startedMs),
    );
    log(`${putsPerSecond} puts a second, ${ages.length} looks at the standby`);
    for (const [site, other] of [
      [first, undefined],
      [second, first],
    ] as const) {
      await this.restartOne(site, other);
      await writers.acknowledge(putsBetween);
    }
    await caughtUp(second.client);

    log("the primary is lost");
    await Promise.all(first.running.map(({ process }) => process.kill()));
    const promotionMs = await timeOf(async () => {
      await second.client.standby.promote();
      await second.client.kv.put("first write", "1");
    });
    await writers.stop();
    const lost = await this.lostOf(writers.acknowledged, second);
    log(`promoted in ${promotionMs} ms, ${lost} puts are lost`);

    await this.start(first, second);
    const later = this.write(second);
    await later.acknowledge(putsBetween);
    await caughtUp(first.client);
    const plannedMs = await timeOf(() => switchOver(first.client));
    await later.stop();
    const lostLater = await this.lostOf(later.acknowledged, first);
    if (lostLater > 0) throw new Error(`a switchover has lost ${lostLater} puts`);
    await this.compare();
    const puts = writers.acknowledged.length + later.acknowledged.length;
    const [ageP50Ms, ageP99Ms] = [0.5, 0.99].map((part) => ages[Math.floor(part * ages.length)]!);
    return { puts, putsPerSecond, ageP50Ms: ageP50Ms!, ageP99Ms: ageP99Ms!, lost, promotionMs, plannedMs };
  }

  async destroy(): Promise<void> {
    await Promise.all(this.sites.flatMap(({ running }) => running.map(({ process }) => process.kill())));
    await this.writers?.stop();
    await Promise.all(this.sites.map(({ client }) => client.close()));
    await this.plan.directory.remove();
  }

  private write({ plans }: Site): Writers {
    const { writers: count, restMs } = this.options;
    this.writers = new Writers({ endpoints: plans.map(clientEndpoint) }, { count, valueBytes: 256, restMs });
    return this.writers;
  }

  private async start(site: Site, followed?: Site): Promise<void> {
    site.running = site.plans.map((plan) => this.startOne(plan, site, followed));
    await Promise.all(site.running.map((member) => member.ready()));
  }

  private startOne(plan: MemberPlan, { plans }: Site, followed: Site | undefined): RunningMember {
    const extraArgs = followed === undefined ? [] : ["--standby-of", followed.plans.map(clientUrl).join()];
    return startMember(this.binary, plan, { members: plans, extraArgs });
  }

  /** Kills the leader, because it has the most to do, and starts it again. */
  private async restartOne(site: Site, followed: Site | undefined): Promise<void> {
    const { leader } = await site.client.maintenance.status();
    const { members: known } = await site.client.cluster.memberList();
    const name = known.find(({ ID }) => ID === leader)?.name;
    const at = site.plans.findIndex((plan) => plan.name === name);
    await site.running[at]!.process.kill();
    site.running[at] = this.startOne(site.plans[at]!, site, followed);
    await site.running[at]!.ready();
  }

  private async agesDuring({ client }: Site, work: Promise<void>): Promise<readonly number[]> {
    const ages: number[] = [];
    let isOver = false;
    const over = work.finally(() => {
      isOver = true;
    });
    while (!isOver) {
      ages.push(Number((await client.standby.status()).ageMs));
      await delay(pollMs);
    }
    await over;
    return ages.sort((a, b) => a - b);
  }

  /** Those that are there must be there in the order of their revisions: nothing is lost before something that is there. */
  private async lostOf(puts: readonly Acknowledged[], { client }: Site): Promise<number> {
    const { kvs } = await client.kv.get("writer/", { prefix: true });
    const found = new Map(
      kvs.map(({ key, value }) => [Buffer.from(key).toString(), Buffer.from(value).toString()]),
    );
    const isThere = ({ key, value }: Acknowledged): boolean => found.get(key) === value;
    const newest = Math.max(0, ...puts.filter(isThere).map(({ revision }) => revision));
    const lost = puts.filter((put) => !isThere(put));
    const hole = lost.find(({ revision }) => revision < newest);
    if (hole !== undefined) throw new Error(`${hole.key} is lost, although later writes are there`);
    return lost.length;
  }

  /** All members of the site that has taken over last are equal. */
  private async compare(): Promise<void> {
    const hashes = new Set<number>();
    for (const plan of this.sites[0].plans) {
      await using client = connect({ endpoints: [clientEndpoint(plan)], learnEndpoints: false });
      await client.kv.get("a");
      hashes.add((await client.maintenance.hashKv()).hash);
    }
    if (hashes.size > 1) throw new Error("the members have different stores");
  }
}

/** Resolves when a standby has all that was written before this call. */
export async function caughtUp(client: QuorateClient): Promise<void> {
  const nowMs = Date.now();
  for (let status = await client.standby.status(); status.timeMs < nowMs;) {
    if (Date.now() - nowMs > waitMsMax)
      throw new Error(`the standby does not catch up: ${status.problem || `it is at ${status.timeMs}`}`);
    await delay(pollMs);
    status = await client.standby.status();
  }
}

/** Under load on a busy machine, a standby that has just caught up can be too far behind again, and then refuses. */
export function switchOver({ standby }: QuorateClient): Promise<unknown> {
  const lags = (error: unknown): boolean => String(error).includes("which is too much for a switchover");
  return accepted(() => standby.promote({ afterLastWrite: true }), lags);
}

async function timeOf(work: () => Promise<unknown>): Promise<number> {
  const startedMs = performance.now();
  await work();
  return Math.round(performance.now() - startedMs);
}
