/** Runs a drawn case (test/support/admission) on simulated members, with or without the rules against overload. */
import { latin1ToBytes } from "../../../src/base/bytes.js";
import { ProtoWriter } from "../../../src/base/protobuf/protowire.js";
import { encodeLeaseGrant } from "../../../src/core/apply/lease-requests.js";
import {
  type ClientPlan,
  type Conditions,
  type LoadCase,
  loadCaseOf,
  stallEvery,
} from "../../support/admission/load-case.js";
import { type CaseCluster, leaseTtlMs, runCase, type Seen } from "../../support/admission/run-case.js";
import {
  type Comparison,
  comparisonOf,
  timedCaseOf,
  type Verdict,
  verdictOf,
} from "../../support/admission/verdict.js";
import { encodePut } from "../clients/requests.js";
import type { CpuCosts } from "../machine/cpu.js";
import type { MemberProcess } from "../machine/member-process.js";
import { requestTimeoutMs } from "../machine/process.js";
import { Cluster, simulateScaled } from "./cluster.js";
import { Connection } from "./connection.js";
import { usualFlood } from "./options.js";
import { type OverloadBug, planted } from "./planted.js";

/** These CPUs are so slow that a few hundred calls overload them. */
const usualCpu: CpuCosts = { requestUs: 1_000, messageUs: 1_500, byteUs: 0.15, entryUs: 14_000 };
const capacity = 60;
const putUs = 1e6 / capacity;
const scale = 16;
/** A run that takes longer is stuck. */
const runUsMax = 120e6;
const lookMs = 100;

const getRequest = new ProtoWriter(16).bytesField(1, latin1ToBytes("read")).finish();
const localRequest = new ProtoWriter(16).bytesField(1, latin1ToBytes("read")).boolField(7, true).finish();

/** Only the run with rules has the `bug`. Rejects if a member fails. Only one simulation may run at a time. */
export function judgeCase(
  seed: number,
  { bug, isSuspect }: { readonly bug?: OverloadBug | undefined; readonly isSuspect: boolean },
): Promise<Verdict> {
  const compare = async (timing: number): Promise<Comparison> => {
    const loadCase = timedCaseOf(seed, timing);
    const withRules = await planted(bug, () => simulateCase(loadCase, true));
    const without = await planted("no delay of expiry", () => simulateCase(loadCase, false));
    return comparisonOf(withRules, without);
  };
  return verdictOf(loadCaseOf(seed), compare, { isSuspect });
}

export function simulateCase(loadCase: LoadCase, hasRules: boolean): Promise<Seen> {
  return simulateScaled(scale, () => new SimulatedCase(loadCase, hasRules).run());
}

class SimulatedCase implements CaseCluster {
  private readonly cpu = { ...usualCpu };
  private readonly cluster: Cluster;
  /** The leader is first. */
  private readonly members: readonly MemberProcess[];
  private readonly connections: readonly (readonly Connection[])[];
  private readonly holders: readonly Connection[];
  private conditions: Conditions | undefined;
  private callCount = 0;

  constructor(
    private readonly loadCase: LoadCase,
    private readonly hasRules: boolean,
  ) {
    const overrides = { cpu: this.cpu, admissionControl: hasRules };
    const cluster = new Cluster({ ...usualFlood, seed: loadCase.seed, cluster: overrides });
    cluster.runUntil(runUsMax, () =>
      cluster.members.every(({ running }) => (running?.core.applied ?? 0) > 7),
    );
    this.cluster = cluster;
    this.members = cluster.members.toSorted((a, b) => +(b.role === "leader") - +(a.role === "leader"));
    this.connections = loadCase.clients.map(({ members }, client) =>
      members.map((member, at) => this.connection(`10.0.1.${client}:${at + 1}`, member)),
    );
    this.holders = this.members.map((_, at) => this.connection(`10.0.2.${at}:1`, at));
  }

  run(): Seen {
    let seen: Seen | undefined;
    const { electionTerm } = this.cluster;
    const play = async (): Promise<void> => {
      for (const [lease, holder] of this.holders.entries()) {
        const grant = encodeLeaseGrant({ id: idOf(lease), ttlSeconds: leaseTtlMs / 1_000 });
        await holder.call(0, undefined, ({ services }) => services.grant(grant));
      }
      seen = await runCase(this.loadCase, this);
    };
    this.cluster.scheduler.after(0, undefined, () => void play());
    this.cluster.runUntil(runUsMax, () => seen !== undefined);
    if (seen === undefined) throw new Error(`a call or a dead lease never ended: ${this.cluster.describe()}`);
    return { ...seen, isLeaderLost: this.cluster.electionTerm > electionTerm };
  }

