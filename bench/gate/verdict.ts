/**
 * Judges a row of the gate. Two clusters of one build differ, for example in the code that V8 has compiled. More turns of the same
 * clusters would not show that. So a sample is a pair of new clusters, and the confidence interval is over those pairs.
 */
import { type Interval, ratioInterval } from "../../test/support/statistics.js";
import type { TurnFigures } from "../harness/turns.js";
import { metrics } from "../report/metrics.js";
import type { GateRow } from "./rows.js";

export type Verdict = "passed" | "slower" | "undecided";

export interface Pair {
  readonly ours: Partial<TurnFigures>;
  readonly theirs: Partial<TurnFigures>;
}

/** The loss that the gate must find in each figure: 1.1 means that a call takes a tenth longer. */
export const lossesToFind = { throughput: 1.1, serverCpu: 1.1, cpu: 1.1, p50: 1.1, p99: 2 } as const;
export type Figure = keyof typeof lossesToFind;

export const confidence = 0.9;
/** The gate judges some fifty figures, and one that is slower by chance would close it. */
const slowerConfidence = 0.99;
/** With fewer calls in a cluster, one pause decides its p99, which then differs threefold between equal builds. */
const p99CallsMin = 300;

export interface Finding {
  readonly figure: Figure;
  /** Of this tree, as a part of the other build's speed. */
  readonly speed: Interval;
  readonly verdict: Verdict;
}

/**
 * A row passes if its speed is nearer to 1 than to the loss, and the interval rules the loss out. It is slower if its speed is nearer
 * to the loss, and a wider interval rules 1 out. For a loss of a tenth, the border is 0.953.
 */
export function verdictOf(speeds: readonly number[], loss: number): Verdict {
  const { value, low } = ratioInterval(speeds, confidence);
  if (value >= 1 / Math.sqrt(loss)) return low > 1 / loss ? "passed" : "undecided";
  return ratioInterval(speeds, slowerConfidence).high < 1 ? "slower" : "undecided";
}

export function findingsOf(row: GateRow, pairs: readonly Pair[]): readonly Finding[] {
  return judgedFigures(row, pairs).map((figure) => {
    const ratios = pairs.map(({ ours, theirs }) => ours[figure]! / theirs[figure]!);
    const speeds = metrics[figure].better === "more" ? ratios : ratios.map((ratio) => 1 / ratio);
    return {
      figure,
      speed: ratioInterval(speeds, confidence),
      verdict: verdictOf(speeds, lossesToFind[figure]),
    };
  });
}

/** Where the client limits a flood, only the CPU time shows a slower server. */
function judgedFigures(row: GateRow, pairs: readonly Pair[]): readonly Figure[] {
  if (pairs.length === 0) return [];
  if (row.kind === "steady" && row.loads.length === 0) return ["cpu"];
  const hasP99 = pairs.every(({ theirs }) => theirs.calls! >= p99CallsMin);
  const figures: readonly Figure[] = [row.kind === "flood" ? "throughput" : "p50", "serverCpu"];
  return hasP99 ? [...figures, "p99"] : figures;
}

/** Of a row from its figures, or of the gate from its rows. Nothing judged is undecided. */
export function worstOf(parts: readonly { readonly verdict: Verdict }[]): Verdict {
  if (parts.some(({ verdict }) => verdict === "slower")) return "slower";
  return parts.length > 0 && parts.every(({ verdict }) => verdict === "passed") ? "passed" : "undecided";
}
