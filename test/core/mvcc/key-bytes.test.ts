/** The bytes of ranges of keys. If this fails, a limit refuses writes too early or never, and members do not agree on it. */
import { expect, test } from "vitest";
import { bytesToLatin1 } from "../../../src/base/bytes.js";
import { seededRandom } from "../../../src/base/prng.js";
import { decodeKeyValue } from "../../../src/core/mvcc/key-value.js";
import type { MvccStore } from "../../../src/core/mvcc/store.js";
import { del, freshStore, put, range, sliceOf } from "../../support/fakes/mvcc.js";

/** Reads all values for it. */
function bytesByReading(store: MvccStore, start: string, end: string): number {
  const pairs = store.range(range(start, end)).kvs.map(decodeKeyValue);
  return pairs.reduce((bytes, { key, value }) => bytes + bytesToLatin1(key).length + value.length, 0);
}

test("are those of keys and newest values while keys are written, deleted and compacted", () => {
  const random = seededRandom(1);
  const bench = freshStore();
  const { store } = bench;
  const keyOf = (number: number): string => `k/${String(number).padStart(5, "0")}`;
  for (let round = 0; round < 20; round++) {
    for (let step = 0; step < 700; step++) {
      // Neighbouring keys, so that whole leaves are emptied and filled again.
      const key = keyOf(((round * 7) % 10) * 1_000 + random.below(1_000));
      if (random.below(3) === 0) store.deleteRange(del(key));
      else
        store.put(
          put(key, "v".repeat(random.below(50)), {
            ignoreValue: random.below(4) === 0 && store.index.sizeOf(key) > 0,
          }),
        );
    }
    if (round % 5 === 4) store.deleteRange(del(keyOf(0), keyOf(random.below(9_000) + 1)));
    store.compact(store.revision - random.below(100));
    while (store.pruneSlice(store.compactedRevision));
    expect(store.index.bytesOf({ start: "", end: undefined })).toBe(bytesByReading(store, "\0", "\0"));
    const [start, end] = [keyOf(random.below(9_000)), keyOf(random.below(10_000))];
    expect(store.index.bytesOf({ start, end })).toBe(start < end ? bytesByReading(store, start, end) : 0);
  }
  const { log, leases } = bench;
  const restarted = freshStore({ log, leases }).store;
  restarted.restoreSlice(sliceOf(log.records));
  restarted.finishRestore({ revision: store.revision, compactedRevision: store.compactedRevision });
  expect(restarted.index.bytesOf({ start: "", end: undefined })).toBe(bytesByReading(store, "\0", "\0"));
});
