/**
 * npm run sim -- --fleet --seed N        runs one seed with machines that reboot in turn, and prints the end of its trace
 * npm run sim -- --fleet --seeds A..B    runs many seeds on all cores, and says which broke a promise
 *
 *   --minutes M      starts no new seed after M minutes
 *   --processes N    runs N seeds at once
 *   --machines N     3 or more; by default the seed decides
 *   --faults a,b     kinds of faults, or "none"; by default the seed decides (options.ts)
 *   --bug NAME       plants a bug (planted-bugs.ts)
 *   --trace          prints the whole trace
 */
import { commonFlags, nameIn, namesIn, numberIn, readFlags, runCommand } from "../runner/command-line.js";
import { fleetFaults, fleetSimulator } from "./options.js";
import { plantedFleetBugs } from "./planted-bugs.js";
import { simulateFleet } from "./simulate-fleet.js";

const flags = readFlags(import.meta.url, [...commonFlags, "machines"], ["fleet"]);

await runCommand(fleetSimulator, simulateFleet, flags, {
  machines: numberIn(flags.machines),
  faults: namesIn(flags.faults, fleetFaults),
  bug: nameIn(flags.bug, plantedFleetBugs),
  verbose: flags.trace,
});
