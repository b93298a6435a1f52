/** Members answer DNS from their keys. Node.js's own resolver asks them, as any program would. */

import { createSocket } from "node:dgram";
import { Resolver } from "node:dns/promises";
import { once } from "node:events";
import { afterAll, beforeAll, expect, test } from "vitest";
import { connect, type QuorateClient } from "../../../src/client/index.js";
import { deferred } from "../../support/cleanup.js";
import { enableRoot } from "../../support/clients/enable-auth.js";
import { freePorts } from "../../support/network/ports.js";
import { planCluster, startMember } from "../../support/processes/cluster.js";
import { ProcessCluster } from "../../support/processes/process-cluster.js";
import { requireOurBinary } from "../../support/processes/server-binary.js";

const path = "/skydns/local/skydns";
let cluster: ProcessCluster;
let client: QuorateClient;
let resolver: Resolver;

beforeAll(async () => {
  const [port] = await freePorts(1);
  cluster = await ProcessCluster.start(requireOurBinary(), {
    count: 1,
    extraArgs: [`--dns-listen=127.0.0.1:${port}`, "--bcrypt-cost=4"],
  });
  client = connect({ endpoints: cluster.endpoints });
  resolver = new Resolver({ timeout: 5_000, tries: 4 });
  resolver.setServers([`127.0.0.1:${port}`]);
  // Before the member has read its records, every answer is SERVFAIL.
  await until(
    () => resolver.resolve4("none.skydns.local").catch(({ code }: NodeJS.ErrnoException) => code),
    (code) => code === "ENOTFOUND",
  );
});

afterAll(async () => {
  await client?.close();
  await cluster?.destroy();
});

/** Asks again until `isDone`. The test's own timeout ends it if that never comes. */
async function until<Result>(
  ask: () => Promise<Result>,
  isDone: (result: Result) => boolean,
): Promise<Result> {
  for (;;) {
    const result = await ask();
    if (isDone(result)) return result;
  }
}

/** The addresses of a name; none if it does not exist. */
async function addresses(name: string): Promise<readonly string[]> {
  return resolver.resolve4(name).catch((error: NodeJS.ErrnoException) => {
    if (error.code === "ENOTFOUND" || error.code === "ENODATA") return [];
    throw error;
  });
}

test("a service is found by name, with address and port, as long as its key is there", async () => {
  await client.kv.put(`${path}/web/a`, '{"host":"10.0.0.1","port":8080}');
  expect(
    await until(
      () => addresses("web.skydns.local"),
      (found) => found.length > 0,
    ),
  ).toEqual(["10.0.0.1"]);
  const srv = { name: "a.web.skydns.local", port: 8080, priority: 10, weight: 100 };
  expect(await resolver.resolveSrv("web.skydns.local")).toMatchObject([srv]);
  await client.kv.put(`${path}/web/b`, '{"host":"10.0.0.2","port":8080}');
  await until(
    () => addresses("web.skydns.local"),
    (found) => found.length === 2,
  );
  await client.kv.delete(`${path}/web/`, { prefix: true });
  await until(
    () => addresses("web.skydns.local"),
    (found) => found.length === 0,
  );
});

test("a service with a lease disappears with it, and its record may be kept no longer than the lease", async () => {
  const { ID: lease } = await client.leases.grant(5_000);
  await client.kv.put(`${path}/leased`, '{"host":"10.0.1.1"}', { lease });
  const ask = () => resolver.resolve4("leased.skydns.local", { ttl: true }).catch(() => []);
  const [record] = await until(ask, ([found]) => found !== undefined && found.ttl > 30);
  expect(record!.ttl).toBeLessThanOrEqual(5_000);
  expect(record!.ttl).toBeGreaterThan(4_000);
  await client.leases.revoke(lease);
  await until(
    () => addresses("leased.skydns.local"),
    (found) => found.length === 0,
  );
});

test("an answer that is too long for one packet comes over TCP", async () => {
  const names = Array.from({ length: 200 }, (_, at) => at);
  for (const at of names) await client.kv.put(`${path}/many/${at}`, `{"host":"10.0.2.${at}"}`);
  await until(
    () => addresses("many.skydns.local"),
    (found) => found.length === names.length,
  );
});

test("a damaged record is logged with its key, and other names are still answered", async () => {
  await client.kv.put(`${path}/broken`, "10.0.0.1:80");
  await client.kv.put(`${path}/whole`, '{"host":"10.0.3.1"}');
  await until(
    () => addresses("whole.skydns.local"),
    (found) => found.length === 1,
  );
  await expect(resolver.resolve4("broken.skydns.local")).rejects.toMatchObject({ code: "ESERVFAIL" });
  const { stderr } = cluster.members[0]!.process;
  const line = await stderr.waitFor("the problem", (text) => text.includes("is not JSON"));
  expect(JSON.parse(line)).toMatchObject({ level: "warn", key: `${path}/broken` });
});

test("names outside of the zones are refused, and counted", async () => {
  await expect(resolver.resolve4("example.org")).rejects.toMatchObject({ code: "EREFUSED" });
  const metrics = () => cluster.members[0]!.get("/metrics");
  await until(metrics, ({ body }) => /^quorate_dns_answers_total\{code="REFUSED"\} [1-9]/m.test(body));
});

test("after authentication was switched on, DNS still answers, also with changes", async () => {
  await enableRoot(client.auth, "secret");
  const root = connect({ endpoints: cluster.endpoints, auth: { user: "root", password: "secret" } });
  try {
    await root.kv.put(`${path}/guarded`, '{"host":"10.0.4.1"}');
    await until(
      () => addresses("guarded.skydns.local"),
      (found) => found.length === 1,
    );
  } finally {
    await root.auth.disable();
    await root.close();
  }
});

test("a member whose DNS port is taken does not start, and says which port it is", async () => {
  const taken = createSocket("udp4");
  taken.bind(0, "127.0.0.1");
  await once(taken, "listening");
  const { port } = taken.address();
  await using plan = await planCluster(1);
  const extraArgs = [`--dns-listen=127.0.0.1:${port}`];
  const member = startMember(requireOurBinary(), plan.members[0]!, { members: plan.members, extraArgs });
  await using _taken = deferred(() => taken.close());
  expect(await member.process.exited).toMatchObject({ code: 1 });
  expect(member.process.stderr.text).toContain(`127.0.0.1:${port}: bind: address already in use`);
});
