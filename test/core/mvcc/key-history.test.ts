/** If this fails, a key that is written often kills its member, stalls it in a compaction, or reads wrongly at past revisions. */
import { deepStrictEqual as same } from "node:assert";
import { afterEach, expect, test } from "vitest";
import { setAllocationListener } from "../../../src/base/allocations.js";
import { limits } from "../../../src/base/limits.js";
import { KeyIndex } from "../../../src/core/mvcc/key-index/key-index.js";
import type { KeyRevision } from "../../../src/core/mvcc/key-index/key-revisions.js";

const mib = 2 ** 20;
const rowBytes = 32;

afterEach(() => setAllocationListener(() => {}));

/** Each revision writes all keys. One that is a multiple of `cycle` deletes them. */
class HotKeys {
  readonly index = new KeyIndex();
  main = 0;

  constructor(private readonly shape: { readonly keys: number; readonly cycle: number }) {}

  write(revisions: number): void {
    const { index, shape } = this;
    for (let left = revisions; left > 0; left--) {
      const main = ++this.main;
      for (let sub = 0; sub < shape.keys; sub++) {
        if (main % shape.cycle === 0) index.tombstone(index.idOf(`${sub}`), main, sub);
        else index.put(`${sub}`, main, sub, main);
      }
    }
  }

  /** Returns the main revisions that each slice has dropped. */
  compact(revision: number, afterSlice = () => {}): number[][] {
    const slices: number[][] = [];
    for (let from: string | undefined = ""; from !== undefined; afterSlice()) {
      const dropped: number[] = [];
      from = this.index.prune(from, revision, 10, (main) => void dropped.push(main));
      slices.push(dropped);
    }
    return slices;
  }

  check(main: number): void {
    const sub = main % this.shape.keys;
    const version = main % this.shape.cycle;
    const put: KeyRevision = { main, sub, create: main - version + 1, version };
    same(this.index.get(`${sub}`, main), version === 0 ? undefined : put);
    same(this.index.sizeOf(`${sub}`, main), version === 0 ? 0 : main);
  }
}

const shapes = [
  { name: "puts of one key", keys: 1, cycle: Number.POSITIVE_INFINITY },
  { name: "puts and deletes of one key", keys: 1, cycle: 2 },
  { name: "writes of a few keys", keys: 5, cycle: 7 },
];

test.each(shapes)("$name allocate only what is counted, and are compacted in short slices", (shape) => {
  const rows = 100_000;
  const hot = new HotKeys(shape);
  let allocatedBytes = 0;
  setAllocationListener((noted) => {
    allocatedBytes += noted * limits.allocatedBytesPerNoted;
  });
  hot.write(rows / shape.keys);
  const fullBytes = hot.index.pageBytes;
  expect(Math.abs(fullBytes - rows * rowBytes)).toBeLessThan(mib);
  const slices = hot.compact(hot.main / 10);
  slices.push(...hot.compact(hot.main));
  expect.soft(Math.abs(allocatedBytes - fullBytes)).toBeLessThan(mib);
  expect(Math.max(...slices.map(({ length }) => length))).toBeLessThan(rows / 20);
  expect(slices.flat().length).toBe(rows - shape.keys);
  expect(hot.index.pageBytes).toBeLessThan(fullBytes / 10);
});

test.each(shapes)("$name read the same at past revisions, during and after compactions", (shape) => {
  const hot = new HotKeys(shape);
  let oldest = 1;
  hot.write(1_500);
  // Within a chunk, to its end, a whole one, across several, and into the last one.
  for (const step of [1, 510, 1, 512, 1_300, 2_000, 3]) {
    hot.write(500);
    const compacted = oldest + step;
    const slices = hot.compact(compacted, () => {
      hot.write(1);
      hot.check(compacted);
    });
    same(
      slices.flat().sort((a, b) => a - b),
      Array.from({ length: step * shape.keys }, (_, at) => oldest + Math.floor(at / shape.keys)),
    );
    for (let main = compacted; main <= hot.main; main++) hot.check(main);
    oldest = compacted;
  }
});
