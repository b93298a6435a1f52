/**
 * One day of a whole control plane of Kubernetes on three members. Deployments roll while members are restarted, killed and
 * upgraded. Then they roll without faults: half of them to warm the members, and the other half to measure their CPU time.
 * At the end, the disk of the leader stalls.
 */
import { setTimeout as delay } from "node:timers/promises";
import { patienceMs } from "../../../test/support/patience.js";
import { cpuSeconds } from "../../../test/support/processes/proc.js";
import { ProcessCluster } from "../../../test/support/processes/process-cluster.js";
import type { ServerBinary } from "../../../test/support/processes/server-binary.js";
import type { KubernetesPrograms } from "../../../test/support/tools/kubernetes.js";
import { within } from "../../../test/support/within.js";
import { verifyAgreement } from "../../checkers/verify.js";
import { delaySyncs, stalledSyncMs, straceRefusal } from "../../faults/degradations.js";
import { KubeApiServer } from "./api-server.js";
import { ConfigMaps } from "./config-maps.js";
import { type ControllerName, Controllers } from "./controllers.js";
import { Fleet, type FleetSize } from "./fleet.js";
import { Kwok, type KwokProgram } from "./kwok.js";
import type { LeadFigures } from "./leads.js";
import { checkOutcome } from "./outcome.js";

export interface DayOptions {
  /** The server that the members begin with. */
  readonly first: ServerBinary;
  /** The server that they are upgraded to. */
  readonly upgraded: ServerBinary;
  readonly kubernetes: KubernetesPrograms;
  readonly kwok: KwokProgram;
  readonly size: FleetSize;
  readonly log: (line: string) => void;
}

export interface Cost {
  /** Those that the API server sent to the store. */
  readonly requests: number;
  /** CPU time of all three members together. */
  readonly cpuMsPerRequest: number;
}

export interface DayReport extends Cost {
  readonly leads: Readonly<Record<ControllerName, LeadFigures>>;
  /** How often a controller gave up its lead while the leader's disk stalled. Undefined if this machine cannot stall one. */
  readonly lossesInStall: number | undefined;
  /** Completed rollouts. */
  readonly rolls: number;
  /** Acknowledged changes of ConfigMaps during the faults. */
  readonly changes: number;
  /** How often the API server could not resume a watch. The check of that watch then starts from a new list. */
  readonly relists: number;
  /** Failed requests of kwok. Unlike a kubelet it does not retry, so the scenario changes an annotation of the object to wake it. */
  readonly kwokReminders: number;
  readonly revision: number;
}

interface Fault {
  readonly kind: "restarted" | "killed" | "upgraded";
  readonly role: "leader" | "follower";
}

/** There are kills before, between and after the upgrades. The last member is upgraded whichever role it has. */
const faults: readonly Fault[] = [
  { kind: "killed", role: "leader" },
  { kind: "restarted", role: "follower" },
  { kind: "upgraded", role: "follower" },
  { kind: "upgraded", role: "leader" },
  { kind: "killed", role: "follower" },
  { kind: "upgraded", role: "follower" },
  { kind: "restarted", role: "leader" },
  { kind: "killed", role: "leader" },
];

/** Changes of one ConfigMap while a member is down. */
const changesWhileDown = 10;

/** Twice the time for which a controller tries to renew its Lease. */
const stallMs = 20_000;

const serverArgs = [
  // The default of five minutes is longer than the day.
  "--etcd-compaction-interval=1m",
  // The checks need every event of these two. The cache of the API server forgets its events whenever its own watch fails.
  "--watch-cache-sizes=configmaps#0,leases.coordination.k8s.io#0",
  // Pods on paper need no token.
  "--disable-admission-plugins=ServiceAccount",
];

export async function runDay(options: DayOptions): Promise<DayReport> {
  await using cluster = await ProcessCluster.start(options.first, { count: 3 });
  const program = options.kubernetes.paths["kube-apiserver"];
  await using server = await KubeApiServer.start(program, cluster.endpoints, { args: serverArgs });
  const report = await new Day(cluster, server, await server.writeKubeconfig(), options).run();
  // It compacts the store, which would change the hashes.
  await server.stop();
  return { ...report, revision: await verifyAgreement(cluster) };
}

class Day {
  private readonly controllers: Controllers;
  private readonly kwok: Kwok;
  private readonly fleet: Fleet;
  private readonly startedMs = performance.now();
  private readonly upgradedMembers = new Set<number>();

  constructor(
    private readonly cluster: ProcessCluster,
    private readonly server: KubeApiServer,
    kubeconfig: string,
    private readonly options: DayOptions,
  ) {
    this.controllers = new Controllers(options.kubernetes, server, kubeconfig, (line) => this.log(line));
    this.kwok = new Kwok(options.kwok, server, kubeconfig);
    this.fleet = new Fleet(server, options.size);
  }

