/**
 * Compares the key index with sorted lists, at sizes where its tree has several levels. If one of these tests
 * fails, keys are missing from listings, or counts are wrong.
 */
import { expect, test } from "vitest";
import { allKeys, type KeyInterval } from "../../../src/base/collections/key-interval.js";
import { seededRandom } from "../../../src/base/prng.js";
import { KeyIndex } from "../../../src/core/mvcc/key-index/key-index.js";

const everything = Number.POSITIVE_INFINITY;

function keysOf(index: KeyIndex, interval: KeyInterval, atMain: number): string[] {
  const keys: string[] = [];
  index.visit(interval, atMain, everything, (id) => {
    keys.push(index.keyOf(id));
    return true;
  });
  return keys;
}

/**
 * Random puts and deletes, one for each revision. `snapshots` has the keys that existed after some of the
 * revisions.
 */
function randomHistory(seed: number, keyCount: number, steps: number) {
  const random = seededRandom(seed);
  const index = new KeyIndex();
  const live = new Set<string>();
  const snapshots = new Map<number, readonly string[]>();
  for (let main = 2; main < steps + 2; main++) {
    const key = `key/${random.below(keyCount)}`;
    if (live.has(key) && random.below(3) > 0) {
      index.tombstone(index.idOf(key), main, 0);
      live.delete(key);
    } else {
      index.put(key, main, 0);
      live.add(key);
    }
    if (main % Math.ceil(steps / 8) === 0) snapshots.set(main, [...live].sort());
  }
  snapshots.set(steps + 1, [...live].sort());
  return { index, snapshots, random };
}

test("lists and counts the keys that existed at any past revision, in any interval", () => {
  const { index, snapshots, random } = randomHistory(1, 20_000, 60_000);
  for (const [main, keys] of snapshots) {
    expect(keysOf(index, allKeys, main)).toEqual(keys);
    for (let round = 0; round < 50; round++) {
      const start = `key/${random.below(20_000)}`;
      const end = random.below(4) === 0 ? undefined : `key/${random.below(20_000)}`;
      const expected = keys.filter((key) => key >= start && (end === undefined || key < end)).length;
      expect(index.count({ start, end }, main)).toBe(expected);
    }
  }
});

test("pruning keeps everything readable and drops the rest, for any slice size", () => {
  const { index, snapshots } = randomHistory(2, 3_000, 40_000);
  const revisions = [...snapshots.keys()];
  for (const [at, compacted] of revisions.entries()) {
    let slices = 0;
    let from: string | undefined = "";
    while (from !== undefined) {
      from = index.prune(from, compacted, 50 + at * 20);
      slices++;
    }
    expect(slices).toBeGreaterThan(1);
    for (const main of revisions.slice(at)) {
      expect(keysOf(index, allKeys, main)).toEqual(snapshots.get(main));
      expect(index.count(allKeys, main)).toBe(snapshots.get(main)!.length);
    }
    expect(keysOf(index, allKeys, compacted - 1).length).toBeLessThanOrEqual(
      snapshots.get(compacted)!.length,
    );
  }
});

test.each([
  { order: "ascending", factor: 1 },
  { order: "descending", factor: 29_999 },
  { order: "mixed", factor: 7_919 },
])("after loading keys in $order order, counts at every older revision are right", ({ factor }) => {
  const index = new KeyIndex();
  const keyAt = (number: number): string => String((number * factor) % 30_000).padStart(5, "0");
  for (let number = 0; number < 30_000; number++) index.put(keyAt(number), number + 2, 0);
  for (const main of [1, 2, 500, 3_000, 10_000, 20_000, 29_000, 30_001]) {
    expect(index.count(allKeys, main)).toBe(main - 1);
    const loaded = Array.from({ length: main - 1 }, (_, number) => keyAt(number));
    const expected = loaded.filter((key) => key >= "10000" && key < "20500").length;
    expect(index.count({ start: "10000", end: "20500" }, main)).toBe(expected);
  }
});

