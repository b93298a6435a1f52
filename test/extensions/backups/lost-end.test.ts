/** If these fail, a restore takes a log without its last segments for complete, or a crash of the saver needs an operator. */
import { cp, readdir, readFile, rm, stat, truncate, writeFile } from "node:fs/promises";
import { join } from "node:path";
import { describe, expect, test } from "vitest";
import { silentLogger } from "../../../src/base/logger.js";
import { newTimeline } from "../../../src/core/timelines/timelines.js";
import { newestState } from "../../../src/extensions/backups/bootstrap-source.js";
import { findState } from "../../../src/extensions/backups/find-state.js";
import { directoryArchive, writerOf } from "../../../src/extensions/backups/storage/open-archive.js";
import { encodeBatch } from "../../../src/extensions/backups/storage/segment-format.js";
import { makeAgeKey } from "../../support/certificates/age-keys.js";
import { run } from "../../support/fakes/fake-host.js";
import { BucketCluster, hourMs, tempPath } from "./bucket-cluster.js";
import { powerCutDisk } from "./power-cut-disk.js";

const segments = /\.log/;
const markers = /^00-end/;
const plain = { isDirectory: true };

/** Each of three processes archives one write, revisions 3 to 5. The last one stops in order. */
async function stopped(options: Parameters<BucketCluster["start"]>[0]): Promise<BucketCluster> {
  const cluster = await BucketCluster.create();
  cluster.log.state.standby.update({ timelines: [newTimeline("a")] });
  for (let starts = 0; starts < 3; starts++) await (await cluster.start(options)).write(1);
  await cluster.backups.stop();
  return cluster;
}

async function remove(paths: readonly string[]): Promise<void> {
  for (const path of paths) await rm(path);
}

describe.each(["a directory", "an encrypted directory", "a bucket"])("in %s", (kind) => {
  async function settings() {
    const key = kind === "an encrypted directory" ? await makeAgeKey(await tempPath(), "key") : undefined;
    const options = { isDirectory: kind !== "a bucket", recipientsFile: key?.recipientsFile ?? "" };
    return { options, identityFile: key?.identityFile ?? "" };
  }

  test("each reader fails without the last segments, until the loss is accepted", async () => {
    const { options, identityFile } = await settings();
    const cluster = await stopped(options);
    const { directory } = cluster.log;
    const typed = async (...words: string[]) => {
      const argv = [...words, `--backup-identity-file=${identityFile}`];
      const { exitCode, error } = await run(argv, { program: "quorate" });
      return `${exitCode} ${error.trim()}`;
    };
    const commands = [
      ["snapshot", "restore", directory, "--data-dir", join(await tempPath(), "restored")],
      ["export", "k", "--from", directory],
      ["backup", "verify", directory, "--max-age=0"],
    ];
    const atStart = (acceptedRevision = "") =>
      newestState(directory, "", { identityFile, logger: silentLogger, acceptedRevision });
    for (const revision of [4, 3, 2]) {
      // The entry with this index makes the next revision.
      const isLost = (path: string): boolean => Number(/\.(\d{16})-/.exec(path)![1]) >= revision;
      await remove((await cluster.paths(segments)).filter(isLost));
      for (const words of commands)
        expect(await typed(...words)).toMatch(
          new RegExp(`^1 .* is missing.* --to-revision ${revision}$`, "s"),
        );
      await expect(atStart()).rejects.toThrow(`--restore-accept-revision=${revision} `);
      expect(await atStart(`${revision}`)).toMatchObject({ revision });
      expect(await cluster.ranges()).toEqual([`2-${revision}!`]);
      expect(await cluster.restore({ kind: "revision", revision }, identityFile)).toMatchObject({ revision });
    }
  });

  test("a saver that restarts archives the lost writes again", async () => {
    const { options, identityFile } = await settings();
    const cluster = await stopped(options);
    await rm((await cluster.paths(segments)).at(-1)!);
    await cluster.start(options);
    expect(await cluster.restore({ kind: "newest" }, identityFile)).toMatchObject({ revision: 5 });
  });

  test("an idle saver has marked all writes before it crashes", async () => {
    const cluster = await (await BucketCluster.create()).start((await settings()).options);
    await cluster.write(2);
    await cluster.pass(70_000);
    const [marker] = await cluster.paths(markers);
    expect(JSON.parse(await readFile(marker!, "utf8"))).toMatchObject({ index: 3, revision: 4 });
  });
});

