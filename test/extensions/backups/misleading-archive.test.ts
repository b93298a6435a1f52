/** If these fail, a wrong clock or an unreadable file makes a restore give another state without a word, or retention delete too much. */
import { readFile, rename, rm, truncate, writeFile } from "node:fs/promises";
import { describe, expect, onTestFinished, test, vi } from "vitest";
import { silentLogger } from "../../../src/base/logger.js";
import { branch, newTimeline } from "../../../src/core/timelines/timelines.js";
import { SeveralSeries } from "../../../src/extensions/backups/choose-series.js";
import { findState } from "../../../src/extensions/backups/find-state.js";
import { listRestorable } from "../../../src/extensions/backups/restorable-ranges.js";
import { findRestore } from "../../../src/extensions/backups/restore.js";
import { localDisk } from "../../../src/extensions/backups/storage/backup-disk.js";
import { BucketCluster, hourMs } from "./bucket-cluster.js";

const snapshots = /\.db/;
const newest = { kind: "newest" } as const;
const plain = { isDirectory: true, intervalMs: hourMs };

/** On the timeline "a", with a snapshot at revision 2, and the log up to 3. */
async function running(options: Parameters<BucketCluster["start"]>[0]): Promise<BucketCluster> {
  const cluster = await BucketCluster.create();
  cluster.log.state.standby.update({ timelines: [newTimeline("a")] });
  await (await cluster.start(options)).write(1);
  return cluster;
}

function branchAt({ log }: BucketCluster, revision: number): void {
  const timelines = branch({ timelines: [newTimeline("a")], revision }, newTimeline("b"), 0);
  log.state.standby.update({ timelines });
}

/** A mode would not stop root. */
async function denyLastSegment(cluster: BucketCluster): Promise<string> {
  const denied = (await cluster.paths(/\.log/)).at(-1)!;
  const { open } = localDisk;
  const error = Object.assign(new Error("permission denied"), { code: "EACCES" });
  const spy = vi.spyOn(localDisk, "open");
  spy.mockImplementation((path) => (path === denied ? Promise.reject(error) : open(path)));
  onTestFinished(() => spy.mockRestore());
  return denied;
}

describe("a snapshot by a clock that was ahead until a restart", () => {
  const options = { intervalMs: hourMs, kept: 4 };

  async function corrected(): Promise<BucketCluster> {
    const cluster = await running(options);
    await cluster.pass(2 * hourMs);
    await cluster.write(1);
    cluster.log.nowMs -= 2 * hourMs;
    return cluster;
  }

  test("hides no later write, even after its time has come", async () => {
    const cluster = await corrected();
    await (await cluster.start(options)).write(2);
    for (const nowMs of [cluster.log.nowMs, Date.now()])
      expect(await findState(cluster.archive, newest, nowMs)).toMatchObject({ revision: 6 });
  });

  test("hides none that release 0.4 has added to the backup before it", async () => {
    const cluster = await corrected();
    const ahead = await cluster.paths(/T02-/);
    for (const path of ahead) await rename(path, `${path}.hidden`);
    await (await cluster.start(options)).write(2);
    for (const path of ahead) await rename(`${path}.hidden`, path);
    expect(await findState(cluster.archive, newest, cluster.log.nowMs)).toMatchObject({ revision: 6 });
  });

  test("causes no flood of snapshots just before its time, which would displace all others", async () => {
    const cluster = await (await corrected()).start({ ...options, intervalMs: 24 * hourMs });
    const before = await cluster.paths(snapshots);
    cluster.log.nowMs += 2 * hourMs - 50_000;
    for (let looks = 0; looks < 7; looks++) await cluster.pass(10_000);
    expect(await cluster.paths(snapshots)).toEqual([...before, expect.any(String)]);
  });
});

