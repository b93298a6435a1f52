/** If these fail, an old state passes for the newest, one bad object stops all backups, or a year of them delays a takeover and a restore. */
import { link, rename, rm, truncate } from "node:fs/promises";
import { describe, expect, test } from "vitest";
import { findState } from "../../../src/extensions/backups/find-state.js";
import { backupName } from "../../../src/extensions/backups/storage/backup-files.js";
import { BucketCluster, hourMs } from "./bucket-cluster.js";

const snapshots = /\.db/;
const noQuorum = () => Promise.reject(new Error("no quorum"));
const dated = (path: string, timeMs: number): string =>
  path.replace(/m1-2020[-\dT]+/, backupName("m1", timeMs));

/** With a snapshot at revision 2, and the log up to 5. */
async function running(options?: Parameters<BucketCluster["start"]>[0]): Promise<BucketCluster> {
  const cluster = await (await BucketCluster.create()).start({ intervalMs: hourMs, ...options });
  await cluster.write(3);
  return cluster;
}

describe("a saver without a quorum", () => {
  test("saves nothing until it has one again, and says so once", async () => {
    const cluster = await running({ kept: 1 });
    const before = await cluster.paths(/./);
    cluster.log.catchUp = noQuorum;
    await cluster.pass(hourMs);
    expect(await cluster.paths(/./)).toEqual(before);
    await cluster.pass(5_000);
    expect(cluster.warnings).toEqual([expect.stringContaining("quorum")]);
    cluster.log.catchUp = async () => {};
    await cluster.pass(5_000);
    expect(await cluster.ranges()).toEqual(["5-5"]);
  });

  test("deletes nothing if it has lost it during the snapshot", async () => {
    const cluster = await running({ kept: 1 });
    cluster.requests.length = 0;
    cluster.log.catchUp = async () => {
      if (cluster.requests.some((request) => snapshots.test(request))) await noQuorum();
    };
    await cluster.pass(hourMs);
    expect(await cluster.paths(snapshots)).toHaveLength(2);
  });

  test("of release 0.4 hides no write with its snapshot", async () => {
    const cluster = await running();
    for (const path of await cluster.paths(/^backup/)) await link(path, dated(path, cluster.log.nowMs));
    expect([await cluster.ranges(), (await cluster.restore()).revision]).toEqual([["2-5"], 5]);
    await (await cluster.start()).write(1);
    expect(await cluster.restore()).toMatchObject({ revision: 6 });
  });
});

test.each([false, true])(
  "the newest state is the furthest, whatever the names say (directory: %s)",
  async (isDirectory) => {
    const cluster = await running({ isDirectory });
    await cluster.pass(hourMs);
    await cluster.write(1);
    for (const path of await cluster.paths(/T00-/)) await rename(path, dated(path, cluster.log.nowMs));
    expect([await cluster.ranges(), (await cluster.restore()).revision]).toEqual([["2-6"], 6]);
  },
);

describe("one bad object", () => {
  test.each([/^get .*T00-/, /^get .*T01-/])("in cold storage stops nothing: %s", async (refused) => {
    const cluster = await running();
    await cluster.pass(hourMs);
    Object.assign(cluster, { refused, refusalCode: "InvalidObjectState" });
    await (await cluster.start()).write(1);
    expect(await findState(cluster.archive, { kind: "newest" }, Date.now())).toMatchObject({ revision: 6 });
    expect(await cluster.ranges()).toEqual(["2-6"]);
  });

  test("is not what a saver assumes that can read nothing", async () => {
    const cluster = Object.assign(await BucketCluster.create(), {
      refused: /^get/,
      refusalCode: "AccessDenied",
    });
    await (await cluster.start()).write(3);
    expect(cluster.backups.status().problem).toBe("the bucket refuses");
    expect(await cluster.paths(snapshots)).toHaveLength(1);
  });

  test("that is an old snapshot file does not stop the restore of a later state", async () => {
    const cluster = await running({ isDirectory: true });
    await cluster.pass(hourMs);
    await truncate((await cluster.paths(snapshots))[0]!, 100);
    expect(await cluster.restore()).toMatchObject({ revision: 5 });
  });

  test.each([
    [false, -2],
    [false, -1],
    [true, 0],
  ])("that the log has lost causes one snapshot (directory: %s, segment %i)", async (isDirectory, at) => {
    const cluster = await running({ isDirectory });
    await (await cluster.start({ isDirectory })).write(2);
    await rm((await cluster.paths(/\.log/)).at(at)!);
    for (let looks = 0; looks < 3; looks++) await cluster.pass(600_000);
    expect(await cluster.paths(snapshots)).toHaveLength(2);
    expect([(await cluster.restore()).revision, cluster.backups.status().problem]).toEqual([7, undefined]);
  });
});

test("a takeover and the search for a state need as many requests with 100 snapshots as with 4", async () => {
  const requestsWith = async (count: number): Promise<number[]> => {
    const cluster = await running();
    const { log, requests } = cluster;
    const oldestMs = log.nowMs - count * hourMs;
    // Each begins at the same entry, as in an idle cluster.
    const paths = [...(await cluster.paths(/^backup/)), (await cluster.paths(/^log/))[0]!];
    for (let hours = 0; hours < count; hours++)
      await Promise.all(paths.map((path) => link(path, dated(path, oldestMs + hours * hourMs))));
    const find = (timeMs: number) => findState(cluster.archive, { kind: "time", timeMs }, Date.now());
    log.memberId = 2n;
    const counts: number[] = [];
    for (const step of [
      async () => (await cluster.start()).write(1),
      () => expect(find(log.nowMs + hourMs)).rejects.toThrow("newer than the backups"),
      () => find(oldestMs + hourMs / 2),
      () => findState(cluster.archive, { kind: "newest" }, Date.now()),
    ]) {
      requests.length = 0;
      await step();
      counts.push(requests.length);
    }
    return counts;
  };
  expect(await requestsWith(100)).toEqual(await requestsWith(4));
});
