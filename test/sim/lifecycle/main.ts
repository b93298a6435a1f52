/**
 * npm run sim -- --lifecycle --seed N        runs one seed, and prints the accidents and what the operator has typed
 * npm run sim -- --lifecycle --seeds A..B    runs many seeds on all cores, and prints the violations
 *
 *   --minutes M     starts no new seed after M minutes
 *   --processes N   runs N seeds at once
 *   --auto          a self-managed cluster (--initial-cluster-state=auto)
 *   --timelines     restores, forced starts and failovers that lose writes, with clients of etcd
 *   --members N     1 or 3; by default the seed decides
 *   --setup NAME    plain, backups, directoryStandby or standby; by default the seed decides
 *   --faults a,b    the accidents in their order, or "none"; by default the seed draws three (options.ts)
 *   --bug NAME      plants a bug (planted-bugs.ts)
 *   --trace         also prints the members' logs and each write
 */
import { commonFlags, nameIn, namesIn, numberIn, readFlags, runCommand } from "../runner/command-line.js";
import { accidents, autoAccidents, interventions, recoveries, setups } from "./options.js";
import { type PlantedLifecycleBug, plantedLifecycleBugs } from "./planted-bugs.js";
import { simulateLifecycle } from "./simulate-lifecycle.js";
import { lifecycleSimulator } from "./simulator.js";

const flags = readFlags(import.meta.url, [...commonFlags, "setup"], ["lifecycle", "auto", "timelines"]);
const bug = nameIn(flags.bug, Object.keys(plantedLifecycleBugs) as PlantedLifecycleBug[]);

await runCommand(await lifecycleSimulator(bug === undefined ? [] : [bug]), simulateLifecycle, flags, {
  auto: flags.auto,
  timelines: flags.timelines,
  members: numberIn(nameIn(flags.members, ["1", "3"])),
  setup: nameIn(flags.setup, setups),
  faults: namesIn(flags.faults, [
    ...new Set([...accidents, ...autoAccidents, ...interventions, ...recoveries]),
  ]),
  bug,
  verbose: flags.trace,
});
