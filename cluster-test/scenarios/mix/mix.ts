/** Many kinds of faults overlap, drawn from a seed, while clients of several kinds record what they see. */

import { writeFile } from "node:fs/promises";
import { setTimeout as delay } from "node:timers/promises";
import type { Access } from "../../../test/support/clients/access.js";
import { isQuietHost } from "../../../test/support/pauses.js";
import { type ClusterOptions, ProcessCluster } from "../../../test/support/processes/process-cluster.js";
import type { ServerBinary } from "../../../test/support/processes/server-binary.js";
import { Availability, windowOf } from "../../checkers/availability.js";
import { verifyCluster } from "../../checkers/verify.js";
import { FaultEnvironment } from "../../cluster/fault-environment.js";
import { argsToFollow, StandbyFailure, StandbySite } from "../../cluster/standby-site.js";
import { delayLinks } from "../../faults/degradations.js";
import type { Field } from "../../faults/kinds/kind.js";
import { upgrade } from "../../faults/kinds/restarts.js";
import { restore } from "../../faults/kinds/restore.js";
import { Restores } from "../../faults/kinds/restores.js";
import { expectRebuilds } from "../../faults/kinds/wipe.js";
import { type FaultSpan, Nemesis } from "../../faults/nemesis.js";
import { describeCluster, describeFault, type MixPlan } from "../../faults/plan.js";
import { HistoryFile } from "../../reports/history-file.js";
import { renderReport } from "../../reports/report.js";
import { Workloads, workloadNames } from "../../workloads/all.js";
import type { CheckedWorkload } from "../../workloads/chapters.js";
import { Users } from "../../workloads/users.js";
import { requestBytesMax } from "../../workloads/watches.js";
import { callMs, restClients } from "../../workloads/workload.js";
import { Writers } from "../../workloads/writers.js";
import type { Judged } from "../judged.js";
import { MixFailure } from "./failure.js";

export interface MixOptions {
  readonly plan: MixPlan;
  /** No bout begins after this time. Undefined: all bouts of the plan run. */
  readonly lastsMs?: number | undefined;
  /** The release that the members begin with, if the plan upgrades them. */
  readonly old?: ServerBinary | undefined;
  /** For the members that run etcd, if the plan has some. */
  readonly etcd?: ServerBinary | undefined;
  /** Names the run in its report and in errors. */
  readonly title: string;
  /** Where the HTML page is written, also after a failure. The whole history is beside it (`historyPathOf`). */
  readonly reportPath: string;
  readonly log: (line: string) => void;
}

export interface MixReport {
  /** Its members, and what else it has. */
  readonly cluster: string;
  /** Under load and faults, without the start and the last checks. */
  readonly minutes: number;
  readonly faults: number;
  /** Members of the cluster that were rebuilt from an empty disk. */
  readonly lostDisks: number;
  readonly revision: number;
  /** Snapshots that were restored elsewhere. */
  readonly restores: number;
  /** Restarts with the release under test, in a cluster that began with an older one. */
  readonly upgrades: number;
  /** Volumes that the cluster had to rebuild by itself. */
  readonly wipes: number;
  /** Requests that the availability check has judged. On a starved machine there are none. */
  readonly judgedRequests: number;
  /** The same for each client, and its leases. */
  readonly availability: Judged;
  /** The parts that each run has: its workloads and faults. */
  readonly judged: Judged;
  /** Reads at the standby that were compared with the primary. Undefined without a standby. */
  readonly comparedReads: number | undefined;
  /** Acknowledged writes, and the operations of each workload. */
  readonly operations: Readonly<Record<string, number>>;
}

/** A file for `npm run cluster-test -- history`. */
export function historyPathOf(reportPath: string): string {
  return `${reportPath.replace(/\.html$/, "")}-history.msgpack`;
}

const putsBetween = 20;
/** A cluster that has its share of a core has recovered from a bout long before. */
const recoveryMsUsual = 60_000;
/** Each may use the keys that begin with its name and a slash. */
const workloadUsers = ["writer", "availability", ...workloadNames];

