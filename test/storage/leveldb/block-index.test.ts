/** If these fail, reads look for a revision in the wrong block after a compaction. */
import { expect, test } from "vitest";
import { BlockIndex, indexedBlock } from "../../../src/storage/leveldb/blocks/block-index.js";

const blocksAt = (...mains: number[]) =>
  mains.map((main) => indexedBlock({ main, sub: 0, sizeBytes: main, checksum: 0 }, undefined));

function indexOf(...mains: number[]): BlockIndex {
  const index = new BlockIndex();
  index.replace([{ from: 0, to: 0, added: blocksAt(...mains) }]);
  return index;
}

test("several ranges are replaced by their positions before the change", () => {
  const index = indexOf(10, 20, 30, 40, 50, 60);
  const removed = index.replace([
    { from: 1, to: 3, added: [] },
    { from: 4, to: 5, added: blocksAt(51, 55) },
  ]);
  expect(removed.map(({ main }) => main)).toEqual([20, 30, 50]);
  expect([35, 50, 54, 59, 99].map((main) => index.holderOf(main, 0)?.main)).toEqual([10, 40, 51, 55, 60]);
  expect(index.sizeBytes).toBe(10 + 40 + 51 + 55 + 60);
});

test("a block that does not fit between its neighbours is refused", () => {
  for (const main of [10, 30])
    expect(() => indexOf(10, 20, 30).replace([{ from: 1, to: 2, added: blocksAt(main) }])).toThrow(
      "ascending",
    );
});
