/** The simulator must find each planted mistake of the client library within a given number of seeds. If not, it would miss real ones too. */
import { expect, test } from "vitest";
import type { Promised } from "./findings.js";
import type { LibraryOptions } from "./options.js";
import { type PlantedLibraryBug, plantedLibraryBugs } from "./planted-bugs.js";
import { type LibrarySummary, runLibrarySeeds } from "./run-seeds.js";

interface Expectation {
  readonly subject: LibraryOptions["subject"];
  /** Few seeds choose these together, so naming them saves time. */
  readonly faults?: LibraryOptions["faults"];
  /** The promise that it breaks. */
  readonly foundBy: Promised;
}

const seeds = { from: 1, to: 100, limitMs: Number.POSITIVE_INFINITY };
const expected: Readonly<Record<PlantedLibraryBug, Expectation>> = {
  "loop-too-slow": { subject: "copies", foundBy: "every change" },
  "sampled-history": { subject: "copies", foundBy: "right copy" },
  "kept-lock": { subject: "locks", foundBy: "given up" },
  "adopted-key": { subject: "locks", faults: ["change", "failover", "cut"], foundBy: "one holder" },
  "unchecked-unlock": { subject: "locks", faults: ["change", "failover"], foundBy: "given up" },
  "forgotten-unlock": { subject: "locks", faults: ["change", "failover", "cut"], foundBy: "given up" },
  "foreign-key-deleted": { subject: "locks", faults: [], foundBy: "lease" },
  "repeated-clean-up": { subject: "locks", foundBy: "small cost" },
  "endless-clean-up": { subject: "locks", foundBy: "nothing left" },
  "unproved-timeline": { subject: "copies", foundBy: "small cost" },
  "repeated-write": { subject: "writes", foundBy: "one write" },
  "denied-write": { subject: "writes", foundBy: "true outcome" },
  "exact-clocks": { subject: "locks", faults: ["outage", "drift"], foundBy: "lease" },
};

test.each(plantedLibraryBugs)("%s is found within a hundred seeds", async (bug) => {
  const { subject, faults, foundBy } = expected[bug];
  const isFound = ({ violations }: LibrarySummary): boolean =>
    [...violations.values()].some((text) => text.startsWith(`${foundBy}:`));
  expect(isFound(await runLibrarySeeds(seeds, { bug, subject, faults }, isFound))).toBe(true);
});
