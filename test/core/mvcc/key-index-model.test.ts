/** The key index beside a map of keys. If it fails, a get returns the value of another key or misses an existing key, or counts are wrong. */
import * as fc from "fast-check";
import { expect, test } from "vitest";
import { allKeys } from "../../../src/base/collections/key-interval.js";
import { seededRandom } from "../../../src/base/prng.js";
import { KeyIndex } from "../../../src/core/mvcc/key-index/key-index.js";
import { runs } from "../../support/vitest/runs.js";

const everything = Number.POSITIVE_INFINITY;

function pruneAll(index: KeyIndex, compacted: number): void {
  for (let from: string | undefined = ""; from !== undefined;) from = index.prune(from, compacted, 200);
}

function keyOf(number: number): string {
  return `/registry/${String(number).padStart(7, "0")}`;
}

test("the index finds exactly the existing keys while leaves are emptied and joined and their numbers are reused", () => {
  const random = seededRandom(2);
  const index = new KeyIndex();
  const versions = new Map<string, number>();
  let main = 1;
  for (let round = 0; round < 30; round++) {
    for (let step = 0; step < 600; step++) {
      // Neighbouring keys, so that whole leaves are filled and emptied.
      const key = keyOf(((round * 7) % 10) * 1_000 + random.below(1_000));
      const version = (versions.get(key) ?? 0) + 1;
      index.put(key, ++main, 0);
      versions.set(key, version);
    }
    for (const [at, key] of [...versions.keys()].entries()) {
      expect(index.get(key, everything)?.version).toBe(versions.get(key));
      if (at % 3 === round % 3) continue;
      index.tombstone(index.idOf(key), ++main, 0);
      versions.delete(key);
      expect(index.get(key, everything)).toBeUndefined();
    }
    pruneAll(index, main);
    for (let number = 0; number < 10_000; number += 7) {
      expect(index.get(keyOf(number), everything)?.version).toBe(versions.get(keyOf(number)));
    }
    expect(index.live).toBe(versions.size);
    expect(index.count(allKeys, everything)).toBe(versions.size);
  }
});

test("any sequence of puts, deletes, gets and compactions gives the same versions as a map of keys", async () => {
  const step = fc.record({
    kind: fc.constantFrom("put", "put", "delete", "get", "compact"),
    number: fc.nat({ max: 300 }),
  });
  await fc.assert(
    fc.property(fc.array(step, { minLength: 200, maxLength: 1_000 }), (steps) => {
      const index = new KeyIndex();
      const versions = new Map<string, number>();
      let main = 1;
      for (const { kind, number } of steps) {
        const key = keyOf(number);
        const isThere = versions.has(key);
        if (kind === "put") {
          expect(index.put(key, ++main, 0) !== undefined).toBe(isThere);
          versions.set(key, (versions.get(key) ?? 0) + 1);
        } else if (kind === "delete" && isThere) {
          index.tombstone(index.idOf(key), ++main, 0);
          versions.delete(key);
        } else if (kind === "compact") pruneAll(index, main + 1);
        expect(index.get(key, main)?.version).toBe(versions.get(key));
        expect(index.live).toBe(versions.size);
      }
      expect(index.count(allKeys, everything)).toBe(versions.size);
    }),
    { numRuns: runs(60) },
  );
});

test("a key that was deleted, read and created again is counted at every level of the tree", () => {
  const index = new KeyIndex();
  let main = 1;
  for (let number = 0; number < 9_000; number++) index.put(keyOf(number), ++main, 0);
  for (let number = 0; number < 9_000; number += 50) index.tombstone(index.idOf(keyOf(number)), ++main, 0);
  for (let number = 0; number < 9_000; number += 50) {
    expect(index.newestUpTo(keyOf(number), everything)?.version).toBe(0);
    expect(index.newestUpTo(keyOf(number + 1), everything)?.version).toBe(1);
    expect(index.put(keyOf(number), ++main, 0)).toBeUndefined();
  }
  expect(index.live).toBe(9_000);
  for (let from = 0; from < 9_000; from += 90) {
    expect(index.count({ start: keyOf(from), end: keyOf(from + 90) }, everything)).toBe(90);
  }
});
