/**
 * Release 0.3 sees no encrypted backup, so after a rollback it continues the log of an earlier, plain one. If these fail, what it has
 * archived there is silently missing from a restore or a standby, or is deleted too early.
 */
import { describe, expect, test } from "vitest";
import { silentLogger } from "../../../src/base/logger.js";
import { newestState } from "../../../src/extensions/backups/bootstrap-source.js";
import { openArchive } from "../../../src/extensions/backups/storage/open-archive.js";
import { LogTail } from "../../../src/extensions/standby/log-tail.js";
import { makeAgeKey } from "../../support/certificates/age-keys.js";
import { BucketCluster, hourMs, tempPath } from "./bucket-cluster.js";

/** A plain backup with the revisions 2 to 4, and an encrypted one with 5 to 7. Release 0.3 archives 5 to 9 in the plain one. */
async function rolledBack({ successors = 0 } = {}) {
  const { recipientsFile, identityFile } = await makeAgeKey(await tempPath(), "key");
  const options = { isDirectory: true, intervalMs: hourMs, recipientsFile, kept: 9 };
  const cluster = await BucketCluster.create();
  const { log } = cluster;
  await (await cluster.start({ ...options, recipientsFile: "" })).write(2);
  await cluster.backups.stop();
  const [plain] = await cluster.archive.backups(log.nowMs);
  const end = log.idOf(log.applied)!;
  cluster.put();
  await (await cluster.start(options)).write(2);
  for (let count = 0; count < successors; count++) {
    log.memberId++;
    await (await cluster.start(options)).pass(hourMs);
  }
  await cluster.backups.stop();
  const downMs = log.nowMs + 30_000;
  const rollBack = async (): Promise<void> => {
    Object.assign(log, { nowMs: downMs + 30_000, memberId: 1n, isLegacy: true });
    await log.restart();
    await log.archiver.begin(plain!.name, end, log.label);
    for (let count = 0; count < 2; count++) {
      log.nowMs += 1_000;
      cluster.put();
    }
    await log.archiver.stop();
  };
  const revisionAt = async (until: Parameters<BucketCluster["restore"]>[0]) =>
    (await cluster.restore(until, identityFile)).revision;
  return { cluster, options, identityFile, downMs, rollBack, revisionAt };
}

describe.each([0, 2])("after %i further encrypted backups by other members", (successors) => {
  test("a restore has the writes of release 0.3, and each earlier one at its own time", async () => {
    const { cluster, identityFile, downMs, rollBack, revisionAt } = await rolledBack({ successors });
    await rollBack();
    expect(await revisionAt({ kind: "newest" })).toBe(9);
    expect(await revisionAt({ kind: "revision", revision: 8 })).toBe(8);
    expect(await revisionAt({ kind: "time", timeMs: cluster.log.nowMs - 1 })).toBe(8);
    expect(await revisionAt({ kind: "time", timeMs: downMs })).toBe(7);
    expect(await cluster.ranges()).toEqual(["2-9"]);
    const { directory } = cluster.log;
    const agreed = await newestState(directory, directory, { identityFile, logger: silentLogger });
    expect(agreed.revision).toBe(9);
  });
});

test("a standby follows the log back into the plain backup, and on after the next upgrade", async () => {
  const { cluster, options, identityFile, rollBack } = await rolledBack();
  const { log } = cluster;
  using archive = await openArchive(log.directory, { identityFile });
  const tail = new LogTail({ index: 4, term: 1, timeMs: log.nowMs - 10_000 }, archive);
  const look = async (): Promise<number[]> => {
    const read: number[] = [];
    for await (const { entries } of tail.next(await archive.backups(log.nowMs)))
      read.push(...entries.map(({ index }) => index));
    return read;
  };
  expect(await look()).toEqual([5, 6]);
  await rollBack();
  expect(await look()).toEqual([7, 8]);
  cluster.put();
  await (await cluster.start(options)).write(1);
  expect(await look()).toEqual([9, 10]);
});

test("after the next upgrade, that log stays as long as the snapshot before it", async () => {
  const { cluster, options, downMs, rollBack, revisionAt } = await rolledBack();
  await rollBack();
  await cluster.start({ ...options, kept: 2 });
  await cluster.write(1);
  expect([await cluster.ranges(), cluster.backups.status().problem]).toEqual([["2-10"], undefined]);
  expect(await revisionAt({ kind: "revision", revision: 8 })).toBe(8);
  expect(await revisionAt({ kind: "time", timeMs: downMs })).toBe(7);
  await cluster.pass(hourMs);
  expect(await cluster.ranges()).toEqual(["9-10"]);
});

test("without a rollback, the plain backup expires as usual", async () => {
  const { cluster, options } = await rolledBack();
  await (await cluster.start({ ...options, kept: 2 })).pass(hourMs);
  expect(await cluster.paths(/\.(db|log)$/)).toEqual([]);
});
