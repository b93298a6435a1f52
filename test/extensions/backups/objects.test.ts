/** Backups as immutable objects. If these fail, a bucket loses writes without a word, shows secrets, or costs too many requests. */
import { readFile, rename, rm, truncate, writeFile } from "node:fs/promises";
import { join } from "node:path";
import { describe, expect, test, vi } from "vitest";
import { silentLogger } from "../../../src/base/logger.js";
import { newMessage } from "../../../src/base/protobuf/new-message.js";
import { KnownPeers } from "../../../src/core/identity/lineage.js";
import { newestState } from "../../../src/extensions/backups/bootstrap-source.js";
import { SeveralSeries } from "../../../src/extensions/backups/choose-series.js";
import { hasBackups } from "../../../src/extensions/backups/restore.js";
import { LogTail } from "../../../src/extensions/standby/log-tail.js";
import { LogGone } from "../../../src/extensions/standby/source.js";
import { CompactionRequest, LeaseGrantRequest } from "../../../src/gen/etcdserver.js";
import { makeAgeKey } from "../../support/certificates/age-keys.js";
import { BucketCluster, hourMs, restoredMember, tempPath } from "./bucket-cluster.js";

const snapshots = /\.db/;
const segments = /^log\./;
const at = (revision: number) => ({ kind: "revision", revision }) as const;

/** With a snapshot at revision 2, and the log up to 5. */
async function running(options?: Parameters<BucketCluster["start"]>[0]): Promise<BucketCluster> {
  const cluster = await (await BucketCluster.create()).start(options);
  await cluster.write(3);
  return cluster;
}

test("the newest state, a revision and a time within one object are restored", async () => {
  const cluster = await running();
  cluster.put();
  const timeMs = cluster.log.nowMs;
  await cluster.write(1);
  expect(await cluster.restore()).toMatchObject({ revision: 7 });
  expect(await cluster.restore(at(3))).toMatchObject({ revision: 3 });
  expect(await cluster.restore({ kind: "time", timeMs })).toMatchObject({ revision: 6 });
  await expect(cluster.restore(at(8))).rejects.toThrow("newer than the backups");
});

test("only a location that can be read and has no backups counts as empty", async () => {
  const cluster = await running();
  const empty = await tempPath();
  const places = [cluster.log.directory, empty, join(empty, "missing")];
  expect(await Promise.all(places.map(hasBackups))).toEqual([true, false, false]);
  await expect(hasBackups((await cluster.paths(snapshots))[0]!)).rejects.toThrow("ENOTDIR");
});

test("--restore-from refuses a snapshot file once its cluster has archived later writes", async () => {
  const cluster = await (await BucketCluster.create()).start({ isDirectory: true });
  const [file] = await cluster.paths(snapshots);
  const state = () => newestState(file!, cluster.log.directory, { identityFile: "", logger: silentLogger });
  expect(await state()).toMatchObject({ revision: 2 });
  await cluster.write(1);
  await expect(state()).rejects.toThrow("--backup-dir has a later state");
});

describe("while the old cluster still writes", () => {
  test.each([false, true])("a restore ends at the agreed state (directory: %s)", async (isDirectory) => {
    const cluster = await running({ isDirectory });
    const agreed = await cluster.find();
    await cluster.write(1);
    expect((await restoredMember(agreed)).state.mvcc.revision).toBe(5);
  });

  test.each([false, true])(
    "members that differ by a lease stay apart (directory: %s)",
    async (isDirectory) => {
      const cluster = await running({ isDirectory });
      const lineage = async () => (await restoredMember(await cluster.find(at(5)))).lineage;
      const withoutLease = await lineage();
      cluster.log.apply("LeaseGrant", LeaseGrantRequest.encode({ ID: 7n, TTL: 60n }).finish());
      cluster.backups.applied();
      await cluster.pass(5_000);
      const withLease = new KnownPeers(await lineage(), () => {});
      expect(withLease.meet(2n, withoutLease, undefined)).toContain("not restored from the same backup");
      // Release 0.3 computes the id without the index.
      expect(withLease.backupId).toBe(withoutLease.backupId);
      await cluster.write(1);
      expect(withLease.meet(2n, await lineage(), undefined)).toBeUndefined();
    },
  );
});

