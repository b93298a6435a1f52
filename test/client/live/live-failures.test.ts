/** Live copies while members fail, and when a store comes back from a backup. They never show older data than before, except then. */
import { cpSync } from "node:fs";
import { join } from "node:path";
import { expect, test } from "vitest";
import { compare, connect, type LiveCopy, put, type QuorateClient } from "../../../src/client/index.js";
import { startCluster, startServer, type TestCluster } from "../../../src/embedded/testing.js";
import { makeTempDir } from "../../support/temp-dir.js";
import { startProxy } from "../breaking-proxy.js";

const patient = { timeoutMs: 30_000 };

/** Writes 1, 2, … to the key until `isOver` says so, and then Infinity. A write that timed out must not take effect after a later one. */
async function count(cluster: TestCluster, key: string, isOver: () => boolean): Promise<void> {
  const client = cluster.client({ timeouts: { callMs: 1_000 } });
  const write = (version: number, value: number): Promise<unknown> =>
    client.kv
      .txn()
      .if(compare(key, "version", "=", BigInt(version)))
      .then(put(key, String(value)))
      .commit()
      .catch(() => write(version, value));
  let version = 0;
  for (; !isOver(); version++) await write(version, version + 1);
  await write(version, Infinity);
}

/** Follows the number until it is infinite, and fails if it ever goes back. */
async function checkOrder(copy: LiveCopy<number>): Promise<void> {
  let highest = 0;
  for await (const { oldValue = 0, newValue = 0 } of copy) {
    expect([oldValue, newValue > highest]).toEqual([highest, true]);
    highest = newValue;
    if (newValue === Infinity) return;
  }
}

test("a copy continues through kills and partitions, and never back", async () => {
  await using cluster = await startCluster({ flags: { electionTimeout: 500, heartbeatInterval: 50 } });
  await using client = cluster.client({ timeouts: { callMs: 1_000 } });
  await using copy = await client.live("n/", { decode: Number });
  let isOver = false;
  const following = checkOrder(copy);
  const counting = count(cluster, "n/a", () => isOver);
  for (const member of cluster.members) {
    await member.kill();
    await expect
      .poll(() =>
        copy.fresh(patient).then(
          () => true,
          () => false,
        ),
      )
      .toBe(true);
    await member.start();
    cluster.partition(
      [member],
      cluster.members.filter((other) => other !== member),
    );
    await expect
      .poll(() =>
        copy.fresh(patient).then(
          () => true,
          () => false,
        ),
      )
      .toBe(true);
    cluster.heal();
  }
  isOver = true;
  await counting;
  await following;
  expect(copy.get("a")).toBe(Infinity);
});

test.each([
  ["fewer revisions than the copy has seen", 0],
  ["as many revisions, but another history", 5],
  ["more revisions, and another history", 30],
])("a store from a backup with %s is read again, and the difference reported", async (_what, writes) => {
  await using directory = await makeTempDir("live-restore");
  const [dataDir, backup] = ["data", "backup"].map((name) => join(directory.path, name));
  const first = await startServer({ dataDir: dataDir! });
  const listenClientUrls = first.endpoint;
  await using client = connect({ endpoints: [first.endpoint] });
  for (const key of ["r/same", "r/changed", "r/deleted"]) await client.kv.put(key, "old");
  await first.stop();
  cpSync(dataDir!, backup!, { recursive: true });

  const second = await startServer({ dataDir: dataDir!, listenClientUrls });
  using proxy = await startProxy(second.endpoint.replace("http://", ""));
  await using cut = connect({ endpoints: [proxy.endpoint] });
  const own = second.client();
  await own.kv.put("r/changed", "new");
  await own.kv.delete("r/deleted");
  await own.kv.put("r/created", "new");
  for (let at = 0; at < 2; at++) await own.kv.put("other", "");
  await using copy = await cut.live("r/");
  expect([...copy.keys()]).toEqual(["changed", "created", "same"]);
  const changes: string[] = [];
  const following = (async () => {
    for await (const { key, oldValue, newValue } of copy) {
      changes.push(`${key}: ${oldValue} -> ${newValue}`);
      if (changes.length === 3) return;
    }
  })();
  proxy.pause();
  await second.stop();

  await using third = await startServer({ dataDir: backup!, listenClientUrls });
  for (let at = 0; at < writes; at++) await third.client().kv.put("other", "");
  proxy.resume();
  await following;
  expect(changes.sort()).toEqual([
    "changed: new -> old",
    "created: new -> undefined",
    "deleted: undefined -> old",
  ]);
  await third.client().kv.put("r/same", "new");
  await copy.fresh();
  expect(Object.fromEntries(copy)).toEqual({ same: "new", changed: "old", deleted: "old" });
});

test("a store from a backup to which the same changes were made again, except for one value, is noticed", async () => {
  await using directory = await makeTempDir("live-again");
  const [dataDir, backup] = ["data", "backup"].map((name) => join(directory.path, name));
  const first = await startServer({ dataDir: dataDir! });
  const listenClientUrls = first.endpoint;
  await first.stop();
  cpSync(dataDir!, backup!, { recursive: true });
  const change = async (client: QuorateClient, value: string): Promise<void> => {
    await client.kv.put("r/changed", value);
    await client.kv.put("r/gone", "");
    await client.kv.delete("r/gone");
    await client.kv.put("r/last", "same");
  };

  const second = await startServer({ dataDir: dataDir!, listenClientUrls });
  using proxy = await startProxy(second.endpoint.replace("http://", ""));
  await using cut = connect({ endpoints: [proxy.endpoint] });
  await change(second.client(), "old");
  await using copy = await cut.live("r/");
  expect(copy.get("changed")).toBe("old");
  proxy.pause();
  await second.stop();

  await using third = await startServer({ dataDir: backup!, listenClientUrls });
  await change(third.client(), "new");
  proxy.resume();
  await copy.fresh();
  expect([...copy]).toEqual([
    ["changed", "new"],
    ["last", "same"],
  ]);
});
