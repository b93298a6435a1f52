/** If these fail, Patroni refuses the new primary as stale, or a gap ends the waits that a member serves itself. */
import { expect, test } from "vitest";
import type { QuorateClient } from "../../../src/client/index.js";
import { caughtUp, replicated, splitBrain, startSites } from "./sites.js";

const headerOf = async (client: QuorateClient) => (await client.kv.put("k", "")).header;

test("between sites with one cluster ID, the term falls neither at a failover nor at the switchover back", async () => {
  const { a, b } = await splitBrain();
  const before = await headerOf(b.local);
  expect(before.raftTerm).toBeGreaterThan(1e8);
  for (const { link } of [a, b]) link.resume();
  await a.local.standby.begin([b.url]);
  await replicated(b.local, a.url);
  await a.local.standby.promote({ afterLastWrite: true });
  const after = await headerOf(a.local);
  expect(after.clusterId).toBe(before.clusterId);
  expect(after.raftTerm).toBeGreaterThanOrEqual(before.raftTerm);
});

test("the term does not fall either if the old primary wins a split brain", async () => {
  const { a, b } = await splitBrain();
  const { raftTerm } = await headerOf(b.local);
  await a.local.standby.promote({ force: true });
  expect((await headerOf(a.local)).raftTerm).toBeGreaterThanOrEqual(raftTerm);
});

test("a waiter of the Lock service gets its lock after a running primary has begun a timeline", async () => {
  const { first, standby } = await startSites();
  const client = first.client();
  const post = async (path: string, body: unknown) =>
    (await fetch(`${first.endpoint}/v3/lock/${path}`, { method: "POST", body: JSON.stringify(body) })).json();
  const lock = async () =>
    post("lock", { name: btoa("job"), lease: String((await client.leases.grant(600)).id) });
  const { key } = (await lock()) as { key: string };
  const waiter = lock();
  await expect.poll(async () => (await client.kv.get("job", { prefix: true })).count).toBe(2n);
  await caughtUp(client, standby.client());
  await client.standby.promote({ force: true });
  await post("unlock", { key });
  expect(await waiter).toMatchObject({ key: expect.any(String) });
});
