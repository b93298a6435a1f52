/** A cluster that follows another one and replaces it. If this fails, the standby is of no use on the day that it is for. */
import { expect, onTestFinished, test } from "vitest";
import { GrpcCode, type QuorateClient } from "../../../src/client/index.js";
import { startCluster, type TestServer } from "../../../src/embedded/testing.js";
import { enableRoot } from "../../support/clients/enable-auth.js";
import { run } from "../../support/fakes/fake-host.js";
import { freePorts } from "../../support/network/ports.js";
import { tempPathForTest } from "../../support/vitest/fixtures.js";
import { longTest } from "../../support/vitest/long-test.js";
import { caughtUp, replicated, server } from "./sites.js";

const temporaryDirectory = (): Promise<string> => tempPathForTest("standby");

async function standbyOf(first: TestServer): Promise<TestServer> {
  return server({ standbyOf: [first.endpoint] });
}

async function expectSameStore(first: QuorateClient, standby: QuorateClient): Promise<void> {
  const [a, b] = [await first.maintenance.hashKv(), await standby.maintenance.hashKv()];
  expect([b.hash, b.compactRevision, b.hashRevision]).toEqual([a.hash, a.compactRevision, a.hashRevision]);
}

test("a standby has the same revisions, leases and users, refuses writes, and accepts them after its promotion", async () => {
  const first = await server();
  const a = first.client();
  for (let at = 0; at < 20; at++) await a.kv.put(`old/${at % 7}`, `${at}`);
  const { ID: old } = await a.leases.grant(600);
  await a.kv.put("leased", "1", { lease: old });
  await a.kv.compact(9);
  const standby = await standbyOf(first);
  const b = standby.client();
  await caughtUp(a, b);
  await expectSameStore(a, b);

  const events: string[] = [];
  const watcher = b.watch("new", { prefix: true });
  onTestFinished(() => watcher.close());
  void (async () => {
    for await (const batch of watcher)
      events.push(...batch.events.map(({ kv }) => `${Buffer.from(kv.key)} ${kv.modRevision}`));
  })();
  const { ID: lease } = await a.leases.grant(600);
  const { header } = await a.kv.put("new/1", "1", { lease });
  await a.kv.delete("old/1");
  await a.leases.revoke(old);
  await a.auth.roleAdd("reader");
  await caughtUp(a, b);
  await expectSameStore(a, b);
  expect((await b.leases.list()).leases.map(({ ID }) => ID)).toEqual([lease]);
  await expect.poll(() => events).toEqual([`new/1 ${header!.revision}`]);

  const refusal = { code: GrpcCode.FailedPrecondition, message: expect.stringContaining(first.endpoint) };
  await expect(b.kv.put("x", "1")).rejects.toMatchObject(refusal);
  await expect(b.kv.get("new/1")).rejects.toMatchObject(refusal);
  await expect(b.leases.grant(10)).rejects.toMatchObject(refusal);
  expect((await b.kv.get("new/1", { serializable: true })).kvs).toHaveLength(1);

  const { revision } = await b.standby.promote();
  expect(revision).toBe((await a.kv.get("x")).header!.revision);
  const put = await b.kv.put("new/2", "2");
  expect(put.header!.revision).toBeGreaterThan(revision + 1_000_000n);
  expect((await b.auth.roleList()).roles).toEqual(["reader"]);
  await expect.poll(() => events).toHaveLength(2);
});

