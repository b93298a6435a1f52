/**
 * `npm run bench -- --gate`: is this tree as fast as an earlier release, in the rows that users feel most? What looks slower is
 * measured again on new clusters, because other work on the machine can hit one of two servers.
 */

import { median } from "../test/support/statistics.js";
import { type Metric, metrics } from "./report/metrics.js";
import type { RowResult, Samples } from "./report/results.js";
import { type Row, rows } from "./suites/rows.js";
import { steadyRows } from "./suites/steady-rows.js";

/** Below this part of the other release's speed, the gate is closed. */
export const speedMin = 0.95;

const sides = ["ours", "etcd"] as const;

const felt: readonly string[] = [
  ...["put-1m-1c", "put-1m-100c", "get-1m-100c", "put-3m-100c", "get-3m-100c"],
  ...["put-4kb", "put-100kb", "list-4kb", "watch-10x100", "keep-alive-1000c"],
];

export function gateRows(only: RegExp): readonly Row[] {
  const chosen = [...steadyRows, ...rows.filter(({ id }) => felt.includes(id))].filter(({ id }) =>
    only.test(id),
  );
  if (chosen.length === 0) throw new Error(`no row of the gate matches ${only.source}`);
  return chosen;
}

/** A fixed rate has no throughput to compare, and its p99 is too noisy. */
export function judgedMetrics({ samples }: RowResult): readonly Metric[] {
  const found = (["cpu", "p50"] as const).filter((metric) => samples.ours?.[metric] !== undefined);
  return samples.ours?.throughput === undefined && found.length > 0 ? found : ["throughput"];
}

/**
 * How fast we are beside the other release: 1 if equally fast, less if slower. Undefined if one of both was not measured. Each run is
 * compared with the one beside it, because the machine itself can be twice as fast a minute later.
 */
export function speedOf({ samples }: RowResult, metric: Metric): number | undefined {
  const [ours = [], theirs = []] = sides.map((side) => samples[side]?.[metric]);
  const pairs = Math.min(ours.length, theirs.length);
  if (pairs === 0) return undefined;
  const speeds = ours.slice(0, pairs).map((value, at) => value / theirs[at]!);
  return median(metrics[metric].better === "more" ? speeds : speeds.map((speed) => 1 / speed));
}

export const isSlower = (row: RowResult): boolean =>
  row.leftOut === undefined && judgedMetrics(row).some((metric) => (speedOf(row, metric) ?? 0) < speedMin);

/**
 * Measures the rows, and again those that look slower. Two clusters of one build can differ by a fifth, and a row at a moderate load has
 * one sample for each pair of clusters. So it needs three samples, of which the median ignores one.
 */
export async function measureUntilSure(
  all: readonly Row[],
  measure: (chosen: readonly Row[]) => Promise<readonly RowResult[]>,
): Promise<readonly RowResult[]> {
  const results = new Map((await measure(all)).map((result) => [result.id, result]));
  const doubtful = all.filter(({ id }) => isSlower(results.get(id)!));
  for (const chosen of [doubtful, doubtful.filter(({ kind }) => kind === "steady")]) {
    if (chosen.length === 0) continue;
    for (const again of await measure(chosen)) results.set(again.id, joined(results.get(again.id)!, again));
  }
  return [...results.values()];
}

/** All runs of a row that was measured twice. */
export function joined(first: RowResult, second: RowResult): RowResult {
  const samples = sides.map((side) => [side, joinedSamples(first.samples[side], second.samples[side])]);
  return { ...first, samples: Object.fromEntries(samples) };
}

function joinedSamples(first: Samples = {}, second: Samples = {}): Samples {
  const names = Object.keys({ ...first, ...second }) as (keyof Samples)[];
  return Object.fromEntries(names.map((name) => [name, [...(first[name] ?? []), ...(second[name] ?? [])]]));
}
