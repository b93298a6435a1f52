/**
 * Three hosts on this computer, and a client that calls their service all the time. A bad update stops at the first host, and the next
 * one reaches them all. No call fails.
 *
 *     node examples/fleet/demo.ts [HOSTS.env CALLER.env]
 */
import { type ChildProcess, spawn } from "node:child_process";
import { once } from "node:events";
import { mkdtempDisposableSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { setTimeout as pause } from "node:timers/promises";
import { connectFromEnv } from "quorate/client";
import { Services } from "quorate/recipes";
import { startServer } from "quorate/testing";

const names = ["a", "b", "c"];
const say = (text: string): void => console.log(`\n--- ${text}`);

const [hostsFile, callerFile] = process.argv.slice(2);
await using ownStore = hostsFile === undefined ? await startServer({ fleetlockGroups: "demo=1" }) : undefined;
const access = ownStore ? { ETCDCTL_ENDPOINTS: ownStore.endpoint } : { CLIENT_ENV: hostsFile };
await using client = ownStore?.client() ?? connectFromEnv(callerFile);
const services = new Services(client);
const flags = mkdtempDisposableSync(join(tmpdir(), "fleet-"));

/** What a host runs after its next reboot. */
let release: Readonly<Record<string, string>> = { VERSION: "1" };
const hosts = new Map<string, ChildProcess>();
let isOver = false;

function powerOn(name: string): void {
  const REBOOT_FLAG = join(flags.path, name);
  rmSync(REBOOT_FLAG, { force: true });
  // A reboot kills the program, as a power cut would.
  const settings = { MACHINE: name, GROUP: "demo", PORT: "0", REBOOT_FLAG, REBOOT: "kill -9 $PPID" };
  const env = { ...access, ...settings, ...release, PATH: process.env.PATH };
  const host = spawn(process.execPath, [join(import.meta.dirname, "host.ts")], { env, stdio: "inherit" });
  hosts.set(name, host);
  host.once("exit", (_, signal) => {
    if (isOver) return;
    if (signal !== "SIGKILL") throw new Error(`the host ${name} has failed`);
    powerOn(name);
  });
}

function installUpdate(next: typeof release): void {
  release = next;
  for (const name of names) writeFileSync(join(flags.path, name), "");
}

async function call(address: string): Promise<string> {
  const answer = await fetch(`http://${address}/`);
  if (!answer.ok) throw new Error(`HTTP status ${answer.status}`);
  return answer.text();
}

let calls = 0;
let failures = 0;

/** Resolves the service and calls each instance, ten times a second, until `isDone` accepts their answers. */
async function callUntil(isDone: (answers: readonly string[]) => boolean | Promise<boolean>): Promise<void> {
  for (let shown = ""; ; await pause(100)) {
    const instances = await services.resolve("hello");
    const results = await Promise.allSettled(instances.map(({ address }) => call(address)));
    const answers = results.flatMap((result) => (result.status === "fulfilled" ? [result.value] : []));
    calls += results.length;
    // No instance at all is a failure too, once there has been one.
    if (calls > 0) failures += Math.max(results.length, 1) - answers.length;
    const text = answers.toSorted().join(", ");
    if (text !== shown) console.log(`hello answers: ${text}`);
    shown = text;
    if (await isDone(answers)) return;
  }
}

const allRun = (version: string) => (answers: readonly string[]) =>
  answers.filter((answer) => answer === `version ${version}`).length === names.length;

async function unhealthy() {
  const [hello] = await services.list("hello");
  return hello?.unavailable?.filter(({ state }) => state === "unhealthy") ?? [];
}

process.once("exit", () => {
  for (const host of hosts.values()) host.kill();
  flags.remove();
});
for (const signal of ["SIGINT", "SIGTERM"] as const) process.once(signal, () => process.exit(1));

say("Three hosts register their service");
for (const name of names) powerOn(name);
await callUntil(allRun("1"));

say("Version 2 fails its check");
installUpdate({ VERSION: "2", BROKEN: "yes" });
await callUntil(async () => (await unhealthy()).length > 0);
// The others ask for their turn every 5 seconds.
const askedAgainMs = performance.now() + 6_000;
await callUntil(() => performance.now() > askedAgainMs);
for (const { machine, reason } of await unhealthy())
  console.log(`The update has stopped at ${machine}: ${reason}`);

say("Version 3 repairs that host, and then reaches the others");
installUpdate({ VERSION: "3" });
await callUntil(allRun("3"));

isOver = true;
for (const host of hosts.values()) if (host.kill()) await once(host, "exit");
say(`${failures} of ${calls} calls have failed`);