/** Errors: MixFailure. */
export async function runMix(binary: ServerBinary, options: MixOptions): Promise<MixReport> {
  const { clockRates, setting, etcd: count, standby, linkDelayMs } = options.plan;
  await using users =
    setting.users === true
      ? await Users.prepare(setting.signedTokens === true ? "signed" : "simple")
      : undefined;
  const { etcd } = options;
  const other = etcd === undefined || count === undefined ? undefined : { binary: etcd, count };
  const extraArgs = [
    ...["--snapshot-count", "300", "--snapshot-catchup-entries", "50"],
    ...["--max-request-bytes", String(requestBytesMax), ...(users?.args ?? [])],
  ];
  const both = { binary, users, tls: setting.tls === true ? ("renewable" as const) : undefined };
  const isSelfManaged = setting.selfManaged === true;
  await using field = await startField(options.old ?? binary, {
    ...both,
    clockRates,
    other,
    isSelfManaged,
    extraArgs: [...extraArgs, ...(isSelfManaged ? selfManagedArgs(options.plan) : [])],
  });
  const { cluster, environment } = field;
  if (environment.disks === undefined)
    options.log("no disk will be full: this system cannot mount small ones");
  if (environment.faultyDisks === undefined)
    options.log("no write will fail, and a power failure takes no data: that needs Linux and cc");
  if (linkDelayMs !== undefined) delayLinks(cluster, environment.links, linkDelayMs);
  await users?.add(cluster, workloadUsers);
  // Where releases differ, the standby is upgraded first.
  await using second =
    standby &&
    (await startField(binary, {
      ...both,
      clockRates: [standby.clockRate],
      extraArgs: [...extraArgs, ...argsToFollow(cluster)],
      isStandby: true,
      isSelfManaged: false,
    }));
  const { auth } = cluster.access;
  if (auth !== undefined) second?.cluster.logInAs(auth);
  const run = new MixRun(field, second && new StandbySite(standby, second, cluster), options);
  try {
    return await run.run();
  } catch (error) {
    await run.stopAfterFailure();
    throw error;
  }
}

/** Clients and peers share a CA here, so only the names keep clients from joining. */
function selfManagedArgs({ setting, clockRates }: MixPlan): readonly string[] {
  const names = clockRates.map((_, at) => `m${at + 1}`).join();
  return ["--initial-cluster-state", "auto", ...(setting.tls ? ["--peer-cert-allowed-cn", names] : [])];
}

interface FieldOptions
  extends Pick<Field, "binary" | "users" | "isSelfManaged">,
    Pick<ClusterOptions, "extraArgs" | "other" | "tls" | "isStandby"> {
  readonly clockRates: readonly number[];
}

/** Starts a member for each clock, with the server `first`. */
async function startField(
  first: ServerBinary,
  { binary, users, isSelfManaged, clockRates, ...options }: FieldOptions,
): Promise<Field & AsyncDisposable> {
  let environment: FaultEnvironment | undefined;
  let running: ProcessCluster | undefined;
  const cluster = await ProcessCluster.start(first, {
    ...options,
    count: clockRates.length,
    behindRelays: true,
    environment: async (plan) => {
      const pidOf = (at: number) => running?.process(at).pid;
      environment = await FaultEnvironment.build(plan, { clockRates, pidOf: options.other && pidOf });
      return environment;
    },
  });
  running = cluster;
  const records = { restores: new Restores(), compactions: { before: 0 }, keptDown: new Set<number>() };
  return {
    cluster,
    environment: environment!,
    users,
    binary,
    isSelfManaged,
    ...records,
    [Symbol.asyncDispose]: () => cluster.destroy(),
  };
}

class MixRun {
  private readonly startedMs = performance.now();
  private readonly boutsBegunMs: number[] = [];
  private readonly writers: Writers;
  private readonly cluster: ProcessCluster;
  private readonly nemesis: Nemesis;
  private readonly history: HistoryFile;
  private workloads: Workloads | undefined;

  constructor(
    private readonly field: Field,
    private readonly standby: StandbySite | undefined,
    private readonly options: MixOptions,
  ) {
    this.cluster = field.cluster;
    this.nemesis = new Nemesis(field);
    const { title, reportPath } = options;
    this.history = new HistoryFile(historyPathOf(reportPath), { title, startedMs: this.startedMs });
    const load = { count: 2, valueBytes: 100, restMs: 50, putMs: callMs };
    this.writers = new Writers(this.accessOf("writer"), load);
  }

  async run(): Promise<MixReport> {
    await using client = this.cluster.connect();
    const { compactions } = this.field;
    const { history, standby } = this;
    const prefixes = workloadUsers.filter((name) => name !== "availability").map((name) => `${name}/`);
    const more = { ...(standby && { standby: () => standby.read(prefixes) }) };
    this.workloads = await Workloads.start((name) => this.accessOf(name), { compactions, history, more });
    const availability = new Availability(this.accessOf("availability"), this.workloads.go, this.options.log);
    let failure: unknown;
    let revision = 0;
    try {
      await this.bouts(availability);
      await this.stop();
      revision = await verifyCluster(this.cluster, this.writers, 0);
    } catch (error) {
      failure = error;
      await this.stopAfterFailure();
    }
    const endedMs = performance.now();
    // After a failure, the cluster may answer nothing more.
    const checked = await this.workloads.finish(failure === undefined ? client : undefined);
    await history.close();
    if (failure === undefined)
      failure = await standby?.takeOver(this.writers.acknowledged).catch((error: unknown) => error);
    await this.report([...checked, availability, this.field.restores], endedMs, failure);
    const operations = Object.fromEntries(checked.map((one) => [one.name, one.timeline.total]));
    const { acknowledged } = this.writers;
    return {
      cluster: describeCluster(this.options.plan),
      minutes: Math.round((endedMs - (this.boutsBegunMs[0] ?? endedMs)) / 6_000) / 10,
      faults: this.spans.length,
      lostDisks: this.field.environment.lostDisks,
      revision,
      restores: this.field.restores.operations.length,
      upgrades: this.nemesis.begun.filter((kind) => kind === upgrade).length,
      wipes: this.nemesis.begun.filter(({ needs }) => needs === "selfManaged").length,
      judgedRequests: availability.timeline.total,
      availability: availability.judged,
      judged: { ...this.workloads.judgedOf(checked), ...this.judgedBesideWorkloads() },
      comparedReads: standby?.comparedReads,
      operations: { writers: acknowledged.length, ...operations },
    };
  }

