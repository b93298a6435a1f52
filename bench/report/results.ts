/** The files of bench/results: their types, reading and writing. */
import { mkdir, writeFile } from "node:fs/promises";
import { dirname, join } from "node:path";
import type { MachineFacts } from "../../test/support/processes/proc.js";
import { repositoryRoot } from "../../test/support/processes/server-binary.js";
import type { Metric, Target } from "./metrics.js";

/** "etcd" is an older quorate with `--against`. Only rows that it can serve have the floor (../floor/floor.ts). */
export type Side = "ours" | "etcd" | "floor";

/** The values of each metric, one for each run. */
export type Samples = Partial<Record<Metric, number[]>>;

export interface RowResult {
  readonly id: string;
  readonly title: string;
  readonly targets: readonly Target[];
  /** A server that was not measured is missing. */
  readonly samples: Partial<Record<Side, Samples>>;
  /** Why this host cannot measure the row. */
  readonly leftOut?: string;
}

export function newResult({ id, title, targets }: Omit<RowResult, "samples">): RowResult {
  return { id, title, targets, samples: {} };
}

/** The figures of one run. One that is undefined was not measured. */
export type Figures = Partial<Record<Metric, number | undefined>>;

export function addFigures({ samples }: RowResult, side: Side, figures: Figures): void {
  samples[side] ??= {};
  for (const [metric, value] of Object.entries(figures) as [Metric, number | undefined][])
    if (value !== undefined) samples[side][metric] = [...(samples[side][metric] ?? []), value];
}

export interface TableResult {
  readonly kind: "table";
  readonly startedAt: string;
  readonly client: string;
  readonly runs: number;
  readonly quick: boolean;
  readonly versions: Partial<Record<Side, string>>;
  readonly machine: MachineFacts;
  readonly rows: RowResult[];
}

/** A row of the wide table has one figure, and less is better. */
export interface WideRow {
  readonly id: string;
  readonly title: string;
  readonly unit: string;
  /** The interface of a job. A figure that is not the time of a job has none, and is not in the mean. */
  readonly through?: string;
  /** The requests of a job that saturates the cluster, for its rate. */
  readonly requests?: number;
  /** One value for each run. */
  readonly samples: Partial<Record<Side, number[]>>;
  /** The wrong or failed answer that ended the row. */
  readonly failure?: string;
}

export interface WideResult extends Omit<TableResult, "kind" | "client" | "rows"> {
  readonly kind: "wide";
  readonly seed: number;
  readonly rows: WideRow[];
}

export interface Point {
  readonly x: number;
  readonly y: number;
}

export interface Series {
  readonly name: string;
  readonly points: readonly Point[];
}

export interface Plot {
  readonly name: string;
  readonly title: string;
  readonly xLabel: string;
  readonly yLabel: string;
  readonly series: readonly Series[];
}

export interface GrowthResult {
  readonly kind: "growth";
  readonly startedAt: string;
  readonly client: string;
  readonly versions: Partial<Record<Side, string>>;
  readonly machine: MachineFacts;
  readonly plots: readonly Plot[];
}

/** Time of the JavaScript thread in one place. `share` is the part of all its time that was not idle. */
export interface ProfilePart {
  readonly place: string;
  readonly microsPerRequest: number;
  readonly share: number;
}

export interface WorkloadProfile {
  readonly workload: string;
  readonly requests: number;
  readonly idleShare: number;
  readonly rooms: readonly ProfilePart[];
  readonly files: readonly ProfilePart[];
  readonly functions: readonly ProfilePart[];
}

export interface ProfileResult {
  readonly kind: "profile";
  readonly startedAt: string;
  readonly client: string;
  readonly machine: MachineFacts;
  readonly profiles: readonly WorkloadProfile[];
}

/** How late the server's timers were, in ms, and the number of timers. */
export interface LoopDelay {
  readonly p50: number;
  readonly p99: number;
  readonly p999: number;
  readonly max: number;
  readonly count: number;
  /** CPU time of the longest turn of the event loop, ms. */
  readonly longestTurn: number;
}

export interface PausesResult {
  readonly kind: "pauses";
  readonly startedAt: string;
  readonly client: string;
  readonly machine: MachineFacts;
  /** The loads that ran at the same time. Latencies are in ms. */
  readonly loads: readonly {
    readonly workload: string;
    readonly clients: number;
    readonly perSecond: number;
    readonly p50: number;
    readonly p99: number;
  }[];
  readonly lateMs: LoopDelay;
}

export type BenchResult = TableResult | WideResult | GrowthResult | ProfileResult | PausesResult;

export const resultsDirectory = join(repositoryRoot, "bench/results");

export async function writeResult(path: string, result: BenchResult): Promise<void> {
  await mkdir(dirname(path), { recursive: true });
  await writeFile(path, formatResult(result));
}

/** Indented JSON with lists of numbers on one line, as the formatter of this repository needs it. */
export function formatResult(result: BenchResult): string {
  const text = JSON.stringify(result, roundFigures, 2);
  return `${text.replace(/\[\s+([\d.,\s-]+?)\s+\]/g, (_, numbers: string) => `[${numbers.replaceAll(/,\s+/g, ", ")}]`)}\n`;
}

/** Measurements are kept with four digits. */
function roundFigures(_key: string, value: unknown): unknown {
  return typeof value === "number" && !Number.isInteger(value) ? Number(value.toPrecision(4)) : value;
}
