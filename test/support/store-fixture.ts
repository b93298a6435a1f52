import { setImmediate as nextStep } from "node:timers/promises";
import { silentLogger } from "../../src/base/logger.js";
import { bytesFieldSize, ProtoWriter } from "../../src/base/protobuf/protowire.js";
import { ampleRoom } from "../../src/core/ports/disk-headroom.js";
import type { OrderedStore } from "../../src/storage/leveldb/level/ordered-store.js";
import { openRevisionStore } from "../../src/storage/leveldb/open-revision-store.js";
import { LevelRevisionStore } from "../../src/storage/leveldb/revision-store.js";
import { silentStoreObserver } from "../../src/storage/leveldb/store-observer.js";
import { testMemory } from "./fakes/test-memory.js";

export const deps = {
  logger: silentLogger,
  nextStep,
  restAfter: () => nextStep(),
  clock: { monotonicMs: () => performance.now() },
  memory: testMemory,
  observer: silentStoreObserver,
  headroom: ampleRoom,
};
export const options = { blockCacheBytesMax: testMemory.shares.blockCacheBytesMax };

export function openOn(ordered: OrderedStore, blockCacheBytesMax: number = options.blockCacheBytesMax) {
  return LevelRevisionStore.open({ blockCacheBytesMax }, { ...deps, ordered });
}

export function openIn(directory: string) {
  return openRevisionStore(directory, options, deps);
}

/** `length` bytes that depend on the revision. From two bytes on, they are a pair. */
export function bytesOf(main: number, sub: number, length: number): Uint8Array {
  const bytes = new Uint8Array(length);
  for (let at = 0; at < Math.min(length, 256); at++) bytes[at] = (main * 31 + sub * 7 + at) & 0xff;
  // The pattern repeats.
  for (let done = 256; done < length; done *= 2) bytes.copyWithin(done, 0, done);
  if (length < 2) return bytes;
  if (length < 100) return Uint8Array.of(0x0a, length - 2, ...bytes.subarray(2));
  const valueBytes = length - 20;
  const key = bytes.slice(0, length - bytesFieldSize(valueBytes) - 2);
  const value = bytes.slice(0, valueBytes);
  return new ProtoWriter(length).bytesField(1, key).bytesField(5, value).finish();
}

/** Appends the revisions `from`.0 to `to`.0, one unit each, and flushes them. */
export async function fill(store: LevelRevisionStore, from: number, to: number, length = 300): Promise<void> {
  for (let main = from; main <= to; main++) {
    store.append(main, 0, false, bytesOf(main, 0, length));
    store.seal({ index: main, term: 1 });
  }
  await store.flush();
}

/** Runs the background until it has nothing left that fits. */
export async function reclaimAll(store: LevelRevisionStore): Promise<void> {
  while (await store.reclaim());
}
