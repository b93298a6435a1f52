/** If these fail, a power failure just after the first start can remove a member's whole data directory. */
import fs, { mkdirSync, readFileSync } from "node:fs";
import { syncBuiltinESMExports } from "node:module";
import { join } from "node:path";
import { afterEach, beforeEach, expect, test } from "vitest";
import { silentLogger } from "../../src/base/logger.js";
import { prepareDataDir } from "../../src/server/data-dir/data-dir.js";
import { makeDirectory, syncDirectoryNow } from "../../src/storage/directory.js";
import { replaceFileNow } from "../../src/storage/replace-file.js";
import { createWal } from "../../src/storage/wal/open.js";
import { openIn } from "../support/store-fixture.js";
import { tempDirForEachTest } from "../support/vitest/fixtures.js";

const { openSync, fsyncSync } = fs;
/** The paths that were synced, in order. */
let synced: string[];

const directory = tempDirForEachTest("directory");
beforeEach(() => {
  synced = [];
  const paths = new Map<number, string>();
  fs.openSync = (path, ...rest) => {
    const fd = openSync(path, ...rest);
    paths.set(fd, String(path));
    return fd;
  };
  fs.fsyncSync = (fd) => {
    fsyncSync(fd);
    synced.push(paths.get(fd)!);
  };
  syncBuiltinESMExports();
});
afterEach(() => {
  Object.assign(fs, { openSync, fsyncSync });
  syncBuiltinESMExports();
});

test("a new directory is synced into the one above it, and so is each missing parent", () => {
  const { path } = directory;
  makeDirectory(join(path, "a", "b", "c"));
  expect(synced.sort()).toEqual([path, join(path, "a"), join(path, "a", "b")]);
  makeDirectory(join(path, "a", "b", "c"));
  expect(synced).toHaveLength(3);
});

test("the data directory, member/, its log and its store are synced at the first start", async () => {
  const dataDir = join(directory.path, "m1.etcd");
  prepareDataDir(dataDir, silentLogger);
  expect(synced).toEqual([directory.path]);
  const store = await openIn(join(dataDir, "member", "store"));
  expect(synced.slice(1).sort()).toEqual([dataDir, join(dataDir, "member")]);
  await store.close();
  const walDir = join(directory.path, "elsewhere", "wal");
  const deps = {
    clock: { monotonicMs: () => 0 },
    logger: silentLogger,
    observer: { wrote: () => {}, syncing: () => {}, synced: () => {} },
    releaseReserve: () => false,
  };
  const { log } = await createWal(walDir, { metadata: Uint8Array.of(1), segmentBytes: 4_096 }, deps);
  expect(synced.at(-1)).toBe(directory.path);
  await log.close();
});

test("a share that cannot sync a directory takes files, and a broken disk is an error", () => {
  const refuse = (code: string): void => {
    fs.fsyncSync = (fd) => {
      if (fs.fstatSync(fd).isDirectory()) throw Object.assign(new Error(code), { code });
    };
    syncBuiltinESMExports();
  };
  refuse("EINVAL");
  replaceFileNow(join(directory.path, "file"), "content");
  expect(readFileSync(join(directory.path, "file"), "utf8")).toBe("content");
  refuse("EIO");
  expect(() => syncDirectoryNow(directory.path)).toThrow("EIO");
});

test("a directory that exists is not touched", () => {
  mkdirSync(join(directory.path, "there"));
  makeDirectory(join(directory.path, "there"));
  expect(synced).toEqual([]);
});