test("an index whose keys were all deleted and compacted is empty and accepts new keys", () => {
  const index = new KeyIndex();
  const keys = Array.from({ length: 10_000 }, (_, number) => `k${number}`);
  for (const [at, key] of keys.entries()) index.put(key, at + 2, 0);
  for (const [at, key] of keys.entries()) index.tombstone(index.idOf(key), at + 20_000, 0);
  expect(index.live).toBe(0);
  expect(index.prune("", 40_000, everything)).toBeUndefined();
  expect(keysOf(index, allKeys, everything)).toEqual([]);
  for (const [at, key] of keys.entries()) {
    expect(index.newestUpTo(key, everything)).toBeUndefined();
    index.put(key, at + 50_000, 0);
  }
  expect(keysOf(index, allKeys, everything)).toEqual([...keys].sort());
  expect(index.count({ start: "k1", end: "k2" }, everything)).toBe(1111);
});

test("order and counts stay right while keys are created and deleted between prunings", () => {
  const random = seededRandom(3);
  const index = new KeyIndex();
  const live = new Set<string>();
  let main = 1;
  for (let round = 0; round < 40; round++) {
    for (let step = 0; step < 1_000; step++) {
      main++;
      // Neighbouring keys, so that whole leaves are emptied and filled again.
      const key = String(((round * 7_919) % 30) * 1_000 + random.below(1_000)).padStart(6, "0");
      if (live.delete(key)) index.tombstone(index.idOf(key), main, 0);
      else {
        live.add(key);
        index.put(key, main, 0);
      }
    }
    for (const key of [...live].filter((_, at) => at % 3 !== round % 3)) {
      index.tombstone(index.idOf(key), ++main, 0);
      live.delete(key);
    }
    for (let from: string | undefined = ""; from !== undefined;) from = index.prune(from, main + 1, 500);
    expect(keysOf(index, allKeys, everything)).toEqual([...live].sort());
    expect(index.count(allKeys, everything)).toBe(live.size);
    expect(index.live).toBe(live.size);
    const sorted = [...live].sort();
    for (const rank of [0, sorted.length >>> 1, sorted.length - 1]) {
      if (sorted[rank] !== undefined) expect(index.keyAtRank(rank)).toBe(sorted[rank]);
    }
  }
});

test("a visit stops at its limits and returns the key to continue at", () => {
  const index = new KeyIndex();
  for (let number = 0; number < 1_000; number++) index.put(String(number).padStart(4, "0"), number + 2, 0);
  const seen: string[] = [];
  let next: string | undefined = "";
  for (let slices = 0; next !== undefined; slices++) {
    expect(slices).toBeLessThan(200);
    const inSlice: string[] = [];
    next = index.visit({ start: next, end: "0900" }, everything, 7, (id) => {
      inSlice.push(index.keyOf(id));
      return inSlice.length < 5 + (slices % 5);
    });
    expect(inSlice.length).toBeLessThanOrEqual(7);
    seen.push(...inSlice);
  }
  expect(seen).toHaveLength(900);
  expect(new Set(seen).size).toBe(900);
});

test("generations: versions restart after a delete, and compaction drops them as the worked example says", () => {
  const index = new KeyIndex();
  expect(index.put("k", 4, 0)).toBeUndefined();
  expect(index.put("k", 6, 1)).toEqual({ main: 4, sub: 0, create: 4, version: 1 });
  expect(index.tombstone(index.idOf("k"), 7, 0)).toEqual({ main: 6, sub: 1, create: 4, version: 2 });
  expect(index.put("k", 9, 0)).toBeUndefined();
  expect(index.get("k", 3)).toBeUndefined();
  expect(index.get("k", 5)).toEqual({ main: 4, sub: 0, create: 4, version: 1 });
  expect(index.get("k", 6)).toEqual({ main: 6, sub: 1, create: 4, version: 2 });
  expect(index.get("k", 8)).toBeUndefined();
  index.prune("", 6, everything);
  expect(index.newestUpTo("k", 5)).toBeUndefined();
  expect(index.get("k", 6)).toEqual({ main: 6, sub: 1, create: 4, version: 2 });
  index.prune("", 7, everything);
  expect(index.newestUpTo("k", 6)).toBeUndefined();
  expect(index.newestUpTo("k", 7)).toEqual({ main: 7, sub: 0, create: 0, version: 0 });
  index.prune("", 8, everything);
  expect(index.newestUpTo("k", 8)).toBeUndefined();
  expect(index.get("k", 9)).toEqual({ main: 9, sub: 0, create: 9, version: 1 });
});
