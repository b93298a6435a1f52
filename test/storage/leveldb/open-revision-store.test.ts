/** The store on real LevelDB files: opening, locking, and damaged or missing files. */
import { cp, mkdir, readdir, readFile, rm, stat, writeFile } from "node:fs/promises";
import { join } from "node:path";
import { describe, expect, it } from "vitest";
import { DamageError, isStoreError, RefusalError } from "../../../src/base/etcd/errors.js";
import { KeyValueHead } from "../../../src/core/mvcc/key-value.js";
import { openLevelStore } from "../../../src/storage/leveldb/level/level-store.js";
import { openInstalledStore } from "../../../src/storage/leveldb/open-revision-store.js";
import { testMemory } from "../../support/fakes/test-memory.js";
import { bytesOf, deps, fill, openIn, options } from "../../support/store-fixture.js";
import { storedRecords } from "../../support/stored-records.js";
import { storePath } from "../store-path.js";

/** The files of the active database whose name ends with `ending`, in order. */
async function databaseFiles(directory: string, ending: string): Promise<string[]> {
  const names = await readdir(join(directory, "db-1"));
  return names
    .filter((name) => name.endsWith(ending))
    .sort()
    .map((name) => join(directory, "db-1", name));
}

describe("opening a store", () => {
  it("creates a store that only its owner can access, and finds the flushed data when it is reopened", async () => {
    const directory = await storePath();
    const fresh = await openIn(directory);
    expect(fresh.durableApplied).toEqual({ index: 0, term: 0 });
    expect((await stat(directory)).mode & 0o777).toBe(0o700);
    fresh.setState("raft/confState", bytesOf(1, 1, 9));
    await fill(fresh, 2, 2_000);
    await fresh.close();

    const store = await openIn(directory);
    expect(store.durableApplied).toEqual({ index: 2_000, term: 1 });
    expect(Buffer.from(store.getState("raft/confState")!)).toEqual(Buffer.from(bytesOf(1, 1, 9)));
    expect(Buffer.from(store.read(777, 0))).toEqual(Buffer.from(bytesOf(777, 0, 300)));
    expect((await storedRecords(store)).length).toBe(1_999);
    expect(store.sizeBytes).toBeGreaterThan(1_999 * 300);
    await store.close();
  });

  it("is refused if it is already open, without effect on the open one", async () => {
    const directory = await storePath();
    const store = await openIn(directory);
    const incoming = join(directory, "incoming-2");
    await mkdir(incoming);
    const refusal = await openIn(directory).catch((error: unknown) => error);
    expect(isStoreError(refusal, "Other")).toBe(true);
    expect((refusal as Error).message).toContain("is in use by another process");
    expect((await stat(incoming)).isDirectory()).toBe(true);
    await fill(store, 2, 3);
    await store.close();
  });

  it("succeeds after a crash between the creation of the first database and its activation", async () => {
    const directory = await storePath();
    await (await openIn(directory)).close();
    await rm(join(directory, "active"));
    const store = await openIn(directory);
    await fill(store, 2, 3);
    await store.close();
  });

  it("removes unfinished images after a crash", async () => {
    const directory = await storePath();
    await (await openIn(directory)).close();
    await mkdir(join(directory, "incoming-7"));
    await writeFile(join(directory, "incoming-7", "000001.log"), "half");
    await mkdir(join(directory, "db-3"));
    await writeFile(join(directory, "active.part"), "db-3 ");
    // Earlier releases had another name for it.
    await writeFile(join(directory, "active.tmp"), "db-3 ");
    await (await openIn(directory)).close();
    expect((await readdir(directory)).sort()).toEqual(["active", "db-1"]);
  });

  it("keeps the next image, which may be arriving while an installed one is opened", async () => {
    const directory = await storePath();
    await (await openIn(directory)).close();
    await mkdir(join(directory, "db-3"));
    await mkdir(join(directory, "incoming-7"));
    await (await openInstalledStore(directory, options, deps)).close();
    expect((await readdir(directory)).sort()).toEqual(["active", "db-1", "incoming-7"]);
  });
});

describe("a store that is closed during a scan", () => {
  it("reports Stopped, so that a read during the installation of an image is repeated", async () => {
    const directory = await storePath();
    const store = await openIn(directory);
    await fill(store, 2, 200, 30_000);
    const view = await store.openView();
    const scan = view.revisions()[Symbol.asyncIterator]();
    expect((await scan.next()).done).toBe(false);
    await store.close();
    const drain = async (): Promise<void> => {
      while ((await scan.next()).done !== true);
    };
    await expect(drain()).rejects.toSatisfy((error) => isStoreError(error, "Stopped"));
  });
});

describe("a store that was replaced during a long range", () => {
  it("reports Stopped for a block that is gone with its file, not damage, which would end the member", async () => {
    const directory = await storePath();
    const store = await openIn(directory);
    await fill(store, 2, 2, 100_000);
    await store.close();
    await rm(join(directory, "db-1"), { recursive: true });
    expect(() => store.read(2, 0)).toThrow(expect.toSatisfy((error) => isStoreError(error, "Stopped")));
  });
});

