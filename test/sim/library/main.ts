/**
 * npm run sim -- --library --seed N        runs one seed with the client library, and prints the trace before a broken promise
 * npm run sim -- --library --seeds A..B    runs many seeds on all cores, and says which broke a promise
 *
 *   --minutes M      starts no new seed after M minutes
 *   --processes N    runs N seeds at once
 *   --seconds S      simulated seconds with load and faults; default 20
 *   --members N      1 or 3; by default the seed decides
 *   --subject NAME   copies, locks, writes or jobs; by default the seed decides
 *   --faults a,b     kinds of faults, or "none"; by default the seed decides (options.ts)
 *   --bug NAME       plants a bug (planted-bugs.ts)
 *   --trace          prints the whole trace
 */
import { commonFlags, nameIn, namesIn, numberIn, readFlags, runCommand } from "../runner/command-line.js";
import { libraryFaults, librarySimulator, subjects } from "./options.js";
import { plantedLibraryBugs } from "./planted-bugs.js";
import { simulateLibrary } from "./simulate-library.js";

const flags = readFlags(import.meta.url, [...commonFlags, "seconds", "subject"], ["library"]);

await runCommand(librarySimulator, simulateLibrary, flags, {
  durationMs: numberIn(flags.seconds, 1_000),
  members: numberIn(flags.members),
  subject: nameIn(flags.subject, subjects),
  faults: namesIn(flags.faults, libraryFaults),
  bug: nameIn(flags.bug, plantedLibraryBugs),
  verbose: flags.trace,
});
