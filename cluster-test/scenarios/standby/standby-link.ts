/**
 * The link between a cluster and its standby breaks, so that connections hang and nobody refuses them. First it is back soon. Then it stays
 * away until the primary has compacted its store and dropped the log that the standby needs, as in a long night. Meanwhile the leader
 * of the standby is killed. At last the whole primary is away for a moment, and refuses connections. The standby must say each
 * time that it is behind, and go on by itself.
 */
import { setTimeout as delay } from "node:timers/promises";
import { connect, type QuorateClient } from "../../../src/client/index.js";
import { deferred } from "../../../test/support/cleanup.js";
import {
  type ClusterPlan,
  clientEndpoint,
  type MemberPlan,
  planCluster,
  type RunningMember,
  startMember,
} from "../../../test/support/processes/cluster.js";
import type { ServerBinary } from "../../../test/support/processes/server-binary.js";
import { patienceMs, within } from "../../../test/support/within.js";
import { Links, type Route } from "../../faults/network/links.js";
import { caughtUp } from "./standby.js";

export interface StandbyLineOptions {
  /** Writes that the primary takes while the link is broken for long. */
  readonly puts: number;
  readonly log: (line: string) => void;
}

export interface StandbyLineReport {
  /** From the end of a fault until the standby had everything. */
  readonly afterShortMs: number;
  readonly afterLongMs: number;
  readonly afterLostClusterMs: number;
}

const members = 3;
const pollMs = 50;
/** So few entries stay in the log. */
const snapshotCount = 50;

export async function runStandbyLine(
  binary: ServerBinary,
  options: StandbyLineOptions,
): Promise<StandbyLineReport> {
  const plan = await planCluster(2 * members);
  const first = plan.members.slice(0, members);
  // The relays stand in front of the client ports here.
  const servers = first.map((member) => ({ ...member, peerPort: member.clientPort }));
  const link = await Links.open([plan.members[members]!, ...servers]);
  const run = new LinkRun(binary, plan, link, options);
  await using _run = deferred(() => run.destroy());
  return await run.run();
}

class LinkRun {
  private readonly first: readonly MemberPlan[];
  private readonly second: readonly MemberPlan[];
  /** Of the primary, through the link. */
  private readonly urls: readonly string[];
  private readonly running = new Map<MemberPlan, RunningMember>();
  private readonly a: QuorateClient;
  private readonly b: QuorateClient;

  constructor(
    private readonly binary: ServerBinary,
    private readonly plan: ClusterPlan,
    private readonly link: Links,
    private readonly options: StandbyLineOptions,
  ) {
    this.first = plan.members.slice(0, members);
    this.second = plan.members.slice(members);
    const ports = link.relaysOf(0).split(",");
    this.urls = ports.map((relay) => `http://127.0.0.1:${relay.split(":")[1]}`);
    this.a = connect({ endpoints: this.first.map(clientEndpoint) });
    this.b = connect({ endpoints: this.second.map(clientEndpoint) });
  }

  async run(): Promise<StandbyLineReport> {
    const { log, puts } = this.options;
    await this.start(this.first);
    await this.write(10);
    await this.start(this.second);
    await caughtUp(this.b);

    let mend = this.cut();
    await this.write(10);
    await this.saysBehind();
    mend();
    const afterShortMs = await this.goesOn();
    log(`went on ${afterShortMs} ms after a short break`);

    mend = this.cut();
    await this.write(puts);
    const { header } = await this.a.kv.get("k/0");
    await this.a.kv.compact(header!.revision);
    await this.write(2 * snapshotCount);
    await this.saysBehind();
    await this.killLeader();
    await this.saysBehind();
    mend();
    const afterLongMs = await this.goesOn();
    log(`went on ${afterLongMs} ms after a long break`);

    await Promise.all(this.first.map((member) => this.running.get(member)!.process.kill()));
    await this.saysBehind();
    await this.start(this.first);
    const afterLostClusterMs = await this.goesOn();
    log(`went on ${afterLostClusterMs} ms after the primary was back`);
    return { afterShortMs, afterLongMs, afterLostClusterMs };
  }

  async destroy(): Promise<void> {
    await Promise.all([...this.running.values()].map(({ process }) => process.kill()));
    await Promise.all([this.a.close(), this.b.close()]);
    this.link.close();
    await this.plan.directory.remove();
  }

  private async start(plans: readonly MemberPlan[]): Promise<void> {
    const started = plans.map((plan) => {
      const at = this.first.indexOf(plan);
      const extraArgs =
        at < 0
          ? ["--standby-of", this.urls.join()]
          : [
              ...["--snapshot-count", `${snapshotCount}`, "--snapshot-catchup-entries", `${snapshotCount}`],
              ...["--advertise-client-urls", this.urls[at]!],
            ];
      const cluster = at < 0 ? this.second : this.first;
      const member = startMember(this.binary, plan, { members: cluster, extraArgs });
      this.running.set(plan, member);
      return member;
    });
    await Promise.all(started.map((member) => member.ready()));
  }

  /** Returns a function that heals the link. */
  private cut(): () => void {
    const routes = this.first.flatMap((_, at): Route[] => [
      [0, at + 1],
      [at + 1, 0],
    ]);
    return this.link.cut(routes);
  }

  private async write(count: number): Promise<void> {
    for (let at = 0; at < count; at++) await this.a.kv.put(`k/${at % 20}`, `${at}`.padEnd(1_000, "x"));
  }

  private async killLeader(): Promise<void> {
    const { leader } = await this.b.maintenance.status();
    const { members: known } = await this.b.cluster.memberList({ serializable: true });
    const name = known.find(({ ID }) => ID === leader)?.name;
    const plan = this.second.find((member) => member.name === name)!;
    await this.running.get(plan)!.process.kill();
    await this.start([plan]);
  }

  /** The standby names its problem, and its age grows. */
  private async saysBehind(): Promise<void> {
    const fromMs = Date.now();
    const looks = async (): Promise<void> => {
      for (;;) {
        const all = await Promise.all(
          this.second.map((member) => this.b.standby.status({ endpoint: clientEndpoint(member) })),
        );
        const wrong = all.find(({ role, timeMs }) => role !== "standby" || Number(timeMs) > fromMs);
        if (wrong !== undefined)
          throw new Error(`a standby without a link is "${wrong.role}" and up to date`);
        if (all.some(({ problem, firstRevision }) => problem !== "" && firstRevision === 0n)) return;
        await delay(pollMs);
      }
    };
    await within(patienceMs(0), "a standby that says that it is behind", looks());
  }

  /** Returns how long the standby took to have everything again, ms. */
  private async goesOn(): Promise<number> {
    const fromMs = performance.now();
    await caughtUp(this.b);
    const tookMs = Math.round(performance.now() - fromMs);
    const [a, b] = [await this.a.maintenance.hashKv(), await this.b.maintenance.hashKv()];
    if (a.hash !== b.hash) throw new Error("the standby has another store than the primary");
    return tookMs;
  }
}