describe("requests", () => {
  test("are 20 a minute under load, however often the Raft log is compacted", async () => {
    const cluster = await running();
    cluster.requests.length = 0;
    for (let second = 0; second < 60; second++) {
      cluster.put();
      void cluster.backups.beforeLogCompaction(cluster.log.applied);
      await cluster.pass(1_000);
      expect(cluster.log.applied - cluster.backups.archivedIndex).toBeLessThan(4);
    }
    expect(cluster.requests).toHaveLength(20);
  });

  test("are at most one a minute when idle, and the log's age stays known", async () => {
    const cluster = await running();
    cluster.requests.length = 0;
    for (let ms = 0; ms < hourMs / 2; ms += 5_000) await cluster.pass(5_000);
    expect(cluster.requests.length).toBeLessThanOrEqual(30);
    expect(cluster.backups.status().logAgeSeconds).toBeLessThanOrEqual(70);
  });

  test("come early for a full buffer and for a shutdown", async () => {
    const cluster = await running();
    cluster.put(new Uint8Array(8 * 2 ** 20));
    await cluster.backups.beforeLogCompaction(cluster.log.applied);
    cluster.put();
    await cluster.pass(0);
    expect(await cluster.ranges()).toEqual(["2-6"]);
    await cluster.backups.stop();
    expect(await cluster.ranges()).toEqual(["2-7"]);
  });
});

describe("an outage", () => {
  test.each([/./, /^reply log/])("of %s loses neither writes nor their times", async (refused) => {
    const cluster = await running();
    cluster.refused = refused;
    await cluster.write(1);
    const timeMs = cluster.log.nowMs;
    await cluster.write(2);
    expect(cluster.backups.status()).toMatchObject({ problem: "the bucket refuses", logAgeSeconds: 19 });
    cluster.refused = undefined;
    await cluster.write(1);
    expect(cluster.backups.status()).toMatchObject({ problem: undefined, logAgeSeconds: 4 });
    expect([await cluster.ranges(), (await cluster.paths(snapshots)).length]).toEqual([["2-9"], 1]);
    expect(await cluster.restore({ kind: "time", timeMs })).toMatchObject({ revision: 6 });
  });

  test("that outlasts the log in memory costs a reported gap and a snapshot", async () => {
    const cluster = await running();
    cluster.refused = /./;
    await cluster.write(3);
    cluster.log.droppedIndex = cluster.log.applied;
    cluster.refused = undefined;
    await cluster.write(2);
    expect(cluster.warnings).toEqual([expect.stringContaining("has a gap")]);
    expect(await cluster.ranges()).toEqual(["2-5!", "9-10"]);
    expect(await cluster.restore()).toMatchObject({ revision: 10 });
    await expect(cluster.restore(at(7))).rejects.toThrow("the log ends with revision 5");
  });

  test.each([/^put .*\.db/, /^put .*\.head/])(
    "of %s at the start is retried, ever more slowly",
    async (refused) => {
      const cluster = Object.assign(await BucketCluster.create(), { refused: refused as RegExp | undefined });
      await (await cluster.start()).write(13);
      expect(cluster.requests.filter((request) => refused.test(request))).toHaveLength(3);
      cluster.refused = undefined;
      await cluster.write(1);
      expect(await cluster.restore()).toMatchObject({ revision: 16 });
    },
  );

  test("that empties the bucket is noticed", async () => {
    const cluster = await running();
    for (const path of await cluster.paths(/./)) await rm(path);
    await cluster.pass(600_000);
    expect(await cluster.ranges()).toEqual(["5-5"]);
  });
});

