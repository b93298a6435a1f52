/**
 * npm run sim -- --sites --seed N          runs one seed with two sites, and prints the trace before the first broken promise
 * npm run sim -- --sites --seeds A..B      runs many seeds on all cores, and says which promises they broke
 * npm run sim -- --sites --story FILE      tells a story (stories/story.ts), up to the first line that comes out otherwise
 *
 *   --checks a,b    the promises to look at, such as "one value,age"; default all (findings.ts)
 *   --minutes M     starts no new seed after M minutes
 *   --processes N   runs N seeds at once
 *   --seconds S     simulated seconds with load and faults; default 30
 *   --members A,B   members in each site, 1 or 3; by default the seed decides
 *   --faults a,b    kinds of faults, or "none"; by default the seed decides (options.ts)
 *   --bug NAME      plants a bug (planted-bugs.ts)
 *   --trace         prints the whole trace, including every message and request
 */
import { readFileSync } from "node:fs";
import { commonFlags, nameIn, namesIn, numberIn, readFlags, runCommand } from "../runner/command-line.js";
import { play } from "../stories/story.js";
import { promiseNames } from "./findings.js";
import { siteFaults, sitesSimulator } from "./options.js";
import { plantedSiteBugs } from "./planted-bugs.js";
import { simulateSites } from "./simulate-sites.js";

const flags = readFlags(import.meta.url, [...commonFlags, "seconds", "story", "checks"], ["sites"]);

if (flags.story !== undefined) {
  console.log(await play(readFileSync(flags.story, "utf8").trimEnd(), { verbose: flags.trace === true }));
} else {
  const [a = 1, b = a] = flags.members?.split(",").map(Number) ?? [];
  await runCommand(sitesSimulator, simulateSites, flags, {
    durationMs: numberIn(flags.seconds, 1_000),
    members: flags.members === undefined ? undefined : { a, b },
    faults: namesIn(flags.faults, siteFaults),
    bug: nameIn(flags.bug, plantedSiteBugs),
    checks: namesIn(flags.checks, promiseNames),
    verbose: flags.trace,
  });
}
