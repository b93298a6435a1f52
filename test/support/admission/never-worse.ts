/**
 * Compares what the clients of one case saw with and without the rules against overload. The rules must never be worse than none:
 *
 * 1. Under any load, a light client fails no more calls and waits not clearly longer. No lease or leader is lost, and no dead lease ends later.
 * 2. Under a load that the cluster serves without the rules, that also holds for a heavy client without a heavy rival.
 * 3. Heavy rivals share, so one of them may wait longer. But under such a load no time is wasted. By each second, each has had 70 % of the
 *    lesser of its work without the rules and its equal share of all work without them. The cluster has done 70 % of its total.
 *
 * A client is light if it asks for no more than its equal share. Work is counted in seconds of the cluster's capacity.
 */
import { leaseTtlMs, type Seen, type SeenCall } from "./run-case.js";

/** An ideal scheduler gives 1. This figure may only rise. */
const workPartMin = 0.7;
/** What "clearly longer" means for a mean wait, and for the time by which a dead lease outlasts its TTL. */
const clearly = { factor: 1.5, waitMs: 250, expiryMs: 1_000 } as const;
/**
 * Two runs without rules differ by so much. Where calls fail in both, chance decides how many. And calls end in batches, so one batch can end
 * just before a full second in one run, and just after it in the other.
 */
const chance = { failedPart: 0.02, failedCalls: 2, workSeconds: 0.1 } as const;

export interface Harm {
  readonly kind: "failures" | "wait" | "lost lease" | "lost leader" | "late expiry" | "share" | "total";
  /** Undefined for a lease, for the leader, and for the cluster's total. */
  readonly client: number | undefined;
  readonly text: string;
}

/** Throws unless each client has made a call in both runs. */
export function harmsOf(withRules: Seen, without: Seen): Harm[] {
  const runs = [withRules, without];
  const clients = [...without.calls.keys()];
  if (clients.length === 0 || runs.some(({ calls }) => clients.some((client) => !calls[client]?.length)))
    throw new Error("nothing to judge: each client must have made a call in both runs");
  const heavy = clients.filter((client) => !isLight(client, runs));
  const isServed = without.leasesLost === 0 && failedOf(without.calls.flat()) === 0;
  const harms = livenessHarms(withRules, without);
  for (const client of clients) {
    if (!heavy.includes(client)) harms.push(...callHarms(client, 0, withRules, without));
    else if (isServed) {
      // A rival whose last call has ended is none any more.
      const rivalCalls = runs.flatMap(({ calls }) =>
        heavy.flatMap((at) => (at === client ? [] : calls[at]!)),
      );
      harms.push(...callHarms(client, lastEndMs(rivalCalls), withRules, without));
    }
  }
  return isServed && heavy.length > 1 ? [...harms, ...wastedTime(heavy, withRules, without)] : harms;
}

/** Judges the calls that start from `fromMs` on. */
function callHarms(client: number, fromMs: number, withRules: Seen, without: Seen): Harm[] {
  const callsOf = ({ calls }: Seen) => calls[client]!.filter(({ startedMs }) => startedMs >= fromMs);
  const [calls, control] = [callsOf(withRules), callsOf(without)];
  if (calls.length === 0 || control.length === 0) return [];
  // A closed loop makes more calls where they end sooner.
  const asMany = Math.max(1, calls.length / control.length) * failedOf(control);
  const failedMax = asMany === 0 ? 0 : asMany + chance.failedPart * calls.length + chance.failedCalls;
  return [
    ...above("failures", client, failedOf(calls), failedMax),
    ...above("wait", client, meanWaitMs(calls), clearly.factor * meanWaitMs(control) + clearly.waitMs),
  ];
}

function livenessHarms(withRules: Seen, without: Seen): Harm[] {
  const lateMs = clearly.factor * Math.max(0, without.deadLeaseMs - leaseTtlMs) + clearly.expiryMs;
  return [
    ...above("lost lease", undefined, withRules.leasesLost, without.leasesLost),
    ...(withRules.isLeaderLost && !without.isLeaderLost
      ? [harm("lost leader", undefined, "in an election")]
      : []),
    ...above("late expiry", undefined, withRules.deadLeaseMs, leaseTtlMs + lateMs),
  ];
}

