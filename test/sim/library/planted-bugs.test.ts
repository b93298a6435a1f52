/** The simulator must find each planted mistake of the client library within a given number of seeds. If not, it would miss real ones too. */

import { expect, test } from "vitest";
import { runnerOfFile, searchedBugs } from "../runner/in-tests.js";
import type { Promised } from "./findings.js";
import { type LibraryOptions, librarySimulator } from "./options.js";
import { type PlantedLibraryBug, plant, plantedLibraryBugs } from "./planted-bugs.js";

interface Expectation {
  readonly subject: LibraryOptions["subject"];
  /** Few seeds choose these together, so naming them saves time. */
  readonly faults?: LibraryOptions["faults"];
  /** One saves time. */
  readonly members?: number;
  /** The promise that it breaks. */
  readonly foundBy: Promised;
}

const expected: Readonly<Record<PlantedLibraryBug, Expectation>> = {
  "loop-too-slow": { subject: "copies", members: 1, foundBy: "every change" },
  "sampled-history": { subject: "copies", foundBy: "right copy" },
  "kept-lock": { subject: "locks", foundBy: "given up" },
  "adopted-key": { subject: "locks", faults: ["change", "failover", "cut"], foundBy: "one holder" },
  "unchecked-unlock": { subject: "locks", faults: ["change", "failover"], foundBy: "given up" },
  "forgotten-unlock": { subject: "locks", faults: ["change", "failover", "cut"], foundBy: "given up" },
  "foreign-key-deleted": { subject: "locks", members: 1, faults: [], foundBy: "lease" },
  "repeated-clean-up": { subject: "locks", foundBy: "small cost" },
  "endless-clean-up": { subject: "locks", members: 1, foundBy: "nothing left" },
  "unproved-timeline": { subject: "copies", foundBy: "small cost" },
  "repeated-write": { subject: "writes", foundBy: "one write" },
  "denied-write": { subject: "writes", members: 1, foundBy: "true outcome" },
  "unfenced-completion": { subject: "jobs", foundBy: "one completion" },
  "dropped-job": { subject: "jobs", members: 1, faults: [], foundBy: "no lost job" },
  "exact-clocks": { subject: "locks", faults: ["outage", "drift"], foundBy: "lease" },
};

/** Those that are cheap to find, with the file that has the check. */
const searched = searchedBugs(plantedLibraryBugs, [
  "loop-too-slow", // copy-program.ts
  "foreign-key-deleted", // lock-judge.ts
  "dropped-job", // job-programs.ts
]);

const { search } = runnerOfFile(librarySimulator);

test.each(searched)("%s is found within a hundred seeds", async (bug) => {
  const { foundBy, ...overrides } = expected[bug];
  await search({ seeds: 100, foundBy: [foundBy] }, { ...overrides, bug });
});

test.each(plantedLibraryBugs)("%s can still be planted", (bug) => {
  expect(() => plant(bug)()).not.toThrow();
});
