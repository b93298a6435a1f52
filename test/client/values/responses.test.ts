/** If these fail, the types promise something that a response does not have, or a mistake in a transaction goes unnoticed. */
import { expect, test } from "vitest";
import { compare, connect, del, GrpcCode, get, put } from "../../../src/client/index.js";
import { openSession } from "../../../src/client/recipes/index.js";
import { startServer } from "../../../src/embedded/testing.js";
import { etcdVersion, startEtcd } from "../real-etcd.js";
import { withEachServer } from "./servers.js";

withEachServer((client) => {
  test("results follow the operations of the branch that ran, in a namespace and in nested transactions", async () => {
    const shop = client.namespace("shop/");
    const create = () =>
      shop
        .txn()
        .if(compare("a", "version", "=", 0))
        .then(put("a", "1"), shop.txn().then(get("a")).asOperation())
        .else(del("a", { prevKv: true }))
        .commit();
    const [first, second] = [await create(), await create()];
    expect(first.succeeded && first.results[1].results[0].kvs[0]?.key.toString("utf8")).toBe("a");
    expect(second.succeeded || second.results[0].prevKvs[0]?.value.toString("utf8")).toBe("1");
    expect(Object.keys(JSON.parse(JSON.stringify(first)))).toEqual(["header", "succeeded", "responses"]);
  });

  test("each key and value is a Buffer, also an empty one", async () => {
    await using watch = client.watch("empty", { prevKv: true });
    await watch.ready();
    await client.put("empty", "");
    const { prevKv } = await client.put("empty", "", { prevKv: true });
    const { kvs } = await client.kv.get("empty", { keysOnly: true });
    const { results } = await client.txn().then(get("empty")).commit();
    const { prevKvs } = await client.kv.delete("empty", { prevKv: true });
    const pairs = [prevKv, ...kvs, ...results[0].kvs, ...prevKvs];
    for await (const { events } of watch) {
      pairs.push(...events.map(({ kv }) => kv));
      if (events.at(-1)?.type === "delete") break;
    }
    expect(pairs.flatMap((pair) => [pair?.key, pair?.value]).map(Buffer.isBuffer)).toEqual(
      Array(14).fill(true),
    );
  });

  test("a response has a header wherever its type says so", async () => {
    const { kv, leases, auth, maintenance, lockService, electionService } = client;
    const lease = await leases.grant(60);
    const lock = await lockService.lock("lock", lease.id);
    const campaign = await electionService.campaign("election", lease.id, "me");
    const inner = client.txn().then(put("h", "1")).asOperation();
    const txn = await client.txn().then(get("h"), del("other"), inner).commit();
    const responses = [
      ...[lease, lock, campaign, txn, ...txn.results, ...txn.results[2].results],
      await electionService.leader("election"),
      await electionService.proclaim(campaign.leader!, "you"),
      await electionService.resign(campaign.leader!),
      await lockService.unlock(lock.key),
      await kv.compact(txn.header.revision),
      await leases.keepAliveOnce(lease.id),
      await leases.list(),
      await leases.revoke(lease.id),
      await leases.timeToLive(lease.id),
      await client.cluster.memberList(),
      await maintenance.status(),
      await maintenance.hashKv(),
      await maintenance.alarmList(),
      await auth.status(),
      await auth.roleAdd("role"),
      await auth.roleList(),
      await auth.userList(),
    ];
    expect(responses.map(({ header }) => typeof header?.revision)).toEqual(responses.map(() => "bigint"));
  });

  test("a put takes a granted lease, a kept one and a session", async () => {
    await using kept = await client.leases.keep(60);
    await using session = await openSession(client);
    for (const lease of [await client.leases.grant(60), kept, session]) {
      await client.kv.put("lease/a", "", { lease });
      await client
        .txn()
        .then(put("lease/b", "", { lease }))
        .commit();
      const { kvs } = await client.kv.get("lease/", { prefix: true });
      expect(kvs.map((kv) => kv.lease)).toEqual([lease.id, lease.id]);
    }
    expect(() => put("k", "", { lease: Promise.resolve(kept) as never })).toThrow("await it");
  });
});

test("a transaction says what it got in place of an operation or a condition", async () => {
  await using client = connect({ endpoints: ["127.0.0.1:1"] });
  const mistakes = [
    [Promise.resolve(), "a promise: await addOperation()"],
    [[get("k")], "an array"],
    [client.txn(), "asOperation"],
    [undefined, "undefined"],
  ] as const;
  for (const part of ["if", "then", "else"] as const)
    for (const [given, text] of mistakes) expect(() => client.txn()[part](given as never)).toThrow(text);
  expect(() => client.txn().if(get("k") as never)).toThrow("takes conditions");
  expect(() => client.txn().then(compare("k", "mod", "=", 0) as never)).toThrow("takes operations");
});

test("quorate's own services answer with a header, and name the limit that refuses a call", async () => {
  await using server = await startServer();
  const client = server.client();
  const responses = [
    await client.limits.set({ prefix: "rate/" }, { requestsPerSecond: 1 }),
    await client.limits.set({ prefix: "keys/" }, { keys: 1 }),
    await client.limits.list(),
    await client.keys.list(""),
    await client.load.member(),
    await client.clients.list(),
    await client.records.slowRequests(),
    await client.records.revisionTimes(),
    await client.timelines.check(),
    await client.maintenance.checkBackups(),
  ];
  expect(responses.map(({ header }) => typeof header?.revision)).toEqual(responses.map(() => "bigint"));
  const twice = (prefix: string) => Promise.all(["a", "b"].map((name) => client.put(prefix + name, "")));
  const code = GrpcCode.ResourceExhausted;
  await expect(twice("keys/")).rejects.toMatchObject({ code, refusal: "usage-limit" });
  await expect(twice("rate/")).rejects.toMatchObject({ code, refusal: "rate-limit" });
  const watches = Promise.all([1, 2].map(() => client.watch("rate/a").ready()));
  await expect(watches).rejects.toMatchObject({ code, refusal: "rate-limit" });
  await expect(client.put("large", "v".repeat(3e6))).rejects.toMatchObject({ code, refusal: undefined });
});

test.for([
  ["quorate", () => startServer({ quotaBackendBytes: 100_000 })],
  ["etcd", () => startEtcd(["--quota-backend-bytes=100000"])],
] as const)("a full %s is told from other refusals", async ([name, start], { skip }) => {
  skip(name === "etcd" && etcdVersion === undefined, "no etcd here");
  await using server = await start();
  await using client = connect({ endpoints: [server.endpoint] });
  await expect(client.update("k", () => "v".repeat(200_000))).rejects.toMatchObject({
    refusal: "store-full",
  });
});
