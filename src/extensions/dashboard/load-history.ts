/** Keeps what a member did in the last hour, for the charts of the dashboard. */

import { countOf, countsSince, percentileMs } from "../../base/collections/duration-counts.js";
import { residentBytes } from "../../base/resident-bytes.js";
import { processLoop } from "../../loop/process-loop.js";
import type { MemberExtensionContext } from "../../server/extension.js";

const sampleIntervalMs = 10_000;
const samplesMax = 360;

/** Rates and times are those since the sample before. */
interface LoadSample {
  readonly atMs: number;
  readonly reads: RequestStats;
  readonly writes: RequestStats;
  /** Syncs of the Raft log. */
  readonly syncs: RequestStats;
  /** CPU usage in percent of one core. */
  readonly processorPercent: number;
  readonly memoryBytes: number;
  /** Live data. */
  readonly storeBytes: number;
  /** The newest one at that time. */
  readonly revision: number;
  /** The free space of the data directory's file system; undefined if the system does not report it. */
  readonly diskFreeBytes: number | undefined;
  /** Undefined without a backup. */
  readonly backupAgeSeconds: number | undefined;
  /** The id of the leader in decimal digits; "0" for none. */
  readonly leader: string;
  /** Ids of members without a connection to this one. */
  readonly unreachable: readonly string[];
  readonly alarms: readonly string[];
}

interface RequestStats {
  readonly perSecond: number;
  /** The median latency; undefined if there were no requests. */
  readonly p50Ms: number | undefined;
  readonly p99Ms: number | undefined;
}

interface Totals {
  readonly steadyMs: number;
  readonly processorMs: number;
  readonly reads: readonly number[];
  readonly writes: readonly number[];
  readonly syncs: readonly number[];
}

export type LoadHistoryDeps = Pick<MemberExtensionContext, "clock" | "member" | "measured" | "disk">;

export class LoadHistory {
  private readonly kept: LoadSample[] = [];
  private before: Totals;
  readonly stop: () => void;

  constructor(private readonly deps: LoadHistoryDeps) {
    this.before = this.totals();
    this.stop = deps.clock.every(sampleIntervalMs, () => void this.sample());
  }

  /** The samples taken after `atMs`, the oldest first. */
  after(atMs: number): readonly LoadSample[] {
    return this.kept.filter((sample) => sample.atMs > atMs);
  }

  private async sample(): Promise<void> {
    const { before } = this;
    const now = this.totals();
    this.before = now;
    const sample = { ...this.state(), ...workBetween(before, now) };
    const diskFreeBytes = await this.deps.disk().then(
      // A disk that has not answered yet has no size.
      ({ sizeBytes, freeBytes }) => (sizeBytes === 0 ? undefined : freeBytes),
      () => undefined,
    );
    this.kept.push({ ...sample, diskFreeBytes });
    if (this.kept.length > samplesMax) this.kept.shift();
  }

  private state() {
    const { clock, member } = this.deps;
    const { storeBytesInUse, revision, backup } = member.upkeep.status();
    return {
      atMs: clock.nowMs(),
      memoryBytes: residentBytes(),
      storeBytes: storeBytesInUse,
      revision,
      backupAgeSeconds: backup?.ageSeconds,
      leader: String(member.cluster.leader),
      unreachable: member.cluster
        .members()
        .filter(({ id }) => !member.cluster.about(id).isActive)
        .map(({ id }) => String(id)),
      alarms: [...new Set(member.upkeep.alarms().map(({ alarm }) => alarm))],
    };
  }

  private totals(): Totals {
    const { clock, measured } = this.deps;
    return {
      steadyMs: clock.monotonicMs(),
      processorMs: processLoop.readings.cpuMs(),
      reads: [...measured.reads.counts],
      writes: [...measured.writes.counts],
      syncs: [...measured.syncs.counts],
    };
  }
}

function workBetween(before: Totals, now: Totals) {
  const passedMs = now.steadyMs - before.steadyMs;
  const perSecond = (count: number): number => rounded((1_000 * count) / passedMs);
  const times = (kind: "reads" | "writes" | "syncs"): RequestStats => {
    const counts = countsSince(now[kind], before[kind]);
    const percentile = (share: number): number | undefined => {
      const ms = percentileMs(counts, share);
      return ms === undefined ? undefined : rounded(ms);
    };
    return { perSecond: perSecond(countOf(counts)), p50Ms: percentile(0.5), p99Ms: percentile(0.99) };
  };
  return {
    reads: times("reads"),
    writes: times("writes"),
    syncs: times("syncs"),
    processorPercent: rounded((100 * (now.processorMs - before.processorMs)) / passedMs),
  };
}

/** An hour of samples is sent to each page, so they are short. */
function rounded(value: number): number {
  return Number(value.toPrecision(3));
}