  private judgedBesideWorkloads(): Judged {
    const { nemesis, standby } = this;
    return {
      writers: this.writers.acknowledged.length,
      faults: this.spans.length,
      ...nemesis.leftOut,
      ...(nemesis.begun.includes(restore) && { restores: this.field.restores.operations.length }),
      ...(standby && { ...standby.nemesis.leftOut, standby: standby.comparedReads }),
    };
  }

  /** An error of a client must not hide the failure that has caused it. */
  async stopAfterFailure(): Promise<void> {
    await this.stop().catch((error: unknown) => this.options.log(`a client has failed: ${error}`));
  }

  private async stop(): Promise<void> {
    await Promise.all([this.writers.stop(), this.workloads?.stop()]);
  }

  private get spans(): readonly FaultSpan[] {
    const all = [...this.nemesis.spans, ...(this.standby?.nemesis.spans ?? [])];
    return all.sort((one, other) => one.startedMs - other.startedMs);
  }

  private accessOf(user: string): Access {
    const { cluster, users } = this.field;
    // Its reads are compared with the keys of all workloads.
    if (user === "standby") return cluster.access;
    return users?.accessOf(user, cluster.access) ?? cluster.access;
  }

  private async bouts(availability: Availability): Promise<void> {
    const { plan, lastsMs = Number.POSITIVE_INFINITY } = this.options;
    const { bouts, boutMs } = plan;
    for (const [at, bout] of bouts.entries()) {
      if (performance.now() - this.startedMs > lastsMs) return;
      this.boutsBegunMs.push(performance.now());
      const faults = bout.map(({ fault }) => describeFault(fault)).join(", ");
      this.options.log(`bout ${at + 1}: ${faults}`);
      const here = bout.filter(({ fault }) => !fault.atStandby);
      const there = bout.filter(({ fault }) => fault.atStandby);
      // The clients need the whole time, also in a bout with few faults.
      const run = () =>
        Promise.all([this.nemesis.bout(here), this.standby?.nemesis.bout(there), delay(boutMs)]);
      using _ = this.restIfLate(boutMs);
      const checkRebuilds = this.field.isSelfManaged ? await expectRebuilds(this.field) : undefined;
      const window = windowOf(here, plan);
      await (window === undefined ? run() : availability.observe(window, run));
      await this.nemesis.recover(here);
      await checkRebuilds?.();
      await this.writers.acknowledge(putsBetween);
      await this.standby?.recover(bout);
      if (this.workloads?.isBroken || availability.breaches.length > 0) {
        this.options.log("a promise is broken, so no more faults follow");
        return;
      }
    }
  }

  /**
   * This process runs the clients, and relays the members' links. On a starved host, the clients make a handshake between members take longer than
   * its timeout, again and again. So they rest while a recovery is overdue. A quiet host must recover under their load.
   */
  private restIfLate(boutMs: number): Disposable {
    let resume = (): void => {};
    const rest = (): void => {
      this.options.log("the recovery is late, so the clients rest until its end");
      resume = restClients();
    };
    const timer = isQuietHost ? undefined : setTimeout(rest, boutMs + recoveryMsUsual);
    return {
      [Symbol.dispose]() {
        clearTimeout(timer);
        resume();
      },
    };
  }

  /** Writes the page. Throws if a promise was broken. */
  private async report(
    workloads: readonly CheckedWorkload[],
    endedMs: number,
    failure: unknown,
  ): Promise<void> {
    const { title, plan, reportPath, log } = this.options;
    const page = renderReport({
      title,
      plan,
      startedMs: this.startedMs,
      endedMs,
      faults: this.spans,
      workloads,
      failure: failure === undefined ? undefined : String(failure),
    });
    await writeFile(reportPath, page);
    log(`report: ${reportPath}, history: ${historyPathOf(reportPath)}`);
    const breaches = workloads.flatMap(({ name, breaches: broken }) =>
      broken.map(({ what, operations }) => ({
        checker: name,
        what,
        atMs: operations.length === 0 ? endedMs : Math.max(...operations.map(({ startedMs }) => startedMs)),
      })),
    );
    const checker = failure instanceof StandbyFailure ? "standby" : "members";
    if (failure !== undefined) breaches.push({ checker, what: String(failure), atMs: endedMs });
    if (breaches.length === 0) return;
    throw new MixFailure(title, { breaches, boutsBegunMs: this.boutsBegunMs, cause: failure });
  }
}
