/**
 * A standby is killed at one step after the other: while it takes its first snapshot, between the snapshot and the log, while it
 * follows, in a promotion, right after it, and on the failback. Started again, it must end with the store of the other cluster.
 *
 * Each step of a standby is a write to its log. So it is killed at the first of these writes, at the second, and so on.
 */
import { rm } from "node:fs/promises";
import { setTimeout as delay } from "node:timers/promises";
import type { FailpointName } from "../../../src/base/etcd/failpoint.js";
import { connect, type QuorateClient } from "../../../src/client/index.js";
import { deferred } from "../../../test/support/cleanup.js";
import { TestProcess } from "../../../test/support/processes/child-process.js";
import {
  type ClusterPlan,
  clientEndpoint,
  clientUrl,
  type MemberPlan,
  memberArgs,
  planCluster,
  RunningMember,
} from "../../../test/support/processes/cluster.js";
import { RemoteFailpoints } from "../../../test/support/processes/remote-failpoints.js";
import type { ServerBinary } from "../../../test/support/processes/server-binary.js";
import { patienceMs, within } from "../../../test/support/within.js";
import { accepted } from "../../cluster/changing-members.js";
import { caughtUp, switchOver } from "./standby.js";

export interface StandbyCrashesOptions {
  /** A standby is killed after so many writes to its log, in one attempt after the other. */
  readonly saves: readonly number[];
  readonly log: (line: string) => void;
}

export interface StandbyCrashesReport {
  /** Deaths of a new standby before it had the store, and later. */
  readonly inImage: number;
  readonly later: number;
  readonly inPromotion: number;
  readonly onTheWayBack: number;
}

/** Some parts of standbyLimits.partBytes. */
const keys = 40;
const valueBytes = 30_000;
const restMs = 5;

export async function runStandbyCrashes(
  binary: ServerBinary,
  options: StandbyCrashesOptions,
): Promise<StandbyCrashesReport> {
  const plan = await planCluster(2);
  const run = new CrashRun(binary, plan, options);
  await using _run = deferred(() => run.destroy());
  return await run.run();
}

/** Follows the runbook for a standby that crashed in a switchover. Whether the primary was demoted by then depends on timing. */
export async function repeatSwitchover(client: QuorateClient): Promise<void> {
  await switchOver(client).catch((error: Error) => {
    if (!error.message.endsWith("complete the switchover: quorate standby promote")) throw error;
    return client.standby.promote();
  });
}

/** A cluster of one member. */
interface Site {
  readonly plan: MemberPlan;
  readonly client: QuorateClient;
  readonly failpoints: RemoteFailpoints;
  running: RunningMember | undefined;
}

class CrashRun {
  private sites: readonly Site[] = [];
  private readonly died = { inImage: 0, later: 0, inPromotion: 0, onTheWayBack: 0 };
  private count = 0;

  constructor(
    private readonly binary: ServerBinary,
    private readonly plan: ClusterPlan,
    private readonly options: StandbyCrashesOptions,
  ) {}

  async run(): Promise<StandbyCrashesReport> {
    const { saves, log } = this.options;
    this.sites = await Promise.all(
      this.plan.members.map(async (plan) => {
        const client = connect({ endpoints: [clientEndpoint(plan)], learnEndpoints: false });
        return { plan, client, failpoints: await RemoteFailpoints.choosePort(), running: undefined };
      }),
    );
    const [active, standby] = this.sites as [Site, Site];
    await this.start(active);
    await this.fill(active);
    for (const save of saves) {
      await standby.running?.process.kill();
      await rm(standby.plan.dataDir, { recursive: true, force: true });
      await this.dieAt(save, standby, active);
      const hadStore = standby.running!.process.stderr.text.includes("completed the resync of the store");
      this.died[hadStore ? "later" : "inImage"]++;
      await this.followAgain(standby, active);
      log(`killed at write ${save}, ${hadStore ? "while it followed" : "before it had the store"}`);
    }
    for (const [at, save] of saves.entries()) {
      await this.promote(standby, active, { write: 1 + (at % 2), afterLastWrite: false });
      await this.dieAt(save, active, standby);
      await this.followAgain(active, standby);
      log(`promoted, and the old cluster came back, killed at write ${save}`);

      await this.promote(active, standby, { write: 1 + (at % 3), afterLastWrite: true });
      await standby.running!.process.kill();
      await this.dieAt(save, standby, active);
      await this.followAgain(standby, active);
      this.died.onTheWayBack += 2;
      log(`changed back without a loss, killed at write ${save}`);
    }
    return this.died;
  }

