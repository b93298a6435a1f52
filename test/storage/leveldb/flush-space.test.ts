/** The disk space that a flush announces. If it is too low, a flush on a full disk stops the member; if too high, deletes are refused. */
import { randomBytes } from "node:crypto";
import { readdirSync, statSync } from "node:fs";
import { join } from "node:path";
import { expect, test } from "vitest";
import { limits } from "../../../src/base/limits.js";
import { allTombstoneBytes } from "../../../src/core/mvcc/tombstone-bytes.js";
import { del, MemoryLeases, put } from "../../support/fakes/mvcc.js";
import { StoreAtOnce } from "../../support/fakes/store-at-once.js";
import { openIn } from "../../support/store-fixture.js";
import { storePath } from "../store-path.js";

function fileBytes(directory: string): number {
  const files = readdirSync(directory, { recursive: true, encoding: "utf8" });
  return files.reduce((sum, file) => sum + statSync(join(directory, file)).size, 0);
}

test.each([20, 500, 4_000, 100_000])(
  "a delete of keys of %i bytes stores each key once",
  async (keyBytes) => {
    const directory = await storePath();
    const log = await openIn(directory);
    const store = new StoreAtOnce({ log, leases: new MemoryLeases() });
    for (let bytes = 0; bytes < 1_000_000; bytes += keyBytes)
      store.put(put(randomBytes(keyBytes / 2).toString("hex"), "v"));
    expect(log.flushBytes).toBe(2 * log.pendingBytes);
    log.seal({ index: 1, term: 1 });
    await log.flush();

    const before = fileBytes(directory);
    const admittedBytes = allTombstoneBytes(store);
    store.deleteRange(del("\0", "\0"));
    const { flushBytes } = log;
    log.seal({ index: 2, term: 1 });
    await log.flush();
    expect(flushBytes).toBeLessThanOrEqual(admittedBytes);
    expect(Math.abs(fileBytes(directory) - before - flushBytes)).toBeLessThan(limits.blockBytesMax);
    expect(log.flushBytes).toBe(0);
    await log.close();
  },
);
