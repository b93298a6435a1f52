/** Turns the comparisons of one drawn case into a verdict, for the simulator and for real processes. */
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
  /** "chance": a minority of the timings shows a harm. "harmed": a majority does. "lost": a majority loses the leader, or any timing a lease. */
  readonly kind: "harmless" | "chance" | "harmed" | "lost";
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
  const count = (only?: Harm["kind"]): number =>
    comparisons.filter(({ harms }) => harms.some(({ kind }) => kind === (only ?? kind))).length;
  const isOpen = (found: number): boolean =>
    2 * found < timings && 2 * (comparisons.length - found) < timings;
  do comparisons.push(await compare(comparisons.length));
  while ((isSuspect || count() > 0) && (isOpen(count()) || isOpen(count("lost leader"))));

  const harms = comparisons.flatMap((each) => each.harms);
  const text = [describeCase(loadCase), ...comparisons.map((each) => each.text)].join("\n");
  // Where turns last as long as an election timeout, chance decides which of two runs loses its leader.
  if (count("lost lease") > 0 || 2 * count("lost leader") > timings) return { kind: "lost", harms, text };
  if (2 * count() > timings) return { kind: "harmed", harms, text };
  return { kind: harms.length === 0 ? "harmless" : "chance", harms, text };
}