  capacityOf(client: number): number {
    return capacity / costOf(this.loadCase.clients[client]!);
  }

  nowMs(): number {
    return this.cluster.scheduler.nowUs / 1_000;
  }

  sleep(durationMs: number): Promise<void> {
    return new Promise((resolve) => this.cluster.scheduler.after(1_000 * durationMs, undefined, resolve));
  }

  impose(conditions: Conditions): void {
    const { cpuSlowdown, syncMs, stallMs, disksOf, distanceMs, linkBytesPerSecond } = conditions;
    const { network, scheduler } = this.cluster;
    const { changeMs, after } = this.loadCase;
    for (const name of Object.keys(usualCpu) as (keyof CpuCosts)[])
      this.cpu[name] = cpuSlowdown * usualCpu[name];
    network.conditions.distanceUs = 1_000 * Math.max(distanceMs, usualFlood.linkDelayMs);
    for (const [at, { machine }] of this.members.entries()) {
      const { disk } = machine;
      const isSlow = disksOf.includes(at);
      disk.conditions.syncUs = 1_000 * (isSlow ? syncMs : usualFlood.syncMs);
      disk.conditions.delayUs = () => (isSlow && disk.dice.below(stallEvery) === 0 ? 1_000 * stallMs : 0);
      if (linkBytesPerSecond === undefined || linkBytesPerSecond === this.conditions?.linkBytesPerSecond)
        continue;
      const untilUs =
        linkBytesPerSecond === after.linkBytesPerSecond ? runUsMax : scheduler.nowUs + 1_000 * changeMs;
      network.slowLinks.limit(machine.id, linkBytesPerSecond, untilUs);
    }
    this.conditions = conditions;
  }

  async call(client: number, connection: number): Promise<boolean> {
    const plan = this.loadCase.clients[client]!;
    const number = this.callCount++;
    if (plan.kind !== "connect") return this.send(this.connections[client]![connection]!, plan, number);
    const fresh = this.connection(`10.0.1.${client}:${number}`, plan.members[connection]!);
    const timeoutMs = plan.deadlineMs ?? requestTimeoutMs;
    const untilMs = this.nowMs() + timeoutMs;
    const isConfirmed =
      (await fresh.open(this.costUs(plan), timeoutMs, this.hasRules)) &&
      (await this.send(fresh, { ...plan, deadlineMs: untilMs - this.nowMs() }, number));
    fresh.close();
    return isConfirmed;
  }

  async renew(lease: number): Promise<boolean | undefined> {
    const answer = await this.holders[lease]!.call(0, undefined, ({ leases, services }) =>
      leases.renew(idOf(lease), services.callerOf("root")),
    );
    return typeof answer === "number" ? true : answer === "gone" ? false : undefined;
  }

  async expiry(lease: number): Promise<void> {
    const { core } = this.members[0]!.running!;
    while (core.state.leases.exists(idOf(lease))) await this.sleep(lookMs);
  }

  private async send(connection: Connection, plan: ClientPlan, number: number): Promise<boolean> {
    const { kind, valueBytes, deadlineMs } = plan;
    const body =
      kind === "put"
        ? encodePut(`key/${number % 16}`, new Uint8Array(valueBytes), { prevKv: false, lease: 0n })
        : kind === "get"
          ? getRequest
          : localRequest;
    const { cpu, loop } = connection.member;
    const answer = await connection.call(body.length, deadlineMs, ({ services }, call) => {
      if (kind === "put") return services.put(body, call);
      const read = (): Promise<Uint8Array> => {
        if (kind === "list") cpu!.spend(this.costUs(plan));
        return services.range(body, call);
      };
      return kind === "list" && this.hasRules ? loop.begin(call, read) : read();
    });
    return typeof answer !== "string";
  }

  private costUs(plan: ClientPlan): number {
    return Math.round(costOf(plan) * putUs * this.conditions!.cpuSlowdown);
  }

  private connection(peer: string, member: number): Connection {
    return new Connection(peer, this.members[member]!, this.cluster.scheduler);
  }
}

/** The CPU time of a call at its member, in small puts. */
function costOf({ kind, valueBytes }: ClientPlan): number {
  return { put: 1 + valueBytes / 32_000, get: 1, list: 4, connect: 4 }[kind];
}

function idOf(lease: number): bigint {
  return BigInt(lease + 1);
}
