/**
 * npm run fuzz                       fuzzes each parser for five minutes, guided by coverage
 * npm run fuzz -- wal blocks         only these targets (test/fuzz/targets)
 *
 *   --seconds S     for each target; default 300
 *   --jobs N        targets at a time; default: the number of cores
 *   --input FILE    runs one target on one input, such as a finding
 */
import { spawn } from "node:child_process";
import { once } from "node:events";
import { mkdir, open, readFile, writeFile } from "node:fs/promises";
import { createRequire } from "node:module";
import { availableParallelism } from "node:os";
import { join, relative, resolve } from "node:path";
import { parseArgs } from "node:util";
import { build } from "esbuild";
import { printHelpIfAsked } from "../support/script-help.js";
import { mutatedSeeds } from "./mutated-seeds.js";
import { accepts } from "./target.js";
import { loadTarget, targetNames, targetsDirectory } from "./target-list.js";

/** An input that takes longer, or a process that grows larger, is a finding. Instrumented code is many times slower than the product. */
const inputMsMax = 5_000;
const heapMibMax = 512;
const residentMibMax = 1_024;

const require = createRequire(import.meta.url);
const workDirectory = resolve(import.meta.dirname, "../../node_modules/.cache/fuzz");

/** Jazzer.js runs JavaScript, and instruments only this file. */
async function bundle(name: string, outfile: string): Promise<void> {
  const contents = `import { accepts } from "../target.js"; import { target } from "./${name}.js";
    export const fuzz = (input) => accepts(target, input);`;
  await build({
    stdin: { contents, resolveDir: targetsDirectory },
    outfile,
    bundle: true,
    packages: "external",
    platform: "node",
    target: "node26",
    sourcemap: "inline",
    logLevel: "error",
  });
}

interface Outcome {
  readonly executions: number;
  /** The file that tells about a finding. */
  readonly finding: string | undefined;
}

/** The corpus stays for the next run. */
async function fuzzWithCoverage(name: string, seconds: number, directory: string): Promise<Outcome> {
  const corpus = join(directory, "corpus");
  const program = join(directory, "target.cjs");
  const logFile = join(directory, "log");
  await mkdir(corpus, { recursive: true });
  const seeds = (await loadTarget(name)).seeds();
  for (const [at, seed] of seeds.entries()) await writeFile(join(corpus, `seed-${at}`), seed);
  await bundle(name, program);
  const node = [`--max-old-space-size=${heapMibMax}`, require.resolve("@jazzer.js/core/dist/cli.js")];
  const jazzer = [program, corpus, `--includes=${program}`, `--timeout=${inputMsMax}`];
  // By default it excludes node_modules, where the program is. Its detectors look for injections into commands, paths and URLs.
  jazzer.push(`--excludes=${corpus}`, "--disableBugDetectors=.*");
  const libFuzzer = [`-max_total_time=${seconds}`, `-rss_limit_mb=${residentMibMax}`, "-print_final_stats=1"];
  await using log = await open(logFile, "w");
  const child = spawn(process.execPath, [...node, ...jazzer, "--", ...libFuzzer], {
    cwd: directory,
    stdio: ["ignore", log.fd, log.fd],
  });
  const [code] = await once(child, "exit");
  const [, executions = 0] = /number_of_executed_units: (\d+)/.exec(await readFile(logFile, "utf8")) ?? [];
  return { executions: Number(executions), finding: code === 0 ? undefined : logFile };
}

/** It runs in this process, so it has no limits of time and memory for one input. */
async function fuzzWithoutCoverage(name: string, seconds: number, directory: string): Promise<Outcome> {
  const target = await loadTarget(name);
  const inputs = mutatedSeeds(target);
  let executions = 0;
  for (const endMs = performance.now() + seconds * 1_000; performance.now() < endMs; executions++) {
    const input = inputs.next().value;
    try {
      await accepts(target, input);
    } catch (error) {
      console.error(error);
      const finding = join(directory, "crash");
      await writeFile(finding, input);
      return { executions, finding };
    }
  }
  return { executions, finding: undefined };
}

function hasJazzer(): boolean {
  try {
    require("@jazzer.js/fuzzer");
    return true;
  } catch (error) {
    console.warn(`Fuzzing WITHOUT coverage, because Jazzer.js does not load: ${(error as Error).message}`);
    return false;
  }
}

async function fuzzAll(names: readonly string[], seconds: number, jobs: number): Promise<void> {
  const isGuided = hasJazzer();
  const fuzz = isGuided ? fuzzWithCoverage : fuzzWithoutCoverage;
  const waiting = [...names];
  const work = async (): Promise<void> => {
    for (let name = waiting.shift(); name !== undefined; name = waiting.shift()) {
      const directory = join(workDirectory, name);
      await mkdir(directory, { recursive: true });
      const { executions, finding } = await fuzz(name, seconds, directory);
      const outcome = finding === undefined ? "no finding" : `FAILED, see ${relative(".", finding)}`;
      console.log(`${name.padEnd(16)}${executions.toLocaleString("en").padStart(12)} executions  ${outcome}`);
      if (finding !== undefined) process.exitCode = 1;
    }
  };
  await Promise.all(Array.from({ length: isGuided ? jobs : 1 }, work));
}

printHelpIfAsked(import.meta.url);
const { values, positionals } = parseArgs({
  allowPositionals: true,
  options: {
    seconds: { type: "string", default: "300" },
    jobs: { type: "string", default: String(availableParallelism()) },
    input: { type: "string" },
  },
});
const names = positionals.length > 0 ? positionals : targetNames;
const [seconds, jobs] = [Number(values.seconds), Number(values.jobs)];

function refuse(reason: string): never {
  console.error(reason);
  process.exit(2);
}

if (names.some((name) => !targetNames.includes(name))) refuse(`The targets are: ${targetNames.join(", ")}`);
if (![seconds, jobs].every((count) => Number.isInteger(count) && count > 0))
  refuse("--seconds and --jobs need a positive integer");
if (values.input !== undefined) {
  if (names.length !== 1) refuse("--input needs one target");
  console.log(
    (await accepts(await loadTarget(names[0]!), await readFile(values.input))) ? "accepted" : "refused",
  );
} else await fuzzAll(names, seconds, jobs);
