/** Turns the comparisons of one drawn case into a verdict, for the simulator and for real processes. */
import { isLimit } from "./known-limits.js";
import { describeCase, type LoadCase, loadCaseOf } from "./load-case.js";
import { describeSeen, type Harm, harmsOf } from "./never-worse.js";
import type { Seen } from "./run-case.js";

/** Even two runs without rules differ by more than the margins in a few cases of a hundred. So a harm counts if most of so many timings show one. */
const timings = 5;

export interface Comparison {
  readonly harms: readonly Harm[];
  /** What the clients saw. */
  readonly text: string;
}

export interface Verdict {
  /** "chance": a minority of the timings shows a harm. "limit": a majority does, but the manual names those harms. */
  readonly kind: "harmless" | "chance" | "limit" | "harmed";
  /** Of all timings. */
  readonly harms: readonly Harm[];
  readonly text: string;
}

/** Each timing has the same clients and conditions, but other dice for arrivals, disks and network. */
export function timedCaseOf(seed: number, timing: number): LoadCase {
  return { ...loadCaseOf(seed), seed: seed + timing * 1e6 };
}

export function comparisonOf(withRules: Seen, without: Seen): Comparison {
  const harms = harmsOf(withRules, without);
  const seen = [`with rules: ${describeSeen(withRules)}`, `without rules: ${describeSeen(without)}`];
  return { harms, text: [...seen, ...harms.map(({ text }) => `  ${text}`)].join("\n") };
}

/** A case whose first timing shows no harm gets no further one, unless it `isSuspect`. */
export async function verdictOf(
  loadCase: LoadCase,
  compare: (timing: number) => Promise<Comparison>,
  { isSuspect }: { readonly isSuspect: boolean },
): Promise<Verdict> {
  const comparisons: Comparison[] = [];
  const count = (counts: (harm: Harm) => boolean): number =>
    comparisons.filter(({ harms }) => harms.some(counts)).length;
  const harmed = (): number => count(() => true);
  const unnamed = (): number => count((harm) => !isLimit(loadCase, harm));
  const isOpen = (found: number): boolean =>
    2 * found < timings && 2 * (comparisons.length - found) < timings;
  do comparisons.push(await compare(comparisons.length));
  while ((isSuspect || harmed() > 0) && (isOpen(harmed()) || isOpen(unnamed())));

  const harms = comparisons.flatMap((each) => each.harms);
  const text = [describeCase(loadCase), ...comparisons.map((each) => each.text)].join("\n");
  if (2 * harmed() < timings) return { kind: harms.length === 0 ? "harmless" : "chance", harms, text };
  return { kind: 2 * unnamed() < timings ? "limit" : "harmed", harms, text };
}
