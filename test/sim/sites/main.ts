/**
 * npm run sim -- --sites --seed N          runs one seed with two sites, and prints the trace before the first broken promise
 * npm run sim -- --sites --seeds A..B      runs many seeds on all cores, and says which promises they broke
 * npm run sim -- --sites --story FILE      tells a story (stories/story.ts), up to the first line that comes out otherwise
 *
 *   --checks a,b    the promises to look at, such as "one value,age"; default all (findings.ts)
 *   --minutes M     starts no new seed after M minutes
 *   --seconds S     simulated seconds with load and faults; default 30
 *   --members A,B   members in each site, 1 or 3; by default the seed decides
 *   --faults a,b    kinds of faults, or "none"; by default the seed decides (options.ts)
 *   --bug NAME      plants a bug (planted-bugs.ts)
 *   --trace         prints the whole trace, including every message and request
 */
import { readFileSync } from "node:fs";
import { parseArgs } from "node:util";
import { printHelpIfAsked } from "../../support/script-help.js";
import { namesIn } from "../names-in.js";
import { play } from "../stories/story.js";
import { type Promised, promiseNames, promises } from "./findings.js";
import { describeSitesOptions, type SitesOverrides, siteFaults, sitesOptionsOf } from "./options.js";
import { plantedSiteBugs } from "./planted-bugs.js";
import { runSitesSeeds, type SitesSummary } from "./run-seeds.js";
import { simulateSites } from "./simulate-sites.js";

const progressIntervalMs = 5_000;

printHelpIfAsked(import.meta.url);
const { values } = parseArgs({
  args: process.argv.slice(2).filter((argument) => argument !== "--"),
  options: {
    sites: { type: "boolean" },
    // The older name of --sites.
    places: { type: "boolean" },
    seed: { type: "string" },
    seeds: { type: "string" },
    story: { type: "string" },
    checks: { type: "string" },
    minutes: { type: "string" },
    seconds: { type: "string" },
    members: { type: "string" },
    faults: { type: "string" },
    bug: { type: "string" },
    trace: { type: "boolean" },
  },
});

function overrides(): SitesOverrides {
  const { seconds, members, faults, bug, trace } = values;
  const [a = 1, b = a] = members?.split(",").map(Number) ?? [];
  return {
    durationMs: seconds === undefined ? undefined : Number(seconds) * 1_000,
    members: members === undefined ? undefined : { a, b },
    faults: faults === undefined ? undefined : namesIn(faults, siteFaults),
    bug: bug === undefined ? undefined : namesIn(bug, plantedSiteBugs)[0],
    verbose: trace,
  };
}

const checked: readonly Promised[] =
  values.checks === undefined ? promiseNames : namesIn(values.checks, promiseNames);

async function runOne(seed: number): Promise<void> {
  const startedMs = performance.now();
  const result = await simulateSites(sitesOptionsOf(seed, overrides()));
  const findings = result.findings.filter(({ promise }) => checked.includes(promise));
  const lines = values.trace === true ? result.lines : (findings[0]?.lines ?? result.lines);
  console.log(lines.join("\n"));
  const { options, simulatedMs, events, answered, traceHash, violation } = result;
  console.log(describeSitesOptions(options));
  console.log(
    `${simulatedMs / 1_000} simulated seconds in ${(performance.now() - startedMs).toFixed(0)} ms, ${events} events, ` +
      `${answered} requests answered, trace ${traceHash.toString(16)}`,
  );
  for (const broken of findings) console.log(broken.violation.message);
  console.log(violation?.message ?? (findings.length === 0 ? "no broken promise" : ""));
  if (violation !== undefined || findings.length > 0) process.exitCode = 1;
}

function line({ runs, simulatedMs, tookMs, answered, violations, breaches }: SitesSummary): string {
  const broken = [...breaches].map(([name, { seeds }]) => `${name} ${seeds.length}`).join(", ");
  return (
    `${runs} seeds, ${(simulatedMs / 3_600_000).toFixed(1)} simulated hours in ${(tookMs / 1_000).toFixed(0)} s of one core, ` +
    `${answered} requests answered; ended early ${violations.size}; broken: ${broken || "none"}`
  );
}

async function runMany(range: string): Promise<void> {
  const [from = 1, to = from] = range.split("..").map(Number);
  const limitMs = Number(values.minutes ?? Number.POSITIVE_INFINITY) * 60_000;
  let saidMs = performance.now();
  const summary = await runSitesSeeds({ from, to, limitMs }, overrides(), (soFar) => {
    if (performance.now() - saidMs >= progressIntervalMs) {
      saidMs = performance.now();
      console.log(line(soFar));
    }
    return false;
  });
  console.log(line(summary));
  for (const [seed, text] of summary.violations) console.log(`\nseed ${seed} ended early: ${text}`);
  for (const name of checked) {
    const breach = summary.breaches.get(name);
    console.log(`\n${name}: ${promises[name]}`);
    if (breach === undefined) console.log("  held");
    else
      console.log(
        `  broken by ${breach.seeds.length} seeds: ${breach.seeds.slice(0, 12).join(", ")}\n  ${breach.text}`,
      );
  }
  if (summary.violations.size > 0 || checked.some((name) => summary.breaches.has(name))) process.exitCode = 1;
}

if (values.story !== undefined)
  console.log(await play(readFileSync(values.story, "utf8").trimEnd(), { verbose: values.trace === true }));
else if (values.seeds !== undefined) await runMany(values.seeds);
else await runOne(Number(values.seed ?? 1));