function above(kind: Harm["kind"], client: number | undefined, figure: number, bound: number): Harm[] {
  return figure > bound ? [harm(kind, client, `${Math.round(figure)}, tolerated ${Math.floor(bound)}`)] : [];
}

function harm(kind: Harm["kind"], client: number | undefined, figures: string): Harm {
  return { kind, client, text: `${client === undefined ? "" : `client ${client}: `}${kind} ${figures}` };
}

/** Reports the first second by which a rival, or the cluster, has had too little work. */
function wastedTime(rivals: readonly number[], withRules: Seen, without: Seen): Harm[] {
  const endsMs = secondEndsMs([withRules, without]);
  const dueBy = (endMs: number, client: number | undefined): number => {
    if (client === undefined) return workBy(endMs, without);
    // No scheduler can give a client a share of the work before its first call.
    const allWork = workBy(endMs, without) - workBy(without.calls[client]![0]!.startedMs, without);
    return Math.min(workBy(endMs, without, client), allWork / without.calls.length);
  };
  return [...rivals, undefined].flatMap((client) => {
    const endMs = endsMs.find(
      (ms) => workBy(ms, withRules, client) + chance.workSeconds < workPartMin * dueBy(ms, client),
    );
    if (endMs === undefined) return [];
    const percent = Math.floor((100 * workBy(endMs, withRules, client)) / dueBy(endMs, client));
    return [harm(client === undefined ? "total" : "share", client, `${percent} % by ${endMs} ms`)];
  });
}

/** True if the client never asks for more in one second than an equal share of what the better run serves in it. */
function isLight(client: number, runs: readonly Seen[]): boolean {
  // The bystander asks for little, whatever is served.
  if (client === 0) return true;
  return secondEndsMs(runs).every((endMs) => {
    const fromMs = endMs - 1_000;
    const served = Math.max(...runs.map((run) => workBy(endMs, run) - workBy(fromMs, run)));
    return runs.every(({ calls, capacities }) => {
      const asked = calls[client]!.filter(({ startedMs }) => startedMs >= fromMs && startedMs < endMs);
      return asked.length / capacities[client]! <= served / calls.length;
    });
  });
}

/** The end of each second, until all calls have ended. */
function secondEndsMs(runs: readonly Seen[]): number[] {
  const lastMs = lastEndMs(runs.flatMap(({ calls }) => calls.flat()));
  return Array.from({ length: Math.floor(lastMs / 1_000) + 1 }, (_, second) => 1_000 * (second + 1));
}

/** The confirmed work of one client, or of all. */
function workBy(endMs: number, { calls, capacities }: Seen, client?: number): number {
  const workOf = (at: number): number =>
    calls[at]!.filter(({ isConfirmed, endedMs }) => isConfirmed && endedMs < endMs).length / capacities[at]!;
  return client === undefined ? calls.reduce((sum, _, at) => sum + workOf(at), 0) : workOf(client);
}

function lastEndMs(calls: readonly SeenCall[]): number {
  return calls.reduce((lastMs, { endedMs }) => Math.max(lastMs, endedMs), 0);
}

function failedOf(calls: readonly SeenCall[]): number {
  return calls.filter(({ isConfirmed }) => !isConfirmed).length;
}

function meanWaitMs(calls: readonly SeenCall[]): number {
  return calls.reduce((sum, { startedMs, endedMs }) => sum + endedMs - startedMs, 0) / calls.length;
}

export function describeSeen({ calls, leasesLost, isLeaderLost, deadLeaseMs }: Seen): string {
  const clients = calls.map(
    (own) => `${failedOf(own)} of ${own.length} failed, ${Math.round(meanWaitMs(own))} ms`,
  );
  return [
    ...clients,
    `${leasesLost} leases lost, the dead one ends after ${Math.round(deadLeaseMs)} ms`,
    ...(isLeaderLost ? ["the leader is lost"] : []),
  ].join(" | ");
}