longTest(
  "the old cluster comes back as a standby without what it alone had written, and takes over again without a loss",
  async () => {
    const dataDir = await temporaryDirectory();
    const first = await server({ dataDir });
    const a = first.client();
    await a.kv.put("both", "1");
    const ofStandby = { dataDir: await temporaryDirectory(), standbyOf: [first.endpoint] };
    const standby = await server(ofStandby);
    await replicated(a, standby.endpoint);
    await standby.stop();
    for (let at = 0; at < 5; at++) await a.kv.put("only old", `${at}`);
    await first.stop();
    // Both sites come back at other addresses, so only the flag leads from one to the other, and it changes no role.
    const promoted = await server(ofStandby);
    const b = promoted.client();
    await b.standby.promote();
    await b.kv.put("new", "1");

    const back = await server({ dataDir, standbyOf: [promoted.endpoint] });
    const c = back.client();
    await expect.poll(async () => (await c.standby.status()).rivals).toEqual([promoted.endpoint]);
    await c.standby.begin([promoted.endpoint]);
    await caughtUp(b, c);
    await expectSameStore(b, c);
    expect((await c.kv.get("only old", { serializable: true })).kvs).toEqual([]);

    const writes = (async () => {
      for (let at = 0; ; at++) {
        const failure = await b.kv.put("last", `${at}`).then(
          () => undefined,
          (error: Error) => error.message,
        );
        if (failure !== undefined) return { at, failure };
      }
    })();
    const { revision } = await c.standby.promote({ afterLastWrite: true });
    const { at, failure } = await writes;
    expect(failure).toContain(back.endpoint);
    const { kvs } = await c.kv.get("last");
    expect(Number(Buffer.from(kvs[0]?.value ?? []).toString() || -1)).toBe(at - 1);
    expect((await c.kv.put("last", "of c")).header!.revision).toBe(revision + 1n);
  },
);

test("a standby that finds neither the log nor its revision any more does a full resync", async () => {
  const dataDir = await temporaryDirectory();
  const first = await server({ snapshotCount: 10, snapshotCatchupEntries: 5 });
  const a = first.client();
  for (const key of ["deleted", "kept", "changed"]) await a.kv.put(key, "1");
  const standby = await server({ dataDir, standbyOf: [first.endpoint] });
  await caughtUp(a, standby.client());
  await standby.stop();

  await a.kv.delete("deleted");
  for (let at = 0; at < 50; at++) await a.kv.put("changed", `${at}`);
  await a.kv.compact((await a.kv.get("x")).header!.revision);
  const again = await server({ dataDir, standbyOf: [first.endpoint] });
  await caughtUp(a, again.client());
  await expectSameStore(a, again.client());
  const { kvs } = await again.client().kv.get("", { prefix: true, serializable: true });
  expect(kvs.map(({ key }) => Buffer.from(key).toString())).toEqual(["changed", "kept"]);
});

test("a standby that was away continues where it was, also when the log there is gone, and its watches miss nothing", async () => {
  const dataDir = await temporaryDirectory();
  const first = await server({ snapshotCount: 10, snapshotCatchupEntries: 5 });
  const a = first.client();
  const before = (await a.kv.put("k", "first")).header!.revision;
  const standby = await server({ dataDir, standbyOf: [first.endpoint] });
  await caughtUp(a, standby.client());
  await standby.stop();
  for (let at = 0; at < 50; at++) await a.kv.put("k", `${at}`);
  const again = (await server({ dataDir, standbyOf: [first.endpoint] })).client();
  await caughtUp(a, again);
  await expectSameStore(a, again);
  const seen: string[] = [];
  for await (const { events } of again.watch("k", { startRevision: before + 1n })) {
    seen.push(...events.map(({ kv }) => Buffer.from(kv.value).toString()));
    if (seen.length >= 50) break;
  }
  expect(seen).toEqual(Array.from({ length: 50 }, (_, at) => `${at}`));
});

test("a primary that was bootstrapped again does not empty its standby", async () => {
  const [clientPort] = await freePorts(1);
  const listenClientUrls = `http://127.0.0.1:${clientPort}`;
  const first = await server({ listenClientUrls });
  const a = first.client();
  await a.kv.put("precious", "1");
  const standby = (await standbyOf(first)).client();
  await caughtUp(a, standby);
  await first.stop();
  await (await server({ listenClientUrls })).client().kv.put("new", "1");
  await expect.poll(async () => (await standby.standby.status()).problem).toContain("keeps its own");
  await standby.standby.promote();
  expect((await standby.kv.get("precious")).kvs).toHaveLength(1);
});

