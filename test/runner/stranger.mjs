/**
 * `node test/runner/stranger.mjs <tally>` runs the commands of the README as a new user would: in a copy of the sources without .git and with
 * nothing beside it, without privileges, in a bare environment with npm. It needs no installed package.
 *
 * It saves what passed, failed and was left out for `run.mjs --after`, which gives the verdict. It fails only if there is no such tally.
 */
import { execFileSync, spawn, spawnSync } from "node:child_process";
import { once } from "node:events";
import { cpSync, mkdtempSync, realpathSync, rmSync } from "node:fs";
import { basename, join } from "node:path";
import { createInterface } from "node:readline";
import { copySources } from "../support/project-files.mjs";
import { bareEnvironment, pathOf, variablesLike } from "./bare-environment.mjs";
import { Tally, tallyFile } from "./tally.mjs";

/** Only ends a cluster that hangs. A start takes seconds. */
const patienceMs = 600_000;
const nobody = 65_534;
const isRoot = process.getuid() === 0;
const user = isRoot ? { uid: nobody, gid: nobody } : {};

// The caller's TMPDIR may be closed to other users.
const folder = mkdtempSync("/tmp/stranger-");
process.on("exit", () => rmSync(folder, { recursive: true, force: true }));
const cwd = copySources(join(folder, "quorate"));
const env = { ...bareEnvironment(folder, nodeAndNpm()), ...registrySettings() };
if (isRoot) execFileSync("chown", ["-hR", `${nobody}:${nobody}`, folder]);
const asStranger = { ...user, cwd, env, stdio: ["ignore", "inherit", "inherit"] };

const hasPassed = succeeds("npm ci && npm test");
const tally = Tally.load(join(cwd, tallyFile));
if (!hasPassed && tally.failures.length === 0) tally.failures.push("npm ci && npm test");
await tally.runStep("npm ci && npm start", () => succeeds("npm ci") && servesAndStops());
tally.save(process.argv[2]);

/** `path`, or a copy if the stranger cannot read it: a version manager installs Node.js in the caller's home. */
function readable(path) {
  if (spawnSync("/bin/sh", ["-c", 'test -r "$0"', path], user).status === 0) return path;
  const copy = join(mkdtempSync(join(folder, "copy-")), basename(path));
  cpSync(path, copy, { recursive: true, dereference: true });
  return copy;
}

function nodeAndNpm() {
  const npmPackage = join(realpathSync(pathOf("npm")), "../..");
  return { node: readable(process.execPath), npm: join(readable(npmPackage), "bin/npm-cli.js") };
}

/** How this host reaches its registry. The caller's tokens and other settings of npm are not passed on. */
function registrySettings() {
  const settings = variablesLike(/^(?:(?:https?|no)_proxy|NODE_EXTRA_CA_CERTS)$/i);
  const config = JSON.parse(execFileSync("npm", ["config", "list", "--json"], { encoding: "utf8" }));
  for (const name of ["registry", "proxy", "https-proxy", "noproxy", "cafile", "audit"])
    settings[`npm_config_${name.replace("-", "_")}`] = config[name]?.toString();
  for (const name of ["NODE_EXTRA_CA_CERTS", "npm_config_cafile"])
    settings[name] &&= readable(settings[name]);
  return settings;
}

function succeeds(command) {
  console.log(`$ ${command}`);
  return spawnSync("sh", ["-c", command], asStranger).status === 0;
}

async function servesAndStops() {
  console.log("$ npm start");
  // The cluster ends with npm, however that ends.
  const npm = spawn("npm", ["start"], {
    ...asStranger,
    stdio: ["ignore", "pipe", "inherit"],
    timeout: patienceMs,
    killSignal: "SIGKILL",
  });
  const closed = once(npm, "close");
  const quorate = `bin/quorate --dial-timeout=${patienceMs}ms --command-timeout=${patienceMs}ms`;
  let hasServed = false;
  for await (const line of createInterface({ input: npm.stdout })) {
    console.log(line);
    if (!line.includes("members are ready")) continue;
    hasServed = succeeds(
      `${quorate} put greeting hello && test "$(${quorate} get greeting --print-value-only)" = hello`,
    );
    npm.kill("SIGINT");
  }
  const [status] = await closed;
  return hasServed && status === 0;
}
