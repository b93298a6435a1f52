/** Plays the clients of a case against a simulated or a real cluster. They record what they see, and judge nothing. */
import { Dice } from "../dice.js";
import { type ClientPlan, type Conditions, type LoadCase, loadMs } from "./load-case.js";

export interface CaseCluster {
  /** The calls of this client that the cluster can serve in a second, under the usual conditions. */
  capacityOf(client: number): number;
  nowMs(): number;
  sleep(durationMs: number): Promise<void>;
  impose(conditions: Conditions): void;
  /** Resolves to true if the call was confirmed in time. `client` and `connection` are places in the case's lists. */
  call(client: number, connection: number): Promise<boolean>;
  /** Resolves to false if the lease is gone, and to undefined if the keep-alive failed. */
  renew(lease: number): Promise<boolean | undefined>;
  /** Resolves when the lease has expired. */
  expiry(lease: number): Promise<void>;
}

/** Before a run, the cluster grants a lease with this TTL for each member. Keep-alives go to that member, on a connection of their own. */
export const leaseTtlMs = 3_000;
/** As in etcd's client for Go. */
const renewalMs = leaseTtlMs / 3;
/** The holder of this lease dies after the keep-alive at `deathMs`. The others live. */
const deadLease = 0;
const livingLeases = [1, 2];
const deathMs = 2_000;
/** A caller whose call has failed waits so long. */
const pauseMs = 100;

export interface SeenCall {
  readonly startedMs: number;
  readonly endedMs: number;
  readonly isConfirmed: boolean;
}

export interface Seen {
  /** The calls of each client. */
  readonly calls: readonly (readonly SeenCall[])[];
  readonly capacities: readonly number[];
  readonly leasesLost: number;
  /** True after an election that no leader asked for. Absent for real processes, whose terms do not tell it from a transfer. */
  readonly isLeaderLost?: boolean;
  /** The time from the dead holder's last keep-alive to the end of its lease. */
  readonly deadLeaseMs: number;
}

export async function runCase(loadCase: LoadCase, cluster: CaseCluster): Promise<Seen> {
  const beganMs = cluster.nowMs();
  const run: Run = { cluster, elapsedMs: () => cluster.nowMs() - beganMs };
  cluster.impose(loadCase.before);
  const [calls, kept, deadLeaseMs] = await Promise.all([
    Promise.all(loadCase.clients.map((plan, at) => play(run, plan, at, Dice.of(loadCase.seed, `${at}`)))),
    Promise.all(livingLeases.map((lease) => hold(run, lease, loadMs))),
    abandon(run),
    cluster.sleep(loadCase.changeMs).then(() => cluster.impose(loadCase.after)),
  ]);
  const capacities = loadCase.clients.map((_, at) => cluster.capacityOf(at));
  return {
    calls,
    capacities,
    leasesLost: kept.filter((isKept) => !isKept).length,
    deadLeaseMs,
  };
}

interface Run {
  readonly cluster: CaseCluster;
  elapsedMs(): number;
}

async function play(run: Run, plan: ClientPlan, client: number, dice: Dice): Promise<SeenCall[]> {
  const { cluster, elapsedMs } = run;
  const { pace, members } = plan;
  const perMs = cluster.capacityOf(client) / 1_000;
  const calls: Promise<SeenCall>[] = [];
  const call = (): Promise<SeenCall> => {
    const startedMs = elapsedMs();
    const answer = cluster.call(client, calls.length % members.length);
    calls.push(answer.then((isConfirmed) => ({ startedMs, endedMs: elapsedMs(), isConfirmed })));
    return calls.at(-1)!;
  };
  const caller = async (): Promise<void> => {
    while (elapsedMs() < loadMs) if (!(await call()).isConfirmed) await cluster.sleep(pauseMs);
  };
  await cluster.sleep(plan.fromMs);
  if (pace.kind === "closed") await Promise.all(Array.from({ length: pace.callers }, caller));
  else if (pace.kind === "burst") while (calls.length < pace.workMs * perMs) void call();
  else {
    for (let dueMs = plan.fromMs; dueMs < loadMs; dueMs += dice.exponential(1 / (pace.part * perMs))) {
      if (dueMs > elapsedMs()) await cluster.sleep(dueMs - elapsedMs());
      void call();
    }
  }
  return Promise.all(calls);
}

/** Resolves to false if the lease has expired meanwhile. */
async function hold(run: Run, lease: number, untilMs: number): Promise<boolean> {
  const { cluster, elapsedMs } = run;
  const answers = [cluster.renew(lease)];
  while (elapsedMs() < untilMs) {
    await cluster.sleep(renewalMs);
    answers.push(cluster.renew(lease));
  }
  return !(await Promise.all(answers)).includes(false);
}

async function abandon(run: Run): Promise<number> {
  const expired = run.cluster.sleep(deathMs).then(() => run.cluster.expiry(deadLease));
  const [expiredMs] = await Promise.all([expired.then(run.elapsedMs), hold(run, deadLease, deathMs)]);
  return expiredMs - deathMs;
}
