/** A member that is cut off from the others must not keep its clients: the others still serve. */
import { beforeEach, expect, test } from "vitest";
import { Election, Mutex, openSession } from "../../../src/client/recipes/index.js";
import { startCluster } from "../../../src/embedded/testing.js";
import { forEachTest } from "../../support/vitest/fixtures.js";

/** For a call at a member that serves: the others may have to elect a leader first. */
const patient = { timeoutMs: 30_000 };
const cluster = forEachTest(
  () => startCluster({ flags: { electionTimeout: 500, heartbeatInterval: 50 } }),
  "stop",
);
const client = forEachTest(() => cluster.client({ balance: "ordered", timeouts: { callMs: 3_000 } }));
beforeEach(async () => {
  await client.kv.put("before", "1");
});

/** Cuts off the member that the client uses. */
function cutOff(): void {
  const [first, ...others] = cluster.members;
  cluster.partition([first!], others);
}

test("after one call without an answer, writes and reads go to another member", async () => {
  cutOff();
  await client.kv.put("after", "1").catch(() => client.kv.put("after", "1", patient));
  expect((await client.kv.get("after", patient)).count).toBe(1n);
});

test("a caller that aborts its calls itself gets to another member too", async () => {
  cutOff();
  await client.kv.put("after", "1", { signal: AbortSignal.timeout(1_500) }).catch(() => {});
  expect(await client.kv.put("after", "2", patient)).toHaveProperty("header");
});

test("watches, kept leases, locks and elections go on", async () => {
  const watcher = client.watch("watched");
  await watcher.ready();
  await using lease = await client.leases.keep(10);
  await using session = await openSession(client, { ttlSeconds: 20 });
  cutOff();
  await using held = await new Mutex(session, "lock").lock();
  await using leadership = await new Election(client, "election").campaign(session, "me");
  expect([held.lost.aborted, leadership.lost.aborted]).toEqual([false, false]);
  await client.kv.put("watched", "1", patient);
  const next = await watcher[Symbol.asyncIterator]().next();
  expect(next.value?.events).toHaveLength(1);
  expect(lease.lost.aborted).toBe(false);
});
