/** One short entry can write more than the memory holds. If this fails, a full member dies of a delete, and again at each replay. */
import { afterEach, expect, test, vi } from "vitest";
import { bytesToLatin1 } from "../../../src/base/bytes.js";
import type { RevisionRecord } from "../../../src/core/mvcc/contract.js";
import { storedValue } from "../../../src/core/mvcc/key-value.js";
import type { RevisionStore } from "../../../src/core/ports/revision-store.js";
import { del, freshStore, MemoryLeases, put } from "../../support/fakes/mvcc.js";
import { StoreAtOnce } from "../../support/fakes/store-at-once.js";
import { testMemory } from "../../support/fakes/test-memory.js";
import { openIn } from "../../support/store-fixture.js";
import { changeLimits, restoreLimits } from "../../support/vitest/changed-limits.js";
import { storePath } from "../store-path.js";

const kib = 1024;

afterEach(() => {
  vi.restoreAllMocks();
  restoreLimits();
});

/** Returns a function that gives the most bytes of pooled buffers that were in use since this call. */
function peakOfPool(): () => number {
  const take = testMemory.pool.take.bind(testMemory.pool);
  const taken = new Set<Uint8Array>();
  const sizes = new Map<ArrayBufferLike, number>();
  let peak = 0;
  vi.spyOn(testMemory.pool, "take").mockImplementation((bytes) => {
    const buffer = take(bytes);
    taken.add(buffer);
    sizes.clear();
    for (const one of taken) if (testMemory.pool.owns(one)) sizes.set(one.buffer, one.length);
    peak = Math.max(
      peak,
      [...sizes.values()].reduce((sum, size) => sum + size, 0),
    );
    return buffer;
  });
  return () => peak;
}

const textOf = ({ main, sub, tombstone, keyValue }: RevisionRecord): string =>
  `${main}.${sub} ${tombstone} ${bytesToLatin1(keyValue)}`;

function recordsOf(log: RevisionStore): readonly string[] {
  const texts: string[] = [];
  log.walk(0, (record) => texts.push(textOf(record)) > 0);
  return texts;
}

type Write = (store: StoreAtOnce) => void;

const longKeys: Write = (store) => {
  for (let at = 0; at < 2_000; at++)
    store.put(put(`${at}`.padEnd(at % 100 === 0 ? 20 * kib : kib, "k"), "v"));
};

test.each<[string, Write, Write]>([
  ["a delete of all keys", longKeys, (store) => store.deleteRange(del("\0", "\0"))],
  [
    "puts that keep a large value, between small ones",
    (store) => store.put(put("large", "v".repeat(40 * kib))),
    (store) => {
      for (let at = 0; at < 50; at++) {
        store.put(put("large", "", { ignoreValue: true }));
        if (at % 10 === 0) store.put(put("small", `${at}`));
      }
    },
  ],
])(
  "%s: the memory stays bounded, and the revisions read the same before and after the flush",
  async (_, fill, write) => {
    const model = freshStore();
    for (const run of [fill, write]) run(model.store);
    const expected = model.log.records.map(textOf);
    const directory = await storePath();
    const log = await openIn(directory);
    const store = new StoreAtOnce({ log, leases: new MemoryLeases() });
    fill(store);
    log.seal({ index: 1, term: 1 });
    await log.flush();
    changeLimits({ pendingRevisionBytesMax: 128 * kib, storeBatchBytesMax: 128 * kib });
    const peakBytes = peakOfPool();
    write(store);
    expect(log.pendingBytes).toBeGreaterThan(2_000 * kib);
    expect(recordsOf(log)).toEqual(expected);
    log.seal({ index: 2, term: 1 });
    await log.flush();
    expect(peakBytes()).toBeLessThan(512 * kib);
    expect(recordsOf(log)).toEqual(expected);
    await log.close();
    const reopened = await openIn(directory);
    expect(recordsOf(reopened)).toEqual(expected);
    await reopened.close();
  },
);

test("a waiting put keeps its value when a compaction drops the revision that first had it", async () => {
  const directory = await storePath();
  const log = await openIn(directory);
  const store = new StoreAtOnce({ log, leases: new MemoryLeases() });
  changeLimits({ pendingRevisionBytesMax: 0 });
  store.put(put("key", "value"));
  store.put(put("key", "", { ignoreValue: true }));
  log.seal({ index: 1, term: 1 });
  store.put(put("key", "", { ignoreValue: true }));
  await log.flush();
  await log.compact(3, ({ main }) => main === 3);
  expect(bytesToLatin1(storedValue(log.read(4, 0)))).toBe("value");
  await log.close();
});
