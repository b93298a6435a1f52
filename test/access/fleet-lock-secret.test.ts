/** FleetLock as `setup` opens it. If this fails, whoever reaches a port can take or free a slot, or can read the secret somewhere. */
import { appendFileSync, readFileSync } from "node:fs";
import { get } from "node:https";
import { join } from "node:path";
import { text } from "node:stream/consumers";
import { expect, test } from "vitest";
import { connectFromEnv } from "../../src/client/index.js";
import { secretsIn } from "../../src/extensions/reboots/secrets.js";
import { airlockKey } from "../../src/fleet/rules/semaphore.js";
import type { FleetLockCall } from "../support/clients/fleet-lock-client.js";
import { httpGet } from "../support/clients/http-get.js";
import { openPost } from "../support/clients/http-post.js";
import { responseTo } from "../support/clients/response-to.js";
import { patienceMs } from "../support/patience.js";
import { SetupCluster, untilReady } from "../support/processes/setup-cluster.js";
import { forAllTests } from "../support/vitest/fixtures.js";
import { routes } from "./routes.js";

const cluster = forAllTests(
  () => SetupCluster.start({ addresses: ["127.0.0.1"], flags: ["--fleetlock"] }),
  "stop",
);

const member = () => cluster.members.get(cluster.hosts[0]!)!;
const read = (path: string): string => readFileSync(path, "utf8");
const ca = (): string => read(join(cluster.directory, "zincati/ca.crt"));
const asRoot = () =>
  connectFromEnv(join(cluster.directory, "admin.env"), { timeouts: { callMs: patienceMs } });

/** Without `files`, it has only the CA, as Zincati does. */
async function ask(base: string, call: FleetLockCall, id: string, files?: SetupCluster["root"]) {
  const pem = { ca: ca(), cert: files ? read(files.cert) : "", key: files ? read(files.key) : "" };
  const body = JSON.stringify({ client_params: { id, group: "default" } });
  const response = await openPost(`${base}/v1/${call}`, body, {
    pem,
    headers: { "fleet-lock-protocol": "true" },
  });
  return { status: response.statusCode, body: await text(response) };
}

async function restart(): Promise<void> {
  await member().stop(patienceMs);
  await untilReady(cluster.startMember(cluster.hosts[0]!));
}

/** Each way to FleetLock that lacks the secret. */
async function expectRefusals(): Promise<void> {
  const url = cluster.fleetLockUrl();
  const { origin } = new URL(url);
  for (const call of ["pre-reboot", "steady-state"] as const) {
    for (const base of [origin, `${origin}/*`, `${origin}/fleetlock`, url.slice(0, -1), `${url}0`])
      expect((await ask(base, call, "a")).status, base).toBe(403);
    expect((await ask(`${cluster.endpoints[0]}/fleetlock`, call, "a", cluster.root)).status).toBe(403);
  }
}

test("only the secret takes and frees a slot, and no output of the member has it", async () => {
  const url = cluster.fleetLockUrl();
  await using root = asRoot();
  expect((await ask(url, "pre-reboot", "a")).status).toBe(200);
  await expectRefusals();
  expect((await ask(url, "pre-reboot", "b")).status).toBe(423);
  expect((await ask(url, "steady-state", "a")).status).toBe(200);
  expect((await ask(url, "pre-reboot", "b")).status).toBe(200);
  expect((await ask(url, "steady-state", "b")).status).toBe(200);

  const invalid = await ask(url, "pre-reboot", "");
  await member().stderr.waitFor("the refusal", (line) => line.includes("empty client ID"));
  const auditLog = () => read(join(cluster.dataDirOf(cluster.hosts[0]!), "audit.log"));
  await expect.poll(auditLog).toContain(airlockKey("default"));
  const { hostname, port, pathname } = new URL(url);
  const metrics = await httpGet(`http://${hostname}:${Number(port) - 1}/metrics`);
  expect(metrics.body).toContain("airlock_v1_pre_reboot");
  const { kvs } = await root.kv.get("", { prefix: true });
  const outputs = [
    ...[invalid.body, member().stderr.text, auditLog(), metrics.body],
    ...["cmdline", "environ"].map((name) => read(`/proc/${member().pid}/${name}`)),
    ...kvs.map(({ value }) => Buffer.from(value).toString()),
  ];
  // One of the refused requests has had all but its last character.
  for (const output of outputs) expect(output).not.toContain(pathname.slice(1, -1));
});

test("the port, which asks for no certificate, has no other route", async () => {
  const { origin } = new URL(cluster.fleetLockUrl());
  const served: string[] = [];
  for (const path of [...Object.keys(routes), "/v3/kv/range"]) {
    const { statusCode } = (await responseTo(get(origin + path, { ca: ca(), agent: false }))).resume();
    if (statusCode !== 404 && statusCode !== 403) served.push(path);
  }
  expect(served).toEqual(["/-/healthy"]);
});

test("a replaced secret works until it is dropped, and --fleetlock-user opens no way around it", async () => {
  const old = cluster.fleetLockUrl();
  const statuses = () =>
    Promise.all(
      [old, cluster.fleetLockUrl()].map(async (url) => (await ask(url, "steady-state", "a")).status),
    );
  await cluster.setup("app", "fleet", "--reboots");
  appendFileSync(join(cluster.directory, "members.env"), "ETCD_FLEETLOCK_USER=fleet\n");
  expect(await cluster.setup("fleetlock", "--new-secret")).toContain("fleetlock --drop-old-secrets");
  await restart();
  expect(await statuses()).toEqual([200, 200]);
  await expectRefusals();
  await cluster.setup("fleetlock", "--drop-old-secrets");
  await restart();
  expect(await statuses()).toEqual([403, 200]);
});

test.each(["", "\n \n", "too-short", `${"a".repeat(32)}\ntoo-short`, `${"too-short".repeat(4)}/`])(
  "a file with %j is refused, and not shown",
  (content) => {
    expect(() => secretsIn("file", Buffer.from(content))).toThrow(/^file: (?!.*too-short)/);
  },
);
