/** Runs many seeds with two sites, and sums up which promises they broke. */
import { forEachSeed, type SeedRange } from "../workers/each-seed.js";
import type { Promised } from "./findings.js";
import type { SitesOverrides } from "./options.js";
import type { SitesJob, SitesOutcome } from "./worker.js";

export interface Breach {
  readonly seeds: number[];
  /** Of the lowest seed. */
  text: string;
}

export interface SitesSummary {
  runs: number;
  simulatedMs: number;
  tookMs: number;
  answered: number;
  /** Runs that ended early, by seed. */
  readonly violations: Map<number, string>;
  readonly breaches: Map<Promised, Breach>;
}

/** One seed in this many runs twice. Both runs must have the same trace. */
const twiceEvery = 50;

/** `isOver` is asked after each run. */
export async function runSitesSeeds(
  range: SeedRange,
  overrides: SitesOverrides,
  isOver: (summary: SitesSummary) => boolean,
): Promise<SitesSummary> {
  const summary: SitesSummary = {
    runs: 0,
    simulatedMs: 0,
    tookMs: 0,
    answered: 0,
    violations: new Map(),
    breaches: new Map(),
  };
  let hasEnded = false;
  await forEachSeed<SitesJob, SitesOutcome>(range, {
    program: "sites/worker.ts",
    jobOf: (seed) => ({ seed, overrides, twice: seed % twiceEvery === 0 }),
    done: (outcome) => {
      add(summary, outcome);
      hasEnded ||= isOver(summary);
    },
    isOver: () => hasEnded,
  });
  return summary;
}

function add(summary: SitesSummary, outcome: SitesOutcome): void {
  const { seed, violation, findings, simulatedMs, tookMs, answered } = outcome;
  summary.runs++;
  summary.simulatedMs += simulatedMs;
  summary.tookMs += tookMs;
  summary.answered += answered;
  if (violation !== undefined) summary.violations.set(seed, violation);
  for (const { promise, text } of findings) {
    const breach = summary.breaches.get(promise) ?? { seeds: [], text };
    if (seed < Math.min(...breach.seeds)) breach.text = text;
    breach.seeds.push(seed);
    breach.seeds.sort((a, b) => a - b);
    summary.breaches.set(promise, breach);
  }
}
