/**
 * npm run sim -- --library --seed N        runs one seed with the client library, and prints the trace before a broken promise
 * npm run sim -- --library --seeds A..B    runs many seeds on all cores, and says which broke a promise
 *
 *   --minutes M      starts no new seed after M minutes
 *   --seconds S      simulated seconds with load and faults; default 20
 *   --members N      1 or 3; by default the seed decides
 *   --subject NAME   copies, locks or writes; by default the seed decides
 *   --faults a,b     kinds of faults, or "none"; by default the seed decides (options.ts)
 *   --bug NAME       plants a bug (planted-bugs.ts)
 *   --trace          prints the whole trace
 */
import { parseArgs } from "node:util";
import { printHelpIfAsked } from "../../support/script-help.js";
import { namesIn } from "../names-in.js";
import {
  describeLibraryOptions,
  type LibraryOverrides,
  libraryFaults,
  libraryOptionsOf,
  subjects,
} from "./options.js";
import { plantedLibraryBugs } from "./planted-bugs.js";
import { runLibrarySeeds } from "./run-seeds.js";
import { simulateLibrary } from "./simulate-library.js";

printHelpIfAsked(import.meta.url);
const { values } = parseArgs({
  args: process.argv.slice(2).filter((argument) => argument !== "--"),
  options: {
    library: { type: "boolean" },
    seed: { type: "string" },
    seeds: { type: "string" },
    minutes: { type: "string" },
    seconds: { type: "string" },
    members: { type: "string" },
    subject: { type: "string" },
    faults: { type: "string" },
    bug: { type: "string" },
    trace: { type: "boolean" },
  },
});

const { seconds, members, subject, faults, bug, trace } = values;
const overrides: LibraryOverrides = {
  durationMs: seconds === undefined ? undefined : Number(seconds) * 1_000,
  members: members === undefined ? undefined : Number(members),
  subject: subject === undefined ? undefined : namesIn(subject, subjects)[0],
  faults: faults === undefined ? undefined : namesIn(faults, libraryFaults),
  bug: bug === undefined ? undefined : namesIn(bug, plantedLibraryBugs)[0],
  verbose: trace,
};

if (values.seeds === undefined) {
  const result = await simulateLibrary(libraryOptionsOf(Number(values.seed ?? 1), overrides));
  console.log(result.lines.join("\n"));
  console.log(describeLibraryOptions(result.options));
  console.log(
    `${result.simulatedMs / 1_000} simulated seconds, ${result.answered} writes answered, trace ${result.traceHash.toString(16)}`,
  );
  console.log(result.violation?.message ?? "no broken promise");
  if (result.violation !== undefined) process.exitCode = 1;
} else {
  const [from = 1, to = from] = values.seeds.split("..").map(Number);
  const limitMs = Number(values.minutes ?? Number.POSITIVE_INFINITY) * 60_000;
  const { runs, violations } = await runLibrarySeeds({ from, to, limitMs }, overrides, () => false);
  console.log(`${runs} seeds, ${violations.size} with a broken promise`);
  for (const [seed, text] of violations) console.log(`seed ${seed}: ${text}`);
  if (violations.size > 0) process.exitCode = 1;
}
