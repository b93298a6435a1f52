/**
 * npm run sim -- --seed N            runs one seed and prints the end of its trace; shrinks a failing run
 * npm run sim -- --seeds A..B        runs many seeds on all cores and prints the progress
 *
 *   --minutes M     starts no new seed after M minutes
 *   --processes N   runs N seeds at once
 *   --seconds S     simulated seconds with load and faults; default 30
 *   --members N     1, 3 or 5; by default the seed decides
 *   --faults a,b    kinds of faults, or "none"; by default the seed decides
 *   --bug NAME      plants a bug (planted-bugs.ts)
 *   --trace         prints the whole trace, including every message and request
 *   --whole         does not shrink a failing run
 *   --spec DIR      writes a trace of each seed into DIR, for the TLA+ specification of Raft
 *
 * npm run sim -- --sites --help    for two clusters, of which one follows the other
 * npm run sim -- --library --help   for programs that use the client library
 * npm run sim -- --lifecycle --help for lost volumes, twins and restores
 * npm run sim -- --fleet --help     for machines with services that reboot in turn
 * npm run sim -- --overload --help  for more load than the members have CPU time for
 */

import { plantedBugs } from "../support/planted/planted-bugs.js";
import { clusterSimulator, faults, optionsOf } from "./options.js";
import {
  commonFlags,
  nameIn,
  namesIn,
  numberIn,
  readFlags,
  reportRun,
  reportSeeds,
  seedsIn,
} from "./runner/command-line.js";
import { shrink } from "./shrink.js";
import { simulate } from "./simulation.js";
import { writeSpecTraces } from "./tla/spec-run.js";

if (process.argv.includes("--sites")) await import("./sites/main.js");
else if (process.argv.includes("--library")) await import("./library/main.js");
else if (process.argv.includes("--lifecycle")) await import("./lifecycle/main.js");
else if (process.argv.includes("--fleet")) await import("./fleet/main.js");
else if (process.argv.includes("--overload")) await import("./overload/main.js");
else await runOneCluster();

async function runOneCluster(): Promise<void> {
  const flags = readFlags(import.meta.url, [...commonFlags, "seconds", "spec"], ["whole"]);
  const range = seedsIn(flags);
  const chosen = namesIn(flags.faults, faults);
  const overrides = {
    durationMs: numberIn(flags.seconds, 1_000),
    members: numberIn(flags.members),
    faults: chosen && new Set(chosen),
    bug: nameIn(flags.bug, plantedBugs),
    verbose: flags.trace,
  };
  if (flags.spec !== undefined) await writeSpecTraces(range, overrides, flags.spec);
  else if (flags.seeds !== undefined) {
    const never = (await reportSeeds(clusterSimulator, range, overrides)).neverHit();
    console.log(
      never.length === 0 ? "\nall cases were reached" : `\nnever reached:\n  ${never.join("\n  ")}`,
    );
  } else {
    const result = await simulate(optionsOf(range.from, overrides));
    reportRun(clusterSimulator.describe(result.options), result);
    if (result.violations.length === 0 || flags.whole) return;
    console.log("\nshrunk:");
    const shrunk = await shrink(result);
    reportRun(clusterSimulator.describe(shrunk.options), shrunk);
  }
}
