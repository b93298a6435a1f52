/**
 * Writes a received snapshot into a store that is empty, or has blocks from before (held-blocks.ts). Large blocks go into files, as when a
 * member writes them itself.
 */

import { assert } from "../../base/assert.js";
import { emptyBytes } from "../../base/bytes.js";
import { limits } from "../../base/limits.js";
import type { MemoryShares } from "../../memory/port.js";
import { Block } from "../leveldb/blocks/block-codec.js";
import { BlockFiles } from "../leveldb/blocks/block-files.js";
import { headsOf } from "../leveldb/blocks/block-heads.js";
import {
  allBlocks,
  allState,
  decodeBlockKey,
  decodeStoredKey,
  encodeStoredKey,
  markKey,
  type StoredBlockKey,
} from "../leveldb/keys.js";
import type { OrderedStore, StoreOperation } from "../leveldb/level/ordered-store.js";
import { encodeMark, type StoreMark } from "../leveldb/mark.js";
import { HeldBlocks, isSameBlock } from "./held-blocks.js";
import { refusedSnapshot, type SnapshotReader } from "./snapshot-reader.js";

/** The mark is written last. Returns it. */
export async function writeSnapshot(
  ordered: OrderedStore,
  reader: SnapshotReader,
  shares: MemoryShares,
): Promise<StoreMark> {
  const mark = await reader.readMark();
  const files = await BlockFiles.open(ordered.blockDisk);
  // The store in use may share the files that are there. So none of them takes a block.
  files.settle();
  const held = new HeldBlocks();
  for await (const slice of ordered.keys(allBlocks)) for (const key of slice) held.add(decodeStoredKey(key)!);
  await remove(ordered, ordered.keys(allState));
  let operations: StoreOperation[] = [];
  let bytes = 0;
  for await (const [key, value] of reader.records()) {
    const blockKey = decodeBlockKey(key);
    const before = blockKey && held.take(blockKey);
    if (blockKey !== undefined && isSameBlock(blockKey, before)) continue;
    if (value === undefined) throw refusedSnapshot("it leaves out a block that is not here");
    if (before !== undefined)
      operations.push({ key: encodeStoredKey(before, before.location), value: undefined });
    operations.push({ key, value });
    bytes += key.length + value.length;
    if (bytes < shares.storeBatchBytesMax) continue;
    await write(ordered, files, operations);
    operations = [];
    bytes = 0;
  }
  await write(ordered, files, operations);
  await remove(ordered, slicesOf(held.rest()));
  await ordered.batch([{ key: markKey, value: encodeMark(mark) }]);
  return mark;
}

async function remove(
  ordered: OrderedStore,
  slices: AsyncIterable<readonly Uint8Array[]> | Iterable<readonly Uint8Array[]>,
): Promise<void> {
  for await (const slice of slices) await ordered.batch(slice.map((key) => ({ key, value: undefined })));
}

function* slicesOf(keys: Iterable<StoredBlockKey>): Generator<readonly Uint8Array[]> {
  let slice: Uint8Array[] = [];
  for (const key of keys) {
    slice.push(encodeStoredKey(key, key.location));
    if (slice.length < limits.sliceKeysMax) continue;
    yield slice;
    slice = [];
  }
  if (slice.length > 0) yield slice;
}

async function write(
  ordered: OrderedStore,
  files: BlockFiles,
  operations: readonly StoreOperation[],
): Promise<void> {
  const large = operations.flatMap(({ key, value = emptyBytes }) => (isLargeBlock(key, value) ? value : []));
  const locations = (await files.write(large)).values();
  const placed = operations.map(({ key, value }) => {
    if (value === undefined || !isLargeBlock(key, value)) return { key, value };
    const { value: location } = locations.next();
    assert(location !== undefined, "each large block has a place in a file");
    return { key: encodeStoredKey(decodeBlockKey(key)!, location), value: headsOf(new Block(value)) };
  });
  if (placed.length > 0) await ordered.batch(placed);
}

function isLargeBlock(key: Uint8Array, value: Uint8Array): boolean {
  return value.length >= limits.blockInFileBytesMin && decodeBlockKey(key) !== undefined;
}
