/**
 * `npm run release-checks` runs each release check that is undecided for this commit, and prints a table of all checks.
 * `npm run release-checks -- <name>...` runs these checks, whatever their verdicts are.
 * `npm run release-checks -- --list` prints only the table.
 * The exit status is 0 if all chosen checks are green, 1 if one is red, 3 if one is undecided, and 2 if the run was refused or stopped.
 * The checkout must have no changes. docs/internals/releasing.md says what the host needs.
 */
import { execFileSync } from "node:child_process";
import { delimiter, dirname, join } from "node:path";
// @ts-expect-error: a program of the build, without types.
import { pinnedNode } from "../../packaging/node.mjs";
import { repositoryRoot } from "../support/processes/server-binary.js";
import { printHelpIfAsked } from "../support/script-help.js";
import { Checklist, Refusal } from "./checklist.js";
// @ts-expect-error: a program of the tests, without types.
import { installPackages, missingPrograms } from "./programs.mjs";
import { releasePlan } from "./release-plan.js";

/** Installs and builds the commit for the Node.js of the packages, which the checks then find in PATH. */
function prepare(): void {
  // Debian installs nginx and runc there.
  process.env.PATH = [process.env.PATH, "/usr/sbin"].join(delimiter);
  // Without them, a check would fail and stay red.
  installPackages();
  const missing: string | undefined = missingPrograms();
  if (missing !== undefined) throw new Refusal(`of ${missing}`);
  const npm = (...args: readonly string[]) =>
    execFileSync("npm", args, { cwd: repositoryRoot, stdio: "inherit" });
  // It removes a Node.js that was fetched before, so it comes first.
  npm("ci", "--no-audit", "--no-fund");
  const node: string = pinnedNode(join(repositoryRoot, "node_modules/.cache")).program;
  process.env.PATH = [dirname(node), process.env.PATH].join(delimiter);
  // A test that lacks a program then fails, and is not skipped.
  process.env.CI = "true";
  npm("run", "--silent", "build");
}

printHelpIfAsked(import.meta.url);
const args = process.argv.slice(2).filter((word) => word !== "--");
const names = args.filter((word) => word !== "--list");
const interruption = new AbortController();
// Each check has a process group of its own, which the terminal's signals do not reach.
for (const signal of ["SIGINT", "SIGTERM", "SIGHUP"] as const) process.on(signal, () => interruption.abort());

const checklist = new Checklist(repositoryRoot, releasePlan);
try {
  if (!args.includes("--list"))
    await checklist.run(names, { prepare, print: console.log, interruption: interruption.signal });
  process.exitCode = checklist.status(names);
} catch (error) {
  if (!(error instanceof Refusal)) throw error;
  console.error(`Stopped, because ${error.message}`);
  process.exitCode = 2;
}
console.log(checklist.table().join("\n"));
