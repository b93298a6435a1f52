/** The Raft log on a full disk. If these fail, a member stops although it had a reserve, or continues with an uncertain log. */
import fs from "node:fs";
import { mkdir, readdir, symlink, writeFile } from "node:fs/promises";
import { syncBuiltinESMExports } from "node:module";
import { join } from "node:path";
import { afterEach, beforeEach, expect, test, vi } from "vitest";
import { failpoints } from "../../../src/base/etcd/failpoint.js";
import { silentLogger } from "../../../src/base/logger.js";
import { createWal, openWal } from "../../../src/storage/wal/open.js";
import { SegmentFile } from "../../../src/storage/wal/segment-file.js";
import { tempDirForEachTest } from "../../support/vitest/fixtures.js";
import { entry, metadata } from "./memory-log.js";

const { writevSync } = fs;
const { write } = SegmentFile.prototype;
const segmentBytes = 8_192;
const noSpace = () => Object.assign(new Error("ENOSPC: no space left on device, write"), { code: "ENOSPC" });

let isFull: boolean;
/** Calls for space; each frees it if `reserves` are left. */
let calls: number;
let reserves: number;
const deps = {
  clock: { monotonicMs: () => 0 },
  logger: silentLogger,
  observer: { wrote: () => {}, syncing: () => {}, synced: () => {} },
  releaseReserve: () => {
    calls++;
    if (reserves === 0) return false;
    reserves--;
    isFull = false;
    return true;
  },
};

const parent = tempDirForEachTest("full-log");
beforeEach(() => {
  [isFull, calls, reserves] = [false, 0, 0];
  fs.writevSync = ((...args: Parameters<typeof writevSync>) => {
    if (isFull) throw noSpace();
    return writevSync(...args);
  }) as typeof writevSync;
  SegmentFile.prototype.write = async function (...args) {
    if (isFull) throw noSpace();
    return write.apply(this, args);
  };
  syncBuiltinESMExports();
});
afterEach(() => {
  failpoints.walBeforeSync = undefined;
  fs.writevSync = writevSync;
  SegmentFile.prototype.write = write;
  syncBuiltinESMExports();
});

const put = (index: number) => [{ entries: [entry(1, index)] }];
const synced = { mustSync: true, mayBlock: true };

test("a write that finds the disk full is repeated with the space of the reserve, and nothing is lost", async () => {
  const directory = join(parent.path, "wal");
  const { log } = await createWal(directory, { metadata, segmentBytes }, deps);
  await log.append(put(1), synced);
  [isFull, reserves] = [true, 1];
  await log.append(put(2), synced);
  await log.append(put(3), synced);
  await log.close();
  const reopened = await openWal(directory, { fromIndex: 0, segmentBytes }, deps);
  expect(reopened.recovered.entries.map(({ index }) => index)).toEqual([1, 2, 3]);
  await reopened.log.close();
});

test.runIf(process.platform === "linux")("so is a write that includes its sync", async () => {
  const { log } = await createWal(join(parent.path, "wal"), { metadata, segmentBytes }, deps);
  await log.append(put(1), { mustSync: true });
  using durably = vi.spyOn(SegmentFile.prototype, "writeDurably").mockRejectedValueOnce(noSpace());
  reserves = 1;
  await log.append(put(2), { mustSync: true });
  await log.close();
  expect([calls, durably.mock.calls.length]).toEqual([1, 2]);
});

test("without a reserve the log fails and accepts no more writes", async () => {
  const { log } = await createWal(join(parent.path, "wal"), { metadata, segmentBytes }, deps);
  isFull = true;
  await expect(async () => log.append(put(1), synced)).rejects.toThrow("no space left");
  isFull = false;
  await expect(async () => log.append(put(1), synced)).rejects.toThrow("accepts no more writes");
});

test("a failed sync is not repeated, because the content is uncertain then", async () => {
  const { log } = await createWal(join(parent.path, "wal"), { metadata, segmentBytes }, deps);
  reserves = 1;
  failpoints.walBeforeSync = () => {
    throw noSpace();
  };
  await expect(async () => log.append(put(1), synced)).rejects.toThrow("no space left");
  expect(calls).toBe(0);
});

test("a log is not created over a symbolic link, and the error says what to do", async () => {
  const link = join(parent.path, "link");
  await symlink(parent.path, link);
  await expect(createWal(link, { metadata, segmentBytes }, deps)).rejects.toThrow("name a directory itself");
});

test("a log that could not be created leaves no files", async () => {
  // The log is built beside its place, and can not move there.
  await mkdir(join(parent.path, "wal"));
  await writeFile(join(parent.path, "wal", "other"), "");
  await expect(createWal(join(parent.path, "wal"), { metadata, segmentBytes }, deps)).rejects.toThrow(
    "ENOTEMPTY",
  );
  expect(await readdir(parent.path)).toEqual(["wal"]);
});
