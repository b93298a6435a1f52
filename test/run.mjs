/**
 * `npm test`: the checks that should run on each change, one after the other, and one closing line for all of it. A step counts
 * as one; the tests count each. They need Node.js alone.
 *
 * `npm run test:all` (`--all`) goes on with the tests that need more. levels.ts says which tests are in which level.
 *
 * Further arguments are those of vitest. `npm test -- test/cluster` runs the files with this in their names, of both levels.
 */
import { spawnSync } from "node:child_process";
import { mkdirSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { delimiter, join, relative, resolve } from "node:path";
import { missingPrograms, programNames } from "./programs.mjs";

const root = resolve(import.meta.dirname, "..");
const scratch = mkdtempSync(join(tmpdir(), "quorate-test-"));
const tool = (name) => join(root, "node_modules/.bin", name);

const args = process.argv.slice(2).filter((arg) => arg !== "--all");
const all = process.argv.includes("--all");
const filesAreChosen = args.some((arg) => !arg.startsWith("-"));

let passed = 0;
/** Named again at the end, because the tail of a long log may be all that is kept. */
const failures = [];
let leftOut = 0;

runStep("build", "npm", ["run", "--silent", "build"]);
runStep("types of the core, without Node.js", tool("tsc"), ["-p", "tsconfig.pure.json"]);
runStep("types of the dashboard", tool("tsc"), ["-p", "dashboard"]);
runStep("types of the tests", tool("tsc"), ["-p", "tsconfig.test.json"]);
runStep("format and lint", tool("biome"), ["check", "--error-on-warnings", "."]);
runStep("generated code is current", process.execPath, ["test/generated-current.mjs"]);
if (filesAreChosen) runTests("all");
else runTests("quick", { PATH: [withoutPrograms(), process.env.PATH].join(delimiter) });
if (all && !filesAreChosen) {
  runStep("clients for the compatibility tests", process.execPath, ["test/compat/setup.mjs"]);
  runTests("rest");
}
rmSync(scratch, { recursive: true, force: true });

const missing = missingPrograms();
if (leftOut > 0 && missing !== undefined) console.log(`${leftOut} tests were left out; ${missing}`);
if (!all && !filesAreChosen)
  console.log(
    "npm run test:all adds real etcd and its clients, a browser, packages, upgrades and long faults",
  );
for (const failure of failures) console.log(`FAIL ${failure}`);
console.log(`${passed} passed, ${failures.length} failed`);
process.exitCode = failures.length === 0 ? 0 : 1;

function runStep(name, command, stepArgs) {
  const started = performance.now();
  const { status } = spawnSync(command, stepArgs, { cwd: root, stdio: ["ignore", "inherit", "inherit"] });
  if (status === 0) passed++;
  else failures.push(name);
  const seconds = ((performance.now() - started) / 1000).toFixed(1);
  console.log(`${status === 0 ? "ok  " : "FAIL"} ${name} (${seconds} s)`);
}

/** A folder of programs that only fail. First in PATH, it shows that a test of the first level needs more than Node.js. */
function withoutPrograms() {
  const folder = join(scratch, "bin");
  mkdirSync(folder);
  for (const name of programNames) {
    const message = `a test of the first level must not need ${name}, see test/levels.ts`;
    writeFileSync(join(folder, name), `#!/bin/sh\necho "${message}" >&2\nexit 1\n`, { mode: 0o755 });
  }
  return folder;
}

/** `name` is that of a configuration beside this file. */
function runTests(name, env = {}) {
  const report = join(scratch, `${name}.json`);
  const reporters = ["--reporter=default", "--reporter=json", `--outputFile.json=${report}`];
  const config = ["-c", `test/${name}.config.ts`, "--passWithNoTests"];
  const { status } = spawnSync(tool("vitest"), ["run", ...config, ...reporters, ...args], {
    cwd: root,
    env: { ...process.env, ...env },
    stdio: ["ignore", "inherit", "inherit"],
  });
  try {
    const results = JSON.parse(readFileSync(report, "utf8"));
    passed += results.numPassedTests;
    leftOut += results.numPendingTests;
    const found = results.testResults.flatMap(failuresIn);
    failures.push(...found);
    if (status !== 0 && found.length === 0) failures.push(`the tests of ${name}.config.ts, outside any test`);
  } catch (error) {
    failures.push(`no report of the tests: ${error.message}`);
  }
}

/** A file that fails outside its tests counts as one. */
function failuresIn(file) {
  const path = relative(root, file.name);
  const tests = file.assertionResults.filter(({ status }) => status === "failed");
  if (file.status === "failed" && tests.length === 0) return [`${path}: ${firstLine(file.message)}`];
  return tests.map(
    ({ fullName, failureMessages }) => `${path} > ${fullName}: ${firstLine(failureMessages[0])}`,
  );
}

function firstLine(text = "") {
  return text.split("\n", 1)[0];
}
