/**
 * The system refuses something, or a file is missing. If these fail, an operator is told that sound data is damaged, or
 * LevelDB throws the data away.
 */
import { mkdir, readdir, rename, rm, rmdir, writeFile } from "node:fs/promises";
import { join } from "node:path";
import { describe, expect, it } from "vitest";
import { crc32c } from "../../../src/base/crc32c.js";
import { DamageError, isStoreError, RefusalError } from "../../../src/base/etcd/errors.js";
import { openFailure, useFailure } from "../../../src/storage/leveldb/level/level-failure.js";
import { openLevelStore } from "../../../src/storage/leveldb/level/level-store.js";
import { ContentSummary, decodeMark, encodeMark } from "../../../src/storage/leveldb/mark.js";
import { testMemory } from "../../support/fakes/test-memory.js";
import { fill, openIn } from "../../support/store-fixture.js";
import { storedRecords } from "../../support/stored-records.js";
import { storePath } from "../store-path.js";

const count = 200;

/** Runs `use` with a closed store of `count` revisions, in tables or still in LevelDB's log. */
async function withStore(
  { inTables }: { readonly inTables: boolean },
  use: (directory: string, database: string) => Promise<void>,
): Promise<void> {
  const directory = await storePath();
  const store = await openIn(directory);
  await fill(store, 2, count + 1, 1_000);
  if (inTables) await store.defragment();
  await store.close();
  await use(directory, join(directory, "db-1"));
}

async function expectWhole(directory: string): Promise<void> {
  const store = await openIn(directory);
  expect((await storedRecords(store)).length).toBe(count);
  await store.close();
}

async function fileIn(database: string, ending: string): Promise<string> {
  return join(database, (await readdir(database)).find((name) => name.endsWith(ending))!);
}

describe("a store", () => {
  it("whose log can not be read is refused, and LevelDB does not delete the log", async () => {
    await withStore({ inTables: false }, async (directory, database) => {
      const log = await fileIn(database, ".log");
      await rename(log, `${log}.away`);
      // A directory can be opened, but every read fails.
      await mkdir(log);
      await expect(openIn(directory)).rejects.toThrow(RefusalError);
      await rmdir(log);
      await rename(`${log}.away`, log);
      await expectWhole(directory);
    });
  });

  it.each(["", "CURRENT", ".ldb", "active"])(
    "with a missing file (%j) works when it is back",
    async (ending) => {
      await withStore({ inTables: true }, async (directory, database) => {
        const file = ending === "active" ? join(directory, ending) : await fileIn(database, ending);
        const missing = ending === "" ? database : file;
        await rename(missing, `${directory}.away`);
        await expect(openIn(directory)).rejects.toThrow(/missing.*keep the data/);
        await rename(`${directory}.away`, missing);
        await expectWhole(directory);
      });
    },
  );

  it("that could not be opened is left without the files of the attempt", async () => {
    await withStore({ inTables: false }, async (directory, database) => {
      const before = await readdir(database);
      // LevelDB writes its log to a table first, then a manifest, which fails here.
      const blocked = Array.from({ length: 9 }, (_, at) => join(database, `MANIFEST-00000${at + 1}`));
      const made: string[] = [];
      for (const path of blocked)
        await mkdir(path).then(
          () => made.push(path),
          () => {},
        );
      await expect(openIn(directory)).rejects.toThrow(/Is a directory.*keep the data/);
      for (const path of made) await rm(path, { recursive: true });
      expect((await readdir(database)).filter((name) => !name.startsWith("LOG"))).toEqual(
        before.filter((name) => !name.startsWith("LOG")),
      );
      await expectWhole(directory);
    });
  });
});

describe("a compaction of LevelDB that fails", () => {
  it("is reported, although LevelDB does not report it", async () => {
    const directory = await storePath();
    await mkdir(directory);
    const ordered = await openLevelStore(directory, { create: true, shares: testMemory.shares });
    await ordered.batch([{ key: Uint8Array.of(1), value: new Uint8Array(9) }]);
    for (let number = 4; number < 12; number++)
      await mkdir(join(directory, `${String(number).padStart(6, "0")}.ldb`));
    await expect(ordered.reclaim({ from: Uint8Array.of(0), to: Uint8Array.of(9) })).rejects.toThrow(
      /Is a directory.*keep the data/,
    );
    await ordered.close();
  });
});

describe("an error of LevelDB", () => {
  const lockError = (text: string) => Object.assign(new Error(text), { code: "LEVEL_LOCKED" });

  it.each([
    "IO error: /d/000005.ldb: File too large",
    "IO error: /d/000005.ldb: No file descriptors available",
    "IO error: /d/000005.ldb: Quota exceeded",
    "IO error: /d/000005.ldb: Out of memory",
    "Corruption: 1 missing files; e.g.: /d/000005.ldb",
    "a text that no version has yet",
  ])("never counts as damage by its text: %s", (text) => {
    for (const failure of [openFailure("/d", new Error(text)), useFailure("/d", new Error(text), () => "")]) {
      expect(failure).toBeInstanceOf(RefusalError);
      expect(failure.message).toContain(text);
    }
  });

  it("about the lock says that the store is in use only if another process holds it", () => {
    const held = openFailure("/d", lockError("IO error: lock /d/LOCK: Resource temporarily unavailable"));
    expect(isStoreError(held, "Other")).toBe(true);
    expect(openFailure("/d", lockError("IO error: lock /d/LOCK: No locks available"))).toBeInstanceOf(
      RefusalError,
    );
  });

  it("is damage if a table that it may come from fails a checksum", async () => {
    await withStore({ inTables: true }, async (_directory, database) => {
      const table = await fileIn(database, ".ldb");
      const list = ` ${Number(/(\d+)\.ldb$/.exec(table)![1])}:100['a' @ 1 : 1 .. 'b' @ 2 : 1]`;
      const error = new Error("Corruption: bad block handle");
      expect(useFailure(database, error, () => list)).toBeInstanceOf(RefusalError);
      await writeFile(table, "x".repeat(200));
      expect(useFailure(database, error, () => list)).toBeInstanceOf(DamageError);
    });
  });
});

it("a store in the format of a later version is not damaged", () => {
  const bytes = encodeMark({ applied: { index: 1, term: 1 }, batches: 1, content: new ContentSummary() });
  const view = new DataView(bytes.buffer, bytes.byteOffset);
  view.setUint32(4, 3);
  view.setUint32(0, crc32c(bytes, 0, 4));
  expect(() => decodeMark(bytes)).toThrow(RefusalError);
});