test("a segment that is cut between two records is no end", async () => {
  const cluster = await (await BucketCluster.create()).start(plain);
  await cluster.write(1);
  const [segment] = await cluster.paths(segments);
  const { size } = await stat(segment!);
  await cluster.write(1);
  await cluster.backups.stop();
  await truncate(segment!, size);
  await expect(cluster.find()).rejects.toThrow(/at least up to revision 4.* --to-revision 3$/);
});

test("a lost newest backup is no end, although the one before it is whole", async () => {
  const cluster = await (await BucketCluster.create()).start({ ...plain, intervalMs: hourMs });
  await cluster.pass(hourMs);
  await cluster.write(1);
  await remove(await cluster.paths(/T01-/));
  await expect(cluster.find()).rejects.toThrow(/--to-revision 2$/);
});

test("without a marker, as from release 0.7, the log is restored whole, and an emptied last segment is a loss", async () => {
  const cluster = await stopped(plain);
  await remove(await cluster.paths(markers));
  expect(await cluster.restore()).toMatchObject({ revision: 5 });
  const last = (await cluster.paths(segments)).at(-1)!;
  await rm(last);
  // Its writer sorts after the one that continues.
  await writeFile(last.replace(/1\.log$/, "f.log"), "");
  await expect(cluster.find()).rejects.toThrow(/is truncated.* --to-revision 4$/);
  await cluster.start(plain);
  expect(await cluster.restore()).toMatchObject({ revision: 5 });
});

test("the marker of another cluster, and a damaged one, stop no restore", async () => {
  const cluster = await stopped(plain);
  await truncate((await cluster.paths(markers))[0]!, 9);
  const end = { backup: "other", index: 99, revision: 99 };
  await writeFile(join(cluster.log.directory, "00-end.0123456789abcdef.1"), JSON.stringify(end));
  expect(await cluster.restore()).toMatchObject({ revision: 5 });
});

test("a bucket that refuses the marker gets the log, and the member warns once", async () => {
  const cluster = await (await BucketCluster.create()).start();
  cluster.refused = /^put 00-end/;
  await cluster.write(6);
  expect([await cluster.ranges(), cluster.errors]).toEqual([["2-8"], []]);
  expect(cluster.warnings).toEqual([expect.stringContaining("cannot mark the end")]);
});

test("the marker of a former saver goes with its backup", async () => {
  const options = { ...plain, intervalMs: hourMs };
  const cluster = await stopped(options);
  cluster.log.memberId = 2n;
  await cluster.start(options);
  for (let hours = 0; hours < 2; hours++) await cluster.pass(hourMs).then(() => cluster.write(1));
  expect(await cluster.paths(markers)).toEqual([expect.stringMatching(/\.2$/)]);
});

test("a power failure at any step of the saver leaves a log that restores, with all that was durable", async () => {
  const cluster = await stopped(plain);
  const { log } = cluster;
  const last = (await cluster.archive.backups(log.nowMs)).at(-1)!;
  await using reader = await cluster.archive.openSegment(last.segments.at(-1)!);
  const head = { ...reader.head, previous: log.idOf(log.applied)! };
  const copy = await tempPath();
  await cp(log.directory, copy, { recursive: true });
  const states: Map<string, Buffer>[] = [];
  const disk = powerCutDisk(copy, states);
  const clock = { monotonicMs: () => log.nowMs };
  const writer = writerOf(directoryArchive(copy, disk), { clock, logger: silentLogger });
  // The first file has only a time, which the second takes over.
  for (const counts of [[0], [0, 1, 1, 1, 1, 1]]) {
    const output = await writer.openLog(last.name, head, log.memberId);
    for (const count of counts) {
      // The marker is then due between two regular syncs.
      log.nowMs += 4_000;
      if (count > 0) cluster.put();
      const { applied, revision, nowMs: timeMs } = log;
      const batch = encodeBatch({ timeMs, revision, entries: log.appliedEntries(applied - count, applied)! });
      const chunk = { batches: [batch], last: log.idOf(applied)!, revision, timeMs, sizeBytes: batch.length };
      await output.write(chunk, { isBehind: false });
    }
    await output.close();
  }
  let before = { revision: 0, timeMs: 0 };
  for (const files of states) {
    await remove((await readdir(copy)).map((name) => join(copy, name)));
    for (const [name, bytes] of files) await writeFile(join(copy, name), bytes);
    const found = await findState(directoryArchive(copy), { kind: "newest" }, log.nowMs);
    expect(found.warning).toBeUndefined();
    expect(found.revision).toBeGreaterThanOrEqual(before.revision);
    expect(found.timeMs).toBeGreaterThanOrEqual(before.timeMs);
    before = found;
  }
  expect(before.revision).toBe(10);
});
