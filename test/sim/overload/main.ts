/**
 * npm run sim -- --overload        floods a cluster with slow CPUs, and prints what its clients saw
 *
 *   --seed N            default 1
 *   --times X           the rate, as a multiple of the capacity; default 2
 *   --seconds S         the length of the flood; default 15
 *   --after S           how long to watch the recovery; default 10
 *   --at WHERE          all, follower or leader
 *   --connections N     default 12
 *   --value-bytes N     default 400
 *   --writers N         the patient writers that measure the capacity; default 50
 *   --link-delay-ms N   between members, in each direction
 *   --sync-ms N         the time of a sync; default 1
 *   --no-deadline       the calls of the flood have none, instead of 2 s
 *   --case N            instead of a flood, runs the case of this seed with and without the rules, in up to five timings
 *   --trace             prints for each second where work waits
 */
import { nameIn, readFlags } from "../runner/command-line.js";
import { type OverloadOptions, usualFlood } from "./options.js";
import { judgeCase } from "./simulate-case.js";
import { simulateOverload } from "./simulate-overload.js";
import { missesOf } from "./targets.js";

const numbers = {
  seed: "seed",
  times: "times",
  seconds: "floodSeconds",
  after: "afterSeconds",
  connections: "connections",
  "value-bytes": "valueBytes",
  writers: "patientWriters",
  "link-delay-ms": "linkDelayMs",
  "sync-ms": "syncMs",
} as const satisfies Record<string, keyof OverloadOptions>;

const numberFlags = Object.keys(numbers) as (keyof typeof numbers)[];
const flags = readFlags(import.meta.url, [...numberFlags, "at", "case"], ["overload", "no-deadline"]);

if (flags.case !== undefined) {
  const { kind, text } = await judgeCase(Number(flags.case), { isSuspect: true });
  console.log(`${text}\nverdict: ${kind}`);
  process.exit(kind === "harmed" || kind === "lost" ? 1 : 0);
}

const at = nameIn(flags.at, ["all", "follower", "leader"]) ?? usualFlood.at;
const options = { ...usualFlood, at, ...(flags["no-deadline"] === true && { deadlineMs: undefined }) };
for (const flag of numberFlags) {
  const name = numbers[flag];
  options[name] = Number(flags[flag] ?? usualFlood[name]);
  if (!(options[name] > 0)) throw new Error(`--${flag} takes a positive number`);
}
const result = await simulateOverload(options);
const { lines, ...figures } = result;
if (flags.trace === true) console.log(lines.join("\n"));
console.log(JSON.stringify(figures));
const misses = missesOf(result, options);
console.log(misses.length === 0 ? "all targets are met" : `missed: ${misses.join(", ")}`);
if (misses.length > 0) process.exitCode = 1;
