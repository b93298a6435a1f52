/**
 * Compares what the clients of one case saw with and without the rules against overload.
 *
 * Under a load that the cluster serves without the rules, no client fails more calls, waits clearly longer, or sees a dead lease end later.
 * Under any other load, that holds for each client that asks for no more than its equal share.
 */
import type { LoadCase } from "./load-case.js";
import { leaseTtlMs, renewalMs, type Seen, type SeenCall } from "./run-case.js";

/**
 * Two runs of one case differ by chance too, so only a larger difference counts. A time is clearly longer if it exceeds `toleratedMs`. What
 * would fail without the rules if it took that long may fail with them.
 */
const margins = { timeFactor: 1.5, timeMs: 250, failedPart: 0.02, failedCalls: 2, expiryMs: 1_000 } as const;

function toleratedMs(controlMs: number): number {
  return margins.timeFactor * controlMs + margins.timeMs;
}

export interface Harm {
  readonly kind: "failures" | "wait" | "lost lease" | "late expiry";
  readonly text: string;
}

export function harmsOf({ clients }: LoadCase, withRules: Seen, without: Seen): Harm[] {
  const isServed = without.leasesLost === 0 && without.calls.every((calls) => failedOf(calls) === 0);
  const harms: Harm[] = [];
  const check = (kind: Harm["kind"], who: string, figure: number, bound: number): void => {
    if (figure > bound)
      harms.push({ kind, text: `${who}: ${kind} ${Math.round(figure)}, tolerated ${Math.floor(bound)}` });
  };
  for (const [client, calls] of withRules.calls.entries()) {
    if (!isServed && !isModest(client, [withRules, without])) continue;
    const control = without.calls[client]!;
    const { deadlineMs = without.serverTimeoutMs } = clients[client]!;
    const atRisk = control.filter((call) => !call.isConfirmed || toleratedMs(waitMs(call)) > deadlineMs);
    const failedPart = atRisk.length / control.length + margins.failedPart;
    check("failures", `client ${client}`, failedOf(calls), failedPart * calls.length + margins.failedCalls);
    check("wait", `client ${client}`, meanWaitMs(calls), toleratedMs(meanWaitMs(control)));
  }
  if (renewalMs + toleratedMs(without.keepAliveMs) < leaseTtlMs)
    check("lost lease", "holders", withRules.leasesLost, without.leasesLost);
  const lateMs = margins.timeFactor * Math.max(0, without.deadLeaseMs - leaseTtlMs) + margins.expiryMs;
  check("late expiry", "dead holder", withRules.deadLeaseMs, leaseTtlMs + lateMs);
  return harms;
}

/** False if these figures are within the margins of the best possible run, so that no comparison is needed. */
export function mayBeHarmed({ calls, leasesLost, deadLeaseMs }: Seen): boolean {
  const isSlow = calls.some((own) => failedOf(own) > 0 || meanWaitMs(own) > margins.timeMs);
  return isSlow || leasesLost > 0 || deadLeaseMs > leaseTtlMs + margins.expiryMs;
}

/** True if the client never asks for more in one second than an equal share of what the better run serves in it. */
function isModest(client: number, runs: readonly Seen[]): boolean {
  // The bystander asks for little, whatever is served.
  if (client === 0) return true;
  const { capacities } = runs[0]!;
  const costIn = (second: number, at: number, timesMs: readonly number[]): number =>
    timesMs.filter((ms) => Math.floor(ms / 1_000) === second).length / capacities[at]!;
  const servedIn = (second: number, { calls }: Seen): number =>
    calls.reduce((sum, own, at) => {
      const confirmedMs = own.filter(({ isConfirmed }) => isConfirmed).map(({ endedMs }) => endedMs);
      return sum + costIn(second, at, confirmedMs);
    }, 0);
  return runs.every(({ calls }) => {
    const startsMs = calls[client]!.map(({ startedMs }) => startedMs);
    return [...new Set(startsMs.map((ms) => Math.floor(ms / 1_000)))].every((second) =>
      runs.some((run) => calls.length * costIn(second, client, startsMs) <= servedIn(second, run)),
    );
  });
}

function failedOf(calls: readonly SeenCall[]): number {
  return calls.filter(({ isConfirmed }) => !isConfirmed).length;
}

function waitMs({ startedMs, endedMs }: SeenCall): number {
  return endedMs - startedMs;
}

function meanWaitMs(calls: readonly SeenCall[]): number {
  return calls.reduce((sum, call) => sum + waitMs(call), 0) / calls.length;
}

export function describeSeen({ calls, leasesLost, deadLeaseMs }: Seen): string {
  const clients = calls.map(
    (own) => `${failedOf(own)} of ${own.length} failed, ${Math.round(meanWaitMs(own))} ms`,
  );
  return [
    ...clients,
    `${leasesLost} leases lost, the dead one ends after ${Math.round(deadLeaseMs)} ms`,
  ].join(" | ");
}