  async run(): Promise<Omit<DayReport, "revision">> {
    const { controllers, kwok, fleet } = this;
    try {
      await this.wait("the first leaders", controllers.renewed());
      await this.wait("the first pods", fleet.create());
      this.log("all pods run");
      const changes = await this.rollWithFaults();
      await this.rollHalf("the rolls that warm the members");
      const cost = await this.rollHalf("the measured rolls");
      await this.wait("the last renewals", controllers.renewed());
      const leads = controllers.figures();
      const lossesInStall = await this.stallLeader();
      await Promise.all([controllers.stop(), kwok.stop()]);
      await using store = this.cluster.connect();
      checkOutcome(await within(patienceMs, "the last events", fleet.outcome(store)));
      const counts = { rolls: fleet.rolled, changes, relists: fleet.relists, kwokReminders: kwok.reminders };
      return { ...cost, leads, lossesInStall, ...counts };
    } finally {
      fleet.stop();
      await Promise.all([controllers.stop(), kwok.stop()]);
    }
  }

  /** Returns the number of acknowledged changes of ConfigMaps. Throws if one is lost. */
  private async rollWithFaults(): Promise<number> {
    const { cluster, fleet } = this;
    using maps = await ConfigMaps.start(this.server, 1);
    let isOver = false;
    const rolling = fleet.rollWhile(() => !isOver);
    const progress = (): Promise<void> =>
      this.wait("a new pod", Promise.race([rolling, fleet.nextPodRuns()]));
    try {
      await progress();
      for (const [step, fault] of faults.entries()) {
        const at = await this.takeDown(fault);
        await this.wait("changes without a member", maps.write(`fault-${step}`, changesWhileDown), at);
        await this.wait("renewals without a member", this.controllers.renewed(), at);
        cluster.restart(at);
        await cluster.healthy(at);
        await progress();
      }
      isOver = true;
      const changes = await maps.check();
      await this.wait("the last rolls with faults", rolling);
      this.log(`the faults are over, and all ${changes} changes of ConfigMaps are there`);
      return changes;
    } finally {
      isOver = true;
    }
  }

  /** Returns how often controllers gave up their lead meanwhile. */
  private async stallLeader(): Promise<number | undefined> {
    const { cluster, controllers } = this;
    const refusal = straceRefusal();
    if (refusal !== undefined) {
      this.log(`no disk stalls: ${refusal}`);
      return undefined;
    }
    const losses = (): number =>
      Object.values(controllers.figures()).reduce((sum, one) => sum + one.losses, 0);
    const before = losses();
    const leader = await cluster.leader();
    this.log(`the disk of ${cluster.plan(leader).name} stalls, the leader`);
    const heal = await delaySyncs(cluster, leader, stalledSyncMs);
    try {
      await this.wait("the end of the stall", delay(stallMs));
    } finally {
      await heal();
    }
    await this.wait("renewals after the stall", controllers.renewed());
    return losses() - before;
  }

  /** Returns the member, which has ended. */
  private async takeDown({ kind, role }: Fault): Promise<number> {
    const { cluster, upgradedMembers } = this;
    const leader = await cluster.leader();
    const preferred =
      role === "leader" ? [leader, ...cluster.others(leader)] : [...cluster.others(leader), leader];
    const at = preferred.find((member) => kind !== "upgraded" || !upgradedMembers.has(member))!;
    this.log(`${cluster.plan(at).name} is ${kind}, ${at === leader ? "the leader" : "a follower"}`);
    if (kind === "killed") await cluster.kill(at);
    else await cluster.stop(at);
    if (kind === "upgraded") {
      upgradedMembers.add(at);
      cluster.replaceBinary(at, this.options.upgraded);
    }
    return at;
  }

  private async rollHalf(what: string): Promise<Cost> {
    const before = await this.totals();
    await this.wait(what, this.fleet.rollNext(Math.ceil(this.options.size.deployments / 2)));
    const after = await this.totals();
    const requests = after.requests - before.requests;
    if (!(requests > 0)) throw new Error("the metrics of the API server count no requests to the store");
    const cpuMsPerRequest = Number(((after.cpuMs - before.cpuMs) / requests).toFixed(3));
    this.log(`${what}: ${requests} requests, ${cpuMsPerRequest} ms of CPU time for each`);
    return { requests, cpuMsPerRequest };
  }

  private async totals(): Promise<{ readonly requests: number; readonly cpuMs: number }> {
    const { cluster } = this;
    const { body } = await this.server.insist("GET", "/metrics");
    const counts = [...String(body).matchAll(/^etcd_request_duration_seconds_count\{.*\} (\S+)$/gm)];
    return {
      requests: counts.reduce((sum, [, count]) => sum + Number(count), 0),
      cpuMs: cluster.endpoints.reduce((sum, _, at) => sum + 1_000 * cpuSeconds(cluster.process(at).pid), 0),
    };
  }

  /** Rejects at once if a program or a watch fails meanwhile, or if a member other than `down` has ended. */
  private async wait(what: string, done: Promise<void>, down?: number): Promise<void> {
    const { cluster, controllers, kwok, fleet } = this;
    const members = cluster.endpoints.flatMap((_, at) => (at === down ? [] : [cluster.process(at)]));
    const deaths = members.map(async ({ exited, stderr }) => {
      await exited;
      throw new Error(`a member has ended:\n${stderr.tail(20)}`);
    });
    try {
      await within(
        patienceMs,
        what,
        Promise.race([done, controllers.ended, kwok.ended, fleet.ended, ...deaths]),
      );
    } catch (error) {
      this.log(`failed in the wait for ${what}; not complete:\n${fleet.unfinished()}`);
      throw error;
    }
  }

  private log(line: string): void {
    this.options.log(`${((performance.now() - this.startedMs) / 1_000).toFixed(0)} s: ${line}`);
  }
}