describe("damage", () => {
  test("a missing segment is a gap, and no restore passes over it", async () => {
    const cluster = await running();
    await rm((await cluster.paths(segments)).at(-2)!);
    expect(await cluster.ranges()).toEqual(["2-3!"]);
    await expect(cluster.restore()).rejects.toThrow("the log from entry 3 to 3 is missing");
  });

  test.each([0, 40])(
    "a last segment of %i bytes fails the restore, and the state before it stays",
    async (size) => {
      const cluster = await running();
      const path = (await cluster.paths(segments)).at(-1)!;
      await truncate(path, size);
      await expect(cluster.restore()).rejects.toThrow(`${path} is truncated or corrupt`);
      expect(await cluster.restore(at(4))).toMatchObject({ revision: 4 });
    },
  );

  test("a truncated snapshot is named, and without it the one before it restores everything", async () => {
    const cluster = await running();
    await cluster.pass(24 * hourMs);
    await cluster.write(1);
    const path = (await cluster.paths(snapshots))[1]!;
    await truncate(path, 100);
    await expect(cluster.restore()).rejects.toThrow(`${path} is truncated or corrupt`);
    await rm(path);
    expect(await cluster.restore()).toMatchObject({ revision: 6 });
  });

  test("a lost head costs no write", async () => {
    const cluster = await running();
    for (const path of await cluster.paths(/head$/)) await rm(path);
    expect(await cluster.restore()).toMatchObject({ revision: 5 });
  });
});

describe("retention", () => {
  async function afterHours(cluster: BucketCluster, hours: number): Promise<string[]> {
    for (let hour = 0; hour < hours; hour++) {
      cluster.put();
      await cluster.pass(hourMs);
    }
    return cluster.ranges();
  }

  test.each([
    { ageMsMax: 0, range: "9-10", left: 2 },
    { ageMsMax: 1, range: "9-10", left: 2 },
    { ageMsMax: 2.5 * hourMs, range: "7-10", left: 4 },
    { ageMsMax: 9 * hourMs, range: "2-10", left: 6 },
  ])("with an age of $ageMsMax ms keeps $range", async ({ ageMsMax, range, left }) => {
    const cluster = await running({ intervalMs: hourMs, ageMsMax });
    expect(await afterHours(cluster, 5)).toEqual([range]);
    const backups = (await cluster.paths(/^(?!00-end)/)).map((path) => /m1-2020[^.]*/.exec(path)![0]);
    expect(new Set(backups).size).toBe(left);
  });

  test("in a locked bucket warns, stops no backup, and catches up later", async () => {
    const cluster = await running({ intervalMs: hourMs });
    cluster.refused = /^(delete|discard)/;
    expect([await afterHours(cluster, 3), cluster.backups.status().problem]).toEqual([["2-8"], undefined]);
    expect(cluster.warnings).toContain("cannot delete old backups");
    cluster.refused = undefined;
    expect(await afterHours(cluster, 1)).toEqual(["8-9"]);
  });

  test("discards the upload of a dead member, but not that of another cluster", async () => {
    const cluster = await running();
    const [path] = await cluster.paths(snapshots);
    const foreign = `${path!.replace(/_\w{16}\./, "_00.")}.part`;
    await rename(path!, `${path}.part`);
    await writeFile(foreign, "");
    await cluster.start({ name: "m2" });
    expect(await cluster.paths(/part$/)).toEqual([foreign]);
  });

  test.each(["twin", "copy"])("of a %s with the same positions leaves the original alone", async (kind) => {
    const original = await running();
    const before = await original.paths(/./);
    const other = await BucketCluster.create(original.log.directory);
    if (kind === "copy") other.dataId = original.dataId;
    while (other.log.applied < original.log.applied) other.put();
    await afterHours(await other.start({ intervalMs: hourMs }), 3);
    expect(await other.paths(/./)).toEqual(expect.arrayContaining(before));
    await expect(other.restore()).rejects.toThrow(SeveralSeries);
  });
});

