/**
 * One host of the fleet. It serves "hello", keeps that in discovery while it is healthy, and reboots in turn when an update is waiting.
 * README.md lists its environment variables.
 */
import { execSync } from "node:child_process";
import { once } from "node:events";
import { existsSync } from "node:fs";
import { createServer } from "node:http";
import type { AddressInfo } from "node:net";
import { hostname } from "node:os";
import { setInterval } from "node:timers/promises";
import { connectFromEnv } from "quorate/client";
import { RebootLock, Services } from "quorate/recipes";

const { CLIENT_ENV, HOST = "127.0.0.1", PORT = "8080", VERSION = "1", BROKEN } = process.env;
const { MACHINE: machine, GROUP: group, REBOOT, REBOOT_FLAG = "/run/reboot-required" } = process.env;
if (!REBOOT) throw new Error('set REBOOT to the command that reboots this host, such as "systemctl reboot"');
const log = (text: string): void => console.log(`${machine ?? hostname()}: ${text}`);

const stopping = new AbortController();
const { signal } = stopping;
for (const name of ["SIGINT", "SIGTERM"] as const) process.on(name, () => stopping.abort());

await using server = createServer((_, response) => {
  response.writeHead(BROKEN ? 503 : 200).end(`version ${VERSION}`);
});
await once(server.listen(Number(PORT), HOST), "listening");
const address = `${HOST}:${(server.address() as AddressInfo).port}`;

await using client = connectFromEnv(CLIENT_ENV);
await using _entry = await new Services(client).register("hello", address, {
  machine,
  async check(signal) {
    const { ok, status } = await fetch(`http://${address}/`, { method: "HEAD", signal });
    if (!ok) throw new Error(`HTTP status ${status}`);
  },
});

// If this start ends a reboot, the next host gets the slot as soon as "hello" is healthy here.
const reboots = new RebootLock(client, { machine, group });
for (const { awaited } of await reboots.unlock())
  log(awaited.length === 0 ? "is back" : `is back, but keeps its slot: ${awaited.join("; ")}`);

try {
  for await (const _ of setInterval(1_000, undefined, { signal })) if (existsSync(REBOOT_FLAG)) break;
  await reboots.lock({ signal, onWait: (reason) => log(`waits: ${reason}`) });
  log("reboots");
  execSync(REBOOT);
  // If this program ended now, systemd would start it again, and it would report a reboot that has not happened.
  await once(signal, "abort");
} catch (error) {
  if (!signal.aborted) throw error;
}
