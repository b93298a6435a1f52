/** Computes the load of members between two polls. Pure: see MemberLoadResponse for the numbers. */
import { countOf, countsSince, percentileMs } from "../base/collections/duration-counts.js";
import type { MemberLoadResponse } from "../client/index.js";
import type { MemberPace } from "./cluster-view.js";

/** The work of a member, or of several together, in a time. */
export interface LoadInterval {
  readonly seconds: number;
  readonly reads: readonly number[];
  readonly writes: readonly number[];
  readonly syncs: readonly number[];
  readonly processorMs: number;
  /** Time that it was ready to work, and other programs had the CPUs. */
  readonly processorWaitMs: number;
  /** How long it has waited for the sync that is in progress; 0 for none. */
  readonly syncingMs: number;
}

/** The counters of one answer that rates are computed from. */
export type LoadCounts = Pick<
  MemberLoadResponse,
  "uptimeMs" | "processorMs" | "processorWaitMs" | "syncingMs" | "reads" | "writes" | "syncs"
>;

/** The load between two answers; undefined if the member has restarted between them. */
export function loadBetween(now: LoadCounts, before: LoadCounts): LoadInterval | undefined {
  if (now.uptimeMs <= before.uptimeMs) return undefined;
  const since = (field: "reads" | "writes" | "syncs"): readonly number[] =>
    countsSince(now[field].map(Number), before[field].map(Number));
  return {
    seconds: Number(now.uptimeMs - before.uptimeMs) / 1_000,
    reads: since("reads"),
    writes: since("writes"),
    syncs: since("syncs"),
    processorMs: Number(now.processorMs - before.processorMs),
    processorWaitMs: Number(now.processorWaitMs - before.processorWaitMs),
    syncingMs: Number(now.syncingMs),
  };
}

export function paceOf(work: LoadInterval): MemberPace {
  return {
    cpuShare: work.processorMs / (1_000 * work.seconds),
    syncP99Ms: Math.max(p99Ms(work.syncs) ?? 0, work.syncingMs) || undefined,
    cpuWaitShare: work.processorWaitMs / (1_000 * work.seconds),
    requestsPerSecond: perSecond(work.reads, work) + perSecond(work.writes, work),
    writeP50Ms: p50Ms(work.writes),
  };
}

export function perSecond(counts: readonly number[], { seconds }: LoadInterval): number {
  return countOf(counts) / seconds;
}

export function addCounts(...all: readonly (readonly number[])[]): readonly number[] {
  const length = Math.max(0, ...all.map((counts) => counts.length));
  return Array.from({ length }, (_, at) => all.reduce((sum, counts) => sum + (counts[at] ?? 0), 0));
}

/** The p99 of the syncs, reads or writes; undefined without any. */
export function p99Ms(counts: readonly number[]): number | undefined {
  return percentileMs(counts, 0.99);
}

export function p50Ms(counts: readonly number[]): number | undefined {
  return percentileMs(counts, 0.5);
}

/** The busiest names of all members together, the first one first. */
export function busiestOf<
  Name extends { readonly name: Uint8Array | string; readonly requestsPerSecond: number },
>(lists: readonly (readonly Name[])[]): readonly Name[] {
  const sums = new Map<string, Name>();
  for (const busy of lists.flat()) {
    const text = typeof busy.name === "string" ? busy.name : busy.name.join();
    const requestsPerSecond = (sums.get(text)?.requestsPerSecond ?? 0) + busy.requestsPerSecond;
    sums.set(text, { ...busy, requestsPerSecond });
  }
  return [...sums.values()].sort((a, b) => b.requestsPerSecond - a.requestsPerSecond);
}
