/**
 * npm run sim -- --lifecycle --seed N        runs one seed, and prints the accidents and what the operator has typed
 * npm run sim -- --lifecycle --seeds A..B    runs many seeds on all cores, and prints the violations
 *
 *   --minutes M     starts no new seed after M minutes
 *   --processes N   runs N seeds at once
 *   --auto          a self-managed cluster (--initial-cluster-state=auto)
 *   --members N     1 or 3; by default the seed decides
 *   --setup NAME    plain, backups, directoryStandby or standby; by default the seed decides
 *   --faults a,b    the accidents in their order, or "none"; by default the seed draws three (options.ts)
 *   --bug NAME      plants a bug (planted-bugs.ts)
 *   --trace         also prints the members' logs and each write
 */
import { parseArgs } from "node:util";
import { printHelpIfAsked } from "../../support/script-help.js";
import { namesIn } from "../names-in.js";
import { accidents, autoAccidents, describeLifecycleOptions, interventions, setups } from "./options.js";
import { type PlantedLifecycleBug, plantedLifecycleBugs } from "./planted-bugs.js";
import { runLifecycleSeeds } from "./run-seeds.js";

printHelpIfAsked(import.meta.url);
const { values } = parseArgs({
  args: process.argv.slice(2).filter((argument) => argument !== "--"),
  options: {
    lifecycle: { type: "boolean" },
    auto: { type: "boolean" },
    processes: { type: "string" },
    seed: { type: "string" },
    seeds: { type: "string" },
    minutes: { type: "string" },
    members: { type: "string" },
    setup: { type: "string" },
    faults: { type: "string" },
    bug: { type: "string" },
    trace: { type: "boolean" },
  },
});

const { seed = "1", seeds = seed, minutes, members, setup, faults, bug, trace } = values;
const overrides = {
  auto: values.auto,
  members: members === undefined ? undefined : Number(namesIn(members, ["1", "3"])[0]),
  setup: setup === undefined ? undefined : namesIn(setup, setups)[0],
  faults:
    faults === undefined
      ? undefined
      : namesIn(faults, [...new Set([...accidents, ...autoAccidents, ...interventions])]),
  bug:
    bug === undefined
      ? undefined
      : namesIn(bug, Object.keys(plantedLifecycleBugs) as PlantedLifecycleBug[])[0],
  verbose: trace,
};
const [from = 1, to = from] = seeds.split("..").map(Number);
const limitMs = Number(minutes ?? Number.POSITIVE_INFINITY) * 60_000;
const processes = values.processes === undefined ? undefined : Number(values.processes);

const results = await runLifecycleSeeds(
  { from, to, limitMs, processes },
  overrides,
  ({ options, violation, lines }) => {
    if (from === to) console.log(lines.join("\n"));
    if (violation !== undefined) console.log(`${describeLifecycleOptions(options)}\n  ${violation}`);
    return false;
  },
);
const failed = results.filter(({ violation }) => violation !== undefined).length;
const seconds = Math.round(results.reduce((sum, { simulatedMs }) => sum + simulatedMs, 0) / 1_000);
const summary = `${results.length} seeds, ${seconds} simulated seconds, ${failed} with a violation\n`;
// The caller exits, and a pipe may not have taken a long trace yet.
await new Promise((resolve) => process.stdout.write(summary, resolve));
if (failed > 0) process.exitCode = 1;
