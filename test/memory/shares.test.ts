/** If this fails, the queues and caches of a member can outgrow its container, or a large machine gets slower. */
import { expect, test } from "vitest";
import { limits } from "../../src/base/limits.js";
import { divideMemory } from "../../src/memory/shares.js";

const mib = 1024 * 1024;

/** How often a share exists in the leader of three members. 0: it lies within another one. */
const copies: Record<keyof ReturnType<typeof divideMemory>, number> = {
  lateFollowerBytesMax: 1,
  catchUpBytesMax: 0,
  logCompactionBytes: 0,
  unsyncedBytesMax: 0,
  uncommittedBytesMax: 1,
  proposedBytesMax: 0,
  inflightBytesMax: 2,
  pendingRevisionBytesMax: 1,
  storeBatchBytesMax: 0,
  storeWriteBufferBytes: 2,
  blockCacheBytesMax: 1 + limits.readAheadCachePart,
  fetchBytesMax: 0,
  reclaimReadBytesMax: 0,
  reclaimStepBytes: 0,
  // They stay in the heap, and count as data there.
  rebootGroupBytesMax: 0,
  // They count among the answers on their way.
  snapshotRecordBytesMax: 0,
  grantsCacheBytesMax: 1,
  reusedBytesMax: 1,
  logBacklogBytesMax: 1,
  extensionBacklogBytesMax: 1,
};

/** An empty member under load, with its young generation. */
const processBytes = 64 * mib;
/** Keys fill two thirds of a heap of 60 %. */
const keysPart = 0.4;

const sizesMib = [256, 384, 512, 1_024, 1_536, 2_048, 3_072, 4_096, 65_536];

test.each(sizesMib)("in %i MiB, all shares fit beside the process and a heap full of keys", (sizeMib) => {
  const shares = Object.entries(divideMemory(sizeMib * mib)) as [keyof typeof copies, number][];
  const sum = shares.reduce((bytes, [name, share]) => bytes + copies[name] * share, 0);
  expect(processBytes + keysPart * sizeMib * mib + sum).toBeLessThanOrEqual(sizeMib * mib);
});

test.each([16, 128, ...sizesMib])("in %i MiB, each share holds those that lie within it", (sizeMib) => {
  const shares = divideMemory(sizeMib * mib);
  expect(shares.logCompactionBytes + shares.unsyncedBytesMax).toBeLessThanOrEqual(
    shares.lateFollowerBytesMax,
  );
  expect(shares.catchUpBytesMax).toBeLessThanOrEqual(shares.lateFollowerBytesMax);
  expect(2 * shares.fetchBytesMax).toBeLessThanOrEqual(shares.blockCacheBytesMax * limits.readAheadCachePart);
  // A compaction and a flush take turns.
  expect(shares.reclaimReadBytesMax).toBeLessThanOrEqual(shares.storeBatchBytesMax);
  expect(shares.reclaimStepBytes).toBeLessThanOrEqual(shares.reclaimReadBytesMax);
  expect(4 * shares.proposedBytesMax).toBeLessThanOrEqual(shares.uncommittedBytesMax);
  expect(shares.storeBatchBytesMax).toBeLessThan(shares.pendingRevisionBytesMax);
  // Otherwise apply would wait for a flush that is not due, and Raft could send nothing.
  expect(shares.pendingRevisionBytesMax).toBeGreaterThan(limits.flushBytes);
  expect(shares.inflightBytesMax).toBeGreaterThanOrEqual(limits.appendMessageBytesMax);
});

test("from 4.7 GiB on, more memory changes no share", () => {
  expect(divideMemory(4_800 * mib)).toEqual(divideMemory(Number.POSITIVE_INFINITY));
});
