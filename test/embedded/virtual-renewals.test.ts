/** If these fail, a user cannot test whether a program survives a failover, or what happens when a lock's holder dies. */
import { expect, test } from "vitest";
import { connect, type QuorateClient } from "../../src/client/index.js";
import { Mutex, openSession } from "../../src/client/recipes/index.js";
import { startCluster } from "../../src/embedded/testing.js";

/** Long enough that no client renews in real time. */
const ttlSeconds = 30;
const timeouts = { callMs: 60_000, dialMs: 60_000 };

async function hold(client: QuorateClient, name: string) {
  const session = await openSession(client, { ttlSeconds });
  await new Mutex(session, `locks/${name}`).lock();
  return session;
}

async function holders(client: QuorateClient): Promise<readonly string[]> {
  const { kvs } = await client.kv.get("locks/", { prefix: true });
  return kvs.map(({ key }) => key.toString().split("/")[1]!);
}

test("the sessions of live clients survive a failover, and those that nobody renews expire", async () => {
  await using cluster = await startCluster({ clock: "virtual" });
  const client = cluster.client({ timeouts });
  const endpoints = cluster.endpoints.map((endpoint) => endpoint.replace("http://", ""));
  await using own = connect({ endpoints, timeouts });
  const [closed, closedNamespace] = [cluster.client({ timeouts }), client.namespace("")];
  const live = [await hold(client, "live"), await hold(own.namespace(""), "own")];
  const orphan = await hold(client, "orphan");
  await hold(closed, "closed");
  await hold(closedNamespace, "closed-namespace");

  await cluster.leader!.kill();
  await cluster.advance({ seconds: ttlSeconds + 5 });
  expect(await holders(client)).toEqual(["closed-namespace", "closed", "live", "orphan", "own"]);

  orphan.orphan();
  await closed.close();
  await closedNamespace.close();
  await cluster.advance({ seconds: ttlSeconds + 1 });
  expect(await holders(client)).toEqual(["live", "own"]);
  expect(live.map(({ lost }) => lost.aborted)).toEqual([false, false]);
});

test.each(["partition", "pause", "kill"] as const)(
  "after a %s, a client of only that member loses its session",
  async (fault) => {
    await using cluster = await startCluster({ clock: "virtual" });
    const leader = cluster.leader!;
    const others = cluster.members.filter((member) => member !== leader);
    await hold(leader.client({ timeouts }), "cut-off");
    await hold(cluster.client({ timeouts }), "live");
    if (fault === "partition") cluster.partition([leader], others);
    else await leader[fault]();
    await cluster.advance({ seconds: ttlSeconds + 10 });
    expect(await holders(others[0]!.client({ timeouts }))).toEqual(["live"]);
  },
);
