/** If these fail, a watch skips the events of a restored store in silence, or fails although nothing is lost. */
import { expect, test } from "vitest";
import { connect, GrpcCode, type QuorateClient, type Watcher } from "../../../src/client/index.js";
import { caughtUp, clientOf, startSites } from "../../extensions/standby/sites.js";
import { startProxy } from "../breaking-proxy.js";
import { startRestorableServer } from "../restorable-server.js";

const lost = { code: GrpcCode.OutOfRange, compactRevision: expect.any(BigInt) };

/** Returns a function that resolves with the first key of the next batch. */
async function reader(watcher: Watcher): Promise<() => Promise<string>> {
  await watcher.ready();
  const batches = watcher[Symbol.asyncIterator]();
  return async () => String((await batches.next()).value?.events[0]?.kv.key);
}

/** Then no revision shows that the store has gone back. */
async function overtake(client: QuorateClient, key: string): Promise<void> {
  for (let at = 0; at < 5; at++) await client.kv.put(key, "new");
}

test("after `snapshot restore`, a watch that has begun at a lost revision fails, and an older one continues", async () => {
  const { far, near, proxy, saveSnapshot, restoreSnapshot } = await startRestorableServer();
  await near().kv.put("other", "");
  const older = await reader(far.watch("k"));
  // The watch has asked before this call.
  await far.timelines.check();
  await saveSnapshot();
  await near().kv.put("other", "lost");
  const newer = await reader(far.watch("k"));
  await restoreSnapshot();
  await overtake(near(), "k");
  proxy.resume();
  await expect(newer()).rejects.toMatchObject(lost);
  expect(await older()).toBe("k");
});

test("after a restore with a bump, a watch gets the server's own revision of the compaction", async () => {
  const { far, near, proxy, saveSnapshot, restoreSnapshot } = await startRestorableServer();
  await saveSnapshot();
  await near().kv.put("k", "lost");
  const next = await reader(far.watch("k"));
  await far.timelines.check();
  await restoreSnapshot("--bump-revision=1000", "--mark-compacted");
  await overtake(near(), "k");
  proxy.resume();
  await expect(next()).rejects.toMatchObject({ ...lost, compactRevision: 1001n });
});

test.each<readonly [string, (client: QuorateClient) => Promise<unknown>]>([
  ["put", ({ kv }) => kv.put("app/k", "lost")],
  ["delete", ({ kv }) => kv.delete("app/k")],
])(
  "a watch in a namespace fails if a data directory that was copied back lacks its last %s",
  async (_name, write) => {
    const { far, near, proxy, save, restore } = await startRestorableServer();
    await near().kv.put("app/k", "old");
    await near().timelines.check();
    await save();
    const next = await reader(far.namespace("app/").watch("", { prefix: true }));
    await write(near());
    expect(await next()).toBe("k");
    await restore();
    await overtake(near(), "app/k");
    proxy.resume();
    await expect(next()).rejects.toMatchObject(lost);
  },
);

test("a user who may read one prefix watches on after a compaction and a restart, and fails after a restore", async () => {
  const { near, proxy, save, restore } = await startRestorableServer();
  const { auth } = near();
  for (const user of ["root", "alice"]) await auth.userAdd(user, { password: "p" });
  await auth.roleAdd("reader");
  await auth.roleGrantPermission("reader", "read", "s/", { prefix: true });
  await Promise.all([auth.userGrantRole("root", "root"), auth.userGrantRole("alice", "reader")]);
  await auth.enable();
  const root = () => near({ auth: { user: "root", password: "p" } });
  await using alice = connect({ endpoints: [proxy.endpoint], auth: { user: "alice", password: "p" } });
  const watcher = alice.watch("s/", { prefix: true });
  const next = await reader(watcher);
  await root().kv.put("s/a", "");
  expect(await next()).toBe("s/a");
  await root().kv.compact((await root().kv.put("other", "")).header!.revision);
  await save();
  await root().kv.put("s/b", "");
  expect(await next()).toBe("s/b");
  await restore();
  await overtake(root(), "s/c");
  proxy.resume();
  await expect(next()).rejects.toMatchObject(lost);
});

test("a watch continues at a standby while the primary is gone, and after a failover that lost nothing", async () => {
  const { first, standby } = await startSites();
  using proxy = await startProxy(new URL(standby.endpoint).host);
  const next = await reader(clientOf([first.endpoint, proxy.endpoint]).watch("k", { prefix: true }));
  await first.client().kv.put("k1", "");
  expect(await next()).toBe("k1");
  const atStandby = await reader(clientOf([proxy.endpoint]).watch("k", { prefix: true, startRevision: 1 }));
  expect(await atStandby()).toBe("k1");
  proxy.pause();
  await first.client().kv.put("k2", "");
  await caughtUp(first.client(), standby.client());
  await first.stop();
  proxy.resume();
  expect([await next(), await atStandby()]).toEqual(["k2", "k2"]);
  await standby.client().standby.promote();
  await standby.client().kv.put("k3", "");
  expect([await next(), await atStandby()]).toEqual(["k3", "k3"]);
  // Their streams have outlasted the promotion, so they still know the earlier timeline.
  proxy.pause();
  await standby.client().kv.put("k4", "");
  proxy.resume();
  expect([await next(), await atStandby()]).toEqual(["k4", "k4"]);
});
