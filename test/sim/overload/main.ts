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
import { parseArgs } from "node:util";
import { printHelpIfAsked } from "../../support/script-help.js";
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

printHelpIfAsked(import.meta.url);
const values: Readonly<Record<string, unknown>> = parseArgs({
  args: process.argv.slice(2).filter((argument) => argument !== "--" && argument !== "--overload"),
  options: {
    ...Object.fromEntries(Object.keys(numbers).map((flag) => [flag, { type: "string" } as const])),
    at: { type: "string", default: usualFlood.at },
    "no-deadline": { type: "boolean" },
    case: { type: "string" },
    trace: { type: "boolean" },
  },
}).values;

if (values.case !== undefined) {
  const { kind, text } = await judgeCase(Number(values.case), { isSuspect: true });
  console.log(`${text}\nverdict: ${kind}`);
  process.exit(kind === "harmed" ? 1 : 0);
}

const at = (["all", "follower", "leader"] as const).find((where) => where === values.at);
if (at === undefined) throw new Error("--at takes all, follower or leader");
const options = { ...usualFlood, at, ...(values["no-deadline"] === true && { deadlineMs: undefined }) };
for (const [flag, name] of Object.entries(numbers)) {
  options[name] = Number(values[flag] ?? usualFlood[name]);
  if (!(options[name] > 0)) throw new Error(`--${flag} takes a positive number`);
}
const result = await simulateOverload(options);
const { lines, ...figures } = result;
if (values.trace === true) console.log(lines.join("\n"));
console.log(JSON.stringify(figures));
const misses = missesOf(result, options);
console.log(misses.length === 0 ? "all targets are met" : `missed: ${misses.join(", ")}`);
if (misses.length > 0) process.exitCode = 1;