test("a standby of an empty cluster does not take the store of another one that has its address", async () => {
  const [clientPort] = await freePorts(1);
  const listenClientUrls = `http://127.0.0.1:${clientPort}`;
  const first = await server({ listenClientUrls });
  const standby = (await standbyOf(first)).client();
  await caughtUp(first.client(), standby);
  await first.stop();
  await (await server({ listenClientUrls })).client().kv.put("of a stranger", "1");
  await expect.poll(async () => (await standby.standby.status()).problem).toContain("keeps its own");
  expect((await standby.kv.get("of a stranger", { serializable: true })).kvs).toEqual([]);
});

test("a standby of a cluster with users needs root, and then has the same users", async () => {
  const first = await server({ bcryptCost: 4 });
  const { auth } = first.client();
  await enableRoot(auth, "pw");
  const login = { auth: { user: "root", password: "pw" } };
  const a = first.client(login);
  await a.kv.put("secret", "1");
  const without = (await standbyOf(first)).client();
  await expect.poll(async () => (await without.standby.status()).problem).toContain("user name is empty");
  const standby = await server({ standbyOf: [first.endpoint], standbyUser: "root:pw" });
  await expect
    .poll(() =>
      standby
        .client()
        .kv.get("secret", { serializable: true })
        .catch((error) => error.message),
    )
    .toContain("user name is empty");
  const b = standby.client(login);
  await caughtUp(a, b);
  expect((await b.kv.get("secret", { serializable: true })).kvs).toHaveLength(1);
});

test("a standby leaves a member that is cut off from the others", async () => {
  await using first = await startCluster();
  const [cut, ...others] = first.members;
  const standby = await server({ standbyOf: first.members.map(({ endpoint }) => endpoint) });
  const b = standby.client();
  await caughtUp(first.client(), b);
  first.partition([cut!], others);
  const a = others[0]!.client();
  await a.kv.put("while it is away", "1");
  await caughtUp(a, b);
  await expectSameStore(a, b);
});

/** The only member of the primary is replaced by another one, with other addresses. */
async function replacedCluster(): Promise<{
  readonly old: TestServer;
  readonly oldClientPort: number;
  readonly replace: () => Promise<TestServer>;
}> {
  const [clientPort, ...peerPorts] = await freePorts(3);
  const [first, second] = peerPorts.map((port) => `http://127.0.0.1:${port}`);
  const flagsOf = (name: string, url: string) => ({
    ...{ name, listenPeerUrls: url, initialAdvertisePeerUrls: url },
  });
  const old = await server({
    ...flagsOf("m1", first!),
    initialCluster: `m1=${first}`,
    listenClientUrls: `http://127.0.0.1:${clientPort}`,
  });
  const replace = async (): Promise<TestServer> => {
    const { cluster } = old.client();
    const { members } = await cluster.memberList();
    await cluster.memberAdd([second!]);
    const comer = await server({
      ...flagsOf("m2", second!),
      ...{ initialCluster: `m1=${first},m2=${second}`, initialClusterState: "existing" },
    });
    // Members accept no change before their links have stood for some seconds.
    const removed = (): Promise<string> =>
      comer
        .client()
        .cluster.memberRemove(members[0]!.ID)
        .then(
          () => "removed",
          (error) => error.message,
        );
    await expect.poll(removed).toBe("removed");
    await old.stop();
    return comer;
  };
  return { old, oldClientPort: clientPort!, replace };
}