describe("a store whose files are damaged", () => {
  it("does not start if the file that names its database fails its checksum", async () => {
    const directory = await storePath();
    await (await openIn(directory)).close();
    await writeFile(join(directory, "active"), "db-2 00000000\n");
    await expect(openIn(directory)).rejects.toThrow(DamageError);
  });

  it("does not start when LevelDB skipped a damaged batch in the middle of its own log", async () => {
    const directory = await storePath();
    const store = await openIn(directory);
    await fill(store, 2, 21, 20_000);
    for (let main = 22; main <= 60; main++) await fill(store, main, main, 20_000);
    await store.close();
    const [log] = await databaseFiles(directory, ".log");
    const bytes = await readFile(log!);
    bytes[Math.floor(bytes.length / 2)]! ^= 0x10;
    await writeFile(log!, bytes);
    const damage = await openIn(directory).catch((error: unknown) => error);
    expect(damage).toBeInstanceOf(DamageError);
    expect((damage as Error).message).toContain("a batch or a record is missing");
  });

  it("never returns wrong data, whichever bit of its tables is flipped", async () => {
    const directory = await storePath();
    const store = await openIn(directory);
    store.setState("member/1", bytesOf(1, 1, 100));
    await fill(store, 2, 400, 3_000);
    await store.close();
    // A start turns the log into a table. A flip in the length of a key would abort LevelDB; no position below hits one.
    await (await openIn(directory)).close();
    const sound = `${directory}-sound`;
    await cp(directory, sound, { recursive: true });
    const [table] = await databaseFiles(directory, ".ldb");
    const bytes = await readFile(table!);
    let refused = 0;
    for (let at = 0; at < 60; at++) {
      const damaged = Buffer.from(bytes);
      // Half of the positions are near the end, where LevelDB has its index and footer.
      const location = at % 2 === 0 ? (bytes.length / 60) * at : bytes.length - 1 - at * 7;
      damaged[Math.floor(location)]! ^= 1 << (at & 7);
      await rm(directory, { recursive: true });
      await cp(sound, directory, { recursive: true });
      await writeFile(table!, damaged);
      refused += await readsRightOrRefuses(directory);
    }
    expect(refused).toBeGreaterThan(20);
  });
});

/** Returns 1 if damage was detected, 0 if all data was correct. */
async function readsRightOrRefuses(directory: string): Promise<number> {
  const store = await openIn(directory).catch((error: unknown) => error as Error);
  if (store instanceof Error) {
    expect(store instanceof DamageError || store instanceof RefusalError, store.message).toBe(true);
    return 1;
  }
  try {
    const heads = new KeyValueHead();
    for await (const slice of store.heads()) for (const { keyValue } of slice.records()) heads.read(keyValue);
    const records = await storedRecords(store);
    expect(records.length).toBe(399);
    for (const { main, keyValue } of records) {
      expect(Buffer.compare(keyValue, bytesOf(main, 0, 3_000))).toBe(0);
    }
    expect(Buffer.compare(store.getState("member/1")!, bytesOf(1, 1, 100))).toBe(0);
    return 0;
  } catch (error) {
    expect(error).toBeInstanceOf(DamageError);
    return 1;
  } finally {
    await store.close();
  }
}

describe("the size on disk", () => {
  it("falls to about the size in use when the store is defragmented after a compaction", async () => {
    const directory = await storePath();
    const store = await openIn(directory);
    await fill(store, 2, 1_000, 20_000);
    await store.compact(1_000, ({ main }) => main > 950);
    expect(store.sizeInUseBytes).toBeLessThan(1_100_000);
    await store.defragment();
    expect(store.sizeBytes).toBeLessThan(2_500_000);
    expect((await storedRecords(store)).length).toBe(50);
    await store.close();
  });

  it("falls without a defragmentation if a compaction leaves much more garbage than data", async () => {
    const directory = await storePath();
    const store = await openIn(directory);
    for (let main = 2; main < 6_000; main += 500) await fill(store, main, main + 499, 20_000);
    expect(store.sizeBytes).toBeGreaterThan(100_000_000);
    await store.compact(6_001, ({ main }) => main > 5_990);
    expect(store.sizeBytes).toBeLessThan(20_000_000);
    await store.close();
  });
});

describe("LevelDB behind the ordered store", () => {
  it("keeps a view unchanged, and lets it be closed after the store", async () => {
    const directory = await storePath();
    const ordered = await openLevelStore(directory, { create: true, shares: testMemory.shares });
    await ordered.batch([{ key: Uint8Array.of(1), value: Uint8Array.of(1) }]);
    const view = ordered.view();
    await ordered.batch([{ key: Uint8Array.of(1), value: undefined }]);
    const seen: number[] = [];
    for await (const slice of ordered.entries({ from: Uint8Array.of(0), to: Uint8Array.of(9) }, view)) {
      seen.push(...slice.map(([key]) => key[0]!));
    }
    expect(seen).toEqual([1]);
    expect(ordered.getSync(Uint8Array.of(1))).toBe(undefined);
    await ordered.close();
    await view.close();
    await view.close();
  });
});
