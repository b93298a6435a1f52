/** If this fails, LevelDB merges its tables unforeseen, and a compaction on a nearly full disk stops the member. */
import { randomBytes } from "node:crypto";
import { expect, onTestFinished, test } from "vitest";
import { memoryShares } from "../../../src/base/memory-shares.js";
import { openLevelStore } from "../../../src/storage/leveldb/level-store.js";
import { makeTempDir } from "../../support/temp-dir.js";

test("a merge is foreseen when the fourth new table is near", async () => {
  const { path, remove } = await makeTempDir("merges");
  const open = () => openLevelStore(path, { create: true });
  let store = await open();
  onTestFinished(() => store.close().then(remove));
  const tableBytes = memoryShares.storeWriteBufferBytes;
  const write = (bytes: number) => store.batch([{ key: Uint8Array.of(1), value: randomBytes(bytes) }]);
  // Each start turns the log into a new table.
  for (let tables = 0; tables < 3; tables++) {
    expect(await store.mergeBytesAfter(tableBytes)).toBe(0);
    await write(100);
    await store.close();
    store = await open();
  }
  expect(await store.mergeBytesAfter(tableBytes / 2)).toBe(0);
  expect(await store.mergeBytesAfter(tableBytes)).toBeGreaterThan(0);
  await write(tableBytes / 2);
  expect(await store.mergeBytesAfter(tableBytes / 2)).toBeGreaterThan(tableBytes / 2);
});