longTest(
  "a standby finds the primary after all its members were replaced, also after a restart, and no other cluster",
  async () => {
    const dataDir = await temporaryDirectory();
    const { old, oldClientPort, replace } = await replacedCluster();
    await old.client().kv.put("before", "1");
    const flags = { dataDir, standbyOf: [old.endpoint] };
    const standby = await server(flags);
    await caughtUp(old.client(), standby.client());
    const a = (await replace()).client();
    await a.kv.put("after", "1");
    await caughtUp(a, standby.client());
    await standby.stop();

    // Another cluster has the address of the flag by now.
    const stranger = await server({ listenClientUrls: `http://127.0.0.1:${oldClientPort}` });
    for (let at = 0; at < 9; at++) await stranger.client().kv.put("of a stranger", `${at}`);
    await a.kv.put("after a restart", "1");
    const again = (await server(flags)).client();
    await caughtUp(a, again);
    await expectSameStore(a, again);

    await again.standby.promote({ afterLastWrite: true });
    await expect(a.kv.put("late", "1")).rejects.toThrow("handed over");
    await stranger.client().kv.put("of a stranger", "still writes");
  },
);

test("a standby continues where the members advertise URLs that only work at their own site", async () => {
  const dataDir = await temporaryDirectory();
  const unreachable = "http://127.0.0.1:1";
  const first = await server({ advertiseClientUrls: unreachable });
  const a = first.client();
  const flags = { dataDir, standbyOf: [first.endpoint] };
  const standby = await server(flags);
  await caughtUp(a, standby.client());
  await expect
    .poll(async () => (await standby.client().standby.status()).others)
    .toEqual([first.endpoint, unreachable]);
  await standby.stop();
  const again = (await server(flags)).client();
  await a.kv.put("after a restart", "1");
  await caughtUp(a, again);
  await again.standby.promote({ afterLastWrite: true });
  await expect(a.kv.put("late", "1")).rejects.toThrow("handed over");
});

longTest(
  "three members follow the backups of a cluster, and continue when their leader is killed",
  async () => {
    const backupDir = await temporaryDirectory();
    const first = await server({ backupDir });
    const a = first.client();
    const { ID: lease } = await a.leases.grant(600);
    for (let at = 0; at < 20; at++) await a.kv.put(`old/${at % 7}`, `${at}`, { lease });
    await expect
      .poll(async () => (await a.maintenance.status()).backup?.ageSeconds)
      .toBeGreaterThanOrEqual(0n);
    await using standby = await startCluster({ flags: { standbyOf: [backupDir] } });
    const b = standby.client();
    await a.kv.put("new", "1");
    await caughtUp(a, b);
    await expectSameStore(a, b);
    await expect(b.kv.put("x", "1")).rejects.toThrow(first.endpoint);
    await standby.leader!.kill();
    await a.kv.delete("old/1");
    await caughtUp(a, b);
    await expectSameStore(a, b);
    const { revision } = await b.standby.promote();
    expect((await b.kv.put("x", "1")).header!.revision).toBeGreaterThan(revision);
  },
);

test("both clusters know each other, and say so when something is wrong", async () => {
  const first = await server();
  const standby = await standbyOf(first);
  const [a, b] = [first.client(), standby.client()];
  await caughtUp(a, b);
  const why = async ({ endpoint }: TestServer): Promise<string> => {
    const { out } = await run(["why", `--endpoints=${endpoint}`], { program: "quorate" });
    return out.toString();
  };
  expect(await why(standby)).toContain(`standby of ${first.endpoint} and refuses writes`);
  const shown = await run(["standby", "status", `--endpoints=${first.endpoint}`], { program: "quorate" });
  expect(shown.out.toString()).toContain(standby.endpoint);
  await standby.stop();
  await expect.poll(() => why(first)).toContain(`The standby at ${standby.endpoint} is away since`);
});

test("a cluster with data of its own never follows another one", async () => {
  const dataDir = await temporaryDirectory();
  const own = await server({ dataDir });
  await own.client().kv.put("precious", "1");
  await own.stop();
  const first = await server();
  await first.client().kv.put("other", "1");
  const client = (await server({ dataDir, standbyOf: [first.endpoint] })).client();
  await expect.poll(async () => (await client.standby.status()).problem).toContain("data of its own");
  expect((await client.kv.get("precious", { serializable: true })).kvs).toHaveLength(1);
});