  async destroy(): Promise<void> {
    await Promise.all(this.sites.map(({ running }) => running?.process.kill()));
    await Promise.all(this.sites.map(({ client }) => client.close()));
    await this.plan.directory.remove();
  }

  private async fill({ client }: Site): Promise<void> {
    const { ID: lease } = await client.leases.grant(6_000);
    for (let at = 0; at < keys; at++)
      await client.kv.put(`key/${at % 30}`, `${at}`.padEnd(valueBytes, "x"), at % 3 === 0 ? { lease } : {});
    await client.auth.roleAdd("reader");
    await client.auth.userAdd("ann", { password: "pw" });
    await client.auth.userGrantRole("ann", "reader");
    await client.kv.compact(12);
  }

  /** Returns the key. */
  private async put({ client }: Site): Promise<string> {
    const key = `later/${this.count++}`;
    await client.kv.put(key, "1");
    return key;
  }

  private async start(site: Site, followed?: Site, env: Record<string, string> = {}): Promise<void> {
    const { plan, failpoints } = site;
    const args = [
      ...memberArgs(this.binary, plan, [plan]),
      ...(followed === undefined ? [] : ["--standby-of", clientUrl(followed.plan)]),
    ];
    const process = new TestProcess(this.binary.path, args, { env: { ...failpoints.env, ...env } });
    site.running = new RunningMember(plan, process);
    if (Object.keys(env).length === 0) await site.running.ready();
  }

  /** Starts a standby that is killed after `save` writes to its log. */
  private async dieAt(save: number, site: Site, followed: Site): Promise<void> {
    const name: FailpointName = save % 2 === 0 ? "raftBeforeSave" : "raftAfterSave";
    await this.start(site, followed, { GOFAIL_FAILPOINTS: `${name}=${save}*off->panic` });
    const { process } = site.running!;
    const death = within(patienceMs(0), `the death at write ${save}`, process.exited);
    while (process.running) await Promise.race([death, this.put(followed).then(() => delay(restMs))]);
    await death;
  }

  private async followAgain(site: Site, followed: Site): Promise<void> {
    await this.start(site, followed);
    await caughtUp(site.client);
    await compare(site, followed);
  }

  /** The old primary returns while the promoted site is down. It accepts writes, which it drops when it follows that site. */
  private async diverge(site: Site): Promise<void> {
    await this.start(site);
    for (let more = 0; more < 5; more++) await accepted(() => this.put(site));
    await site.running!.process.kill();
  }

  /** Promotes a standby that is killed at a write to its log after the command, and once more after its promotion. */
  private async promote(
    site: Site,
    followed: Site,
    { write, afterLastWrite }: { readonly write: number; readonly afterLastWrite: boolean },
  ): Promise<void> {
    const { client, failpoints } = site;
    const last = await this.put(followed);
    await caughtUp(client);
    if (!afterLastWrite) await followed.running!.process.kill();
    await failpoints.crashAt(write % 2 === 0 ? "raftBeforeSave" : "raftAfterSave", write);
    await client.standby.promote({ afterLastWrite }).catch(() => undefined);
    await within(patienceMs(0), "the death in a promotion", site.running!.process.exited);
    this.died.inPromotion++;
    await this.start(site, followed);
    const { role } = await client.standby.status();
    if (role === "standby") await (afterLastWrite ? repeatSwitchover(client) : client.standby.promote());
    await site.running!.process.kill();
    if (!afterLastWrite) await this.diverge(followed);
    await this.start(site, followed);
    // In its first seconds, it asks whether another cluster has taken its place meanwhile.
    const { kvs } = await accepted(() => client.kv.get(last));
    if (kvs.length === 0) throw new Error(`${last} is lost after a promotion`);
    await this.put(site);
  }
}

async function compare(...sites: readonly Site[]): Promise<void> {
  const [a, b] = await Promise.all(
    sites.map(async ({ client }) => {
      const { hash, hashRevision, compactRevision } = await client.maintenance.hashKv();
      const { leases } = await client.leases.list();
      const { users } = await client.auth.userList();
      const { roles } = await client.auth.roleList();
      return [hash, hashRevision, compactRevision, leases.map(({ ID }) => ID), users, roles].join();
    }),
  );
  if (a !== b) throw new Error(`the two clusters have different stores:\n${a}\n${b}`);
}