describe("an unreadable segment", () => {
  test("after an unfinished snapshot is not taken for the end of the log", async () => {
    const cluster = await running(plain);
    await cluster.pass(hourMs);
    await cluster.write(1);
    await rm((await cluster.paths(snapshots))[1]!);
    await denyLastSegment(cluster);
    await expect(cluster.find()).rejects.toThrow("permission denied");
    const [series] = await listRestorable(cluster.log.directory, Date.now());
    const choose = () => findRestore(series!.location, newest, { identityFile: "", logger: silentLogger });
    await expect(choose()).rejects.toThrow(/permission denied.*--to-revision 3$/);
    // Without a marker, nothing shows that the segment is of this series.
    await rm((await cluster.paths(/^00-end/))[0]!);
    expect(await choose()).toMatchObject({
      revision: 3,
      warning: expect.stringContaining("permission denied"),
    });
  });

  test("is listed as a gap", async () => {
    const cluster = await running(plain);
    await (await cluster.start(plain)).write(1);
    await denyLastSegment(cluster);
    await cluster.pass(hourMs);
    const [series] = await listRestorable(cluster.log.directory, Date.now());
    expect(series!.ranges).toMatchObject([
      { to: { revision: 3 }, gap: expect.stringContaining("permission denied") },
      { from: { revision: 4 } },
    ]);
  });

  test("stays, because it may have writes that a forced cluster has lost", async () => {
    const cluster = await running(plain);
    await (await cluster.start(plain)).write(1);
    const denied = await denyLastSegment(cluster);
    branchAt(cluster, 3);
    await cluster.start({ ...plain, kept: 1 });
    expect(await cluster.paths(/\.log/)).toContain(denied);
  });
});

describe("a damaged segment", () => {
  /** `atEnd`: false for its head, and true for its last record. */
  async function damageLastSegment(cluster: BucketCluster, atEnd: boolean): Promise<string> {
    const path = (await cluster.paths(/\.log/)).at(-1)!;
    const bytes = await readFile(path);
    await writeFile(path, bytes.with(atEnd ? -9 : 22, bytes.at(atEnd ? -9 : 22)! ^ 1));
    return path;
  }

  test.each([false, true])(
    "is not continued: the next saver saves a snapshot (at its end: %s)",
    async (atEnd) => {
      const cluster = await running(plain);
      await (await cluster.start(plain)).write(2);
      await damageLastSegment(cluster, atEnd);
      await expect(cluster.find()).rejects.toThrow(`--to-revision ${atEnd ? 4 : 3}`);
      await (await cluster.start(plain)).write(1);
      expect(cluster.warnings).toEqual([expect.stringContaining("has a gap")]);
      expect(await cluster.restore()).toMatchObject({ revision: 6 });
    },
  );

  test("stays, because it may have writes that a forced cluster has lost", async () => {
    const cluster = await running(plain);
    await cluster.write(1);
    const path = await damageLastSegment(cluster, true);
    branchAt(cluster, 3);
    await cluster.start({ ...plain, kept: 1 });
    expect(await cluster.paths(/\.log/)).toContain(path);
  });

  test("after an unfinished snapshot is not taken for the end of the log, although it names no series", async () => {
    const cluster = await running(plain);
    const [series] = await listRestorable(cluster.log.directory, Date.now());
    await cluster.pass(hourMs);
    await cluster.write(1);
    await rm((await cluster.paths(snapshots))[1]!);
    const path = await damageLastSegment(cluster, false);
    for (const from of [cluster.log.directory, series!.location])
      await expect(findRestore(from, newest, { identityFile: "", logger: silentLogger })).rejects.toThrow(
        new RegExp(`${path} is damaged.*--to-revision 3$`),
      );
  });
});

test("an earlier timeline does not stand in for one that has lost its only snapshot", async () => {
  const earlier = await running(plain);
  const cluster = await BucketCluster.create(earlier.log.directory);
  cluster.log.nowMs += hourMs;
  branchAt(cluster, 2);
  await (await cluster.start(plain)).write(2);
  await rm((await cluster.paths(snapshots))[1]!);
  await expect(cluster.find()).rejects.toThrow(
    /reaches revision 4, but its series has no snapshot.*--to-revision 3$/,
  );
  expect(await cluster.restore({ kind: "revision", revision: 3 })).toMatchObject({ revision: 3 });
});

test("a revision that the current timeline cannot restore is not taken from the abandoned one", async () => {
  const abandoned = await running(plain);
  await abandoned.write(1);
  const cluster = await BucketCluster.create(abandoned.log.directory);
  cluster.log.nowMs += hourMs;
  branchAt(cluster, 2);
  await (await cluster.start(plain)).write(1);
  await truncate((await cluster.paths(snapshots))[1]!, 100);
  await expect(cluster.find({ kind: "revision", revision: 3 })).rejects.toThrow(SeveralSeries);
  for (const revision of [2, 4])
    expect(await cluster.restore({ kind: "revision", revision })).toMatchObject({ revision });
});