describe("encryption", () => {
  test("hides values and their checksums, and a successor continues without the private key", async () => {
    const { recipientsFile, identityFile } = await makeAgeKey(await tempPath(), "key");
    const cluster = await running({ recipientsFile });
    cluster.put();
    await (await cluster.start({ recipientsFile, name: "m2" })).write(1);
    expect([await cluster.ranges(), (await cluster.paths(snapshots)).length]).toEqual([["2-7"], 1]);
    for (const path of await cluster.paths(/^(?!00-end).*(?<!head)$/))
      expect(await readFile(path, "latin1")).toMatch(/^age-encryption/);
    const [files] = await cluster.archive.backups(Date.now());
    for (const head of files!.segments)
      expect((await cluster.archive.openSegment(head)).head.previous.checksum).toBeUndefined();
    await expect(cluster.restore()).rejects.toThrow("--backup-identity-file");
    expect(await cluster.restore(undefined, identityFile)).toMatchObject({ revision: 7 });
  });

  test("a directory goes from no key to one and to another without a gap", async () => {
    const keys = await tempPath();
    const [first, second] = [await makeAgeKey(keys, "first"), await makeAgeKey(keys, "second")];
    const options = { isDirectory: true, kept: 9 };
    const cluster = await running(options);
    for (const { recipientsFile, identityFile } of [first, second]) {
      cluster.put();
      await (await cluster.start({ ...options, recipientsFile })).write(1);
      expect(await cluster.restore(undefined, identityFile)).toMatchObject({
        revision: cluster.log.revision,
      });
    }
    expect(await cluster.ranges()).toEqual(["2-9"]);
    await expect(cluster.restore(at(7), second.identityFile)).rejects.toThrow("none of the keys");
    expect(await cluster.restore(at(7), first.identityFile)).toMatchObject({ revision: 7 });
    for (const path of (await cluster.paths(snapshots)).filter((path) => !path.endsWith("00-00-01.db")))
      await rm(path);
    await writeFile(first.identityFile, `${first.privateKey}\n${second.privateKey}`);
    expect(await cluster.restore(undefined, first.identityFile)).toMatchObject({ revision: 9 });
  });
});

test.each([false, true])(
  "the recorded hashes cover snapshot and log (directory: %s)",
  async (isDirectory) => {
    const cluster = await running({ isDirectory });
    const { log } = cluster;
    expect(await cluster.restore()).toEqual({ revision: 5, verified: 2 });
    log.apply(
      "Compaction",
      CompactionRequest.encode(newMessage(CompactionRequest, { revision: 4n })).finish(),
    );
    cluster.put();
    await cluster.pass(hourMs);
    await cluster.write(1);
    expect(await cluster.restore()).toEqual({ revision: 7, verified: 6 });
    const wrong = { ...(await log.hashKeys()), hash: 1 };
    vi.spyOn(log, "hashKeys").mockResolvedValue(wrong);
    await cluster.pass(hourMs);
    await expect(cluster.restore()).rejects.toThrow("at revision 7, where the cluster has recorded 1");
  },
);

test("a standby fetches each object once, waits for a missing one, and follows into the next backup", async () => {
  const cluster = await running();
  const { archive, log, requests } = cluster;
  const tail = new LogTail({ index: 1, term: 1, timeMs: log.nowMs - 15_000 }, archive);
  const read: number[] = [];
  const look = async (): Promise<void> => {
    for await (const { entries } of tail.next(await archive.backups(log.nowMs)))
      read.push(...entries.map(({ index }) => index));
  };
  await look();
  requests.length = 0;
  await look();
  expect(requests.map((request) => request.split(" ")[0])).toEqual(["list", "list"]);
  await cluster.write(2);
  const path = (await cluster.paths(segments)).at(-2)!;
  await rename(path, `${path}.away`);
  await expect(look()).rejects.toThrow(LogGone);
  await rename(`${path}.away`, path);
  await cluster.pass(24 * hourMs);
  await cluster.write(1);
  await cluster.pass(70_000);
  await look();
  expect([read, tail.timeMs]).toEqual([[2, 3, 4, 5, 6, 7], log.nowMs]);
});
