/** If the cache keeps unread blocks, an idle member wastes memory. If it drops blocks in use, reads are slow. */
import { describe, expect, it } from "vitest";
import { BlockCache } from "../../../src/storage/leveldb/blocks/block-cache.js";
import { type Block, encodeBlock } from "../../../src/storage/leveldb/blocks/block-codec.js";
import { BlockIndex, indexedBlock } from "../../../src/storage/leveldb/blocks/block-index.js";
import { columnsOf } from "../../../src/storage/leveldb/pending/revision-columns.js";

const blockBytes = 1_000;

function blockAt(main: number, sizeBytes = blockBytes): Block {
  const keyValue = new Uint8Array(sizeBytes - 36);
  return encodeBlock(columnsOf([{ main, sub: 0, tombstone: false, keyValue }]), 0, 1);
}

/** An index of blocks that start at the revisions 0 to `count` − 1, and a cache for them. */
function cacheOf(bytesMax: number, count: number) {
  const index = new BlockIndex();
  const share = { blockCacheBytesMax: bytesMax };
  const cache = new BlockCache(share);
  const keys = Array.from({ length: count }, (_, main) => {
    return indexedBlock({ main, sub: 0, sizeBytes: blockBytes, checksum: 0 }, undefined);
  });
  index.replace([{ from: 0, to: 0, added: keys }]);
  return {
    cache,
    share,
    add: (main: number, block = blockAt(main)) => cache.add(index.at(main), block),
    read: (main: number) => {
      index.at(main).wasRead = true;
    },
    cached: () => keys.map(({ main }) => main).filter((main) => index.at(main).cached !== undefined),
  };
}

describe("the block cache", () => {
  it("shrinks with its share, although all blocks are in use", () => {
    const { cache, share, add, read } = cacheOf(10 * blockBytes, 10);
    for (let main = 0; main < 10; main++) {
      add(main);
      read(main);
    }
    share.blockCacheBytesMax = 4 * blockBytes;
    cache.dropUnread();
    expect(cache.sizeBytes).toBe(4 * blockBytes);
  });

  it("stays within its budget and keeps blocks that are read often", () => {
    const { cache, add, read, cached } = cacheOf(10 * blockBytes, 100);
    for (let main = 0; main < 100; main++) {
      add(main);
      read(0);
      expect(cache.sizeBytes).toBeLessThanOrEqual(10 * blockBytes);
    }
    expect(cached()).toEqual([0, 91, 92, 93, 94, 95, 96, 97, 98, 99]);
    add(50, blockAt(50, 10 * blockBytes + 1));
    expect(cached()).not.toContain(50);
  });

  it("can be emptied, and then filled again", () => {
    const { cache, add, read, cached } = cacheOf(2 * blockBytes, 6);
    for (const main of [0, 1, 2]) add(main);
    read(1);
    cache.empty();
    expect([cached(), cache.sizeBytes]).toEqual([[], 0]);
    for (const main of [3, 4, 5]) add(main);
    expect(cached()).toEqual([4, 5]);
  });

  it("drops blocks that were not read since the last time", () => {
    const { cache, add, read, cached } = cacheOf(10 * blockBytes, 3);
    for (const main of [0, 1, 2]) add(main);
    read(1);
    cache.dropUnread();
    expect(cached()).toEqual([1]);
    expect(cache.sizeBytes).toBe(blockBytes);
    cache.dropUnread();
    expect(cached()).toEqual([]);
    expect(cache.sizeBytes).toBe(0);
    add(0);
    expect(cached()).toEqual([0]);
  });
});
