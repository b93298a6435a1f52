/**
 * The revision store alone. Cases that count bytes and CPU time, or that fill the store, write a fixed number of revisions:
 * LevelDB compacts more the more it holds.
 */

import { readFile } from "node:fs/promises";
import { join } from "node:path";
import { setImmediate as nextStep } from "node:timers/promises";
import { silentLogger } from "../../src/base/logger.js";
import { seededRandom } from "../../src/base/prng.js";
import { ampleRoom } from "../../src/core/ports/disk-headroom.js";
import { openRevisionStore } from "../../src/storage/leveldb/open-revision-store.js";
import type { LevelRevisionStore } from "../../src/storage/leveldb/revision-store.js";
import { silentStoreObserver } from "../../src/storage/leveldb/store-observer.js";
import { testMemory } from "../../test/support/fakes/test-memory.js";
import { makeTempDir } from "../../test/support/temp-dir.js";
import { type Figure, type Timing, time, timeAsync } from "../harness/timing.js";

const valueBytes = 300;
const deps = {
  logger: silentLogger,
  nextStep,
  restAfter: () => nextStep(),
  headroom: ampleRoom,
  clock: { monotonicMs: () => performance.now() },
  memory: testMemory,
  observer: silentStoreObserver,
};

/** Writes to the temporary directory of the system. */
export async function run(): Promise<(Figure | Timing)[]> {
  await using directory = await makeTempDir("bench-revision-store");
  const figures: (Figure | Timing)[] = [];
  for (const batch of [100, 1, 3_000])
    figures.push(...(await writes(join(directory.path, `write-${batch}`), batch)));
  figures.push(...(await reads(join(directory.path, "read"))));
  figures.push(...(await overwrites(join(directory.path, "overwrite"))));
  return figures;
}

function open(directory: string, blockCacheBytesMax: number = testMemory.shares.blockCacheBytesMax) {
  return openRevisionStore(directory, { blockCacheBytesMax }, deps);
}

/** Appends `count` revisions from `first`, `batch` a unit, and flushes after each unit. */
async function fill(store: LevelRevisionStore, first: number, count: number, batch: number): Promise<void> {
  const value = new Uint8Array(valueBytes).fill(0x61);
  for (let main = first; main < first + count; main++) {
    store.append(main, 0, false, value);
    if ((main - first + 1) % batch !== 0) continue;
    store.seal({ index: main, term: 1 });
    await store.flush();
  }
}

async function bytesWritten(): Promise<number> {
  const text = await readFile("/proc/self/io", "latin1").catch(() => "wchar: 0");
  return Number(/^wchar: (\d+)/m.exec(text)?.[1] ?? 0);
}

async function writes(directory: string, batch: number): Promise<(Figure | Timing)[]> {
  const count = batch === 1 ? 5_000 : 60_000;
  const store = await open(directory);
  await fill(store, 1, batch * 5, batch);
  const first = batch * 5 + 1;
  const written = await bytesWritten();
  const cpu = process.cpuUsage();
  await fill(store, first, count, batch);
  const used = process.cpuUsage(cpu);
  const name = `flush of ${batch} x ${valueBytes} B`;
  const amplification = ((await bytesWritten()) - written) / (count * valueBytes);
  let next = first + count;
  const flush = async (): Promise<void> => {
    await fill(store, next, batch, batch);
    next += batch;
  };
  const timing = await timeAsync(`${name}, by revision`, flush, batch);
  await store.close();
  return [
    timing,
    { name: `${name}: CPU of all threads`, value: (used.user + used.system) / count, unit: "µs/revision" },
    { name: `${name}: bytes written for each byte, with LevelDB's tables`, value: amplification, unit: "x" },
  ];
}

async function reads(directory: string): Promise<(Figure | Timing)[]> {
  const count = 200_000;
  const figures: (Figure | Timing)[] = [];
  let store = await open(directory);
  await fill(store, 1, count, 1_000);
  figures.push({
    name: "append, and seal for each 100",
    value: pendingCost(store, count),
    unit: "µs/revision",
  });
  await store.close();

  const start = performance.now();
  store = await open(directory);
  figures.push({ name: `open with ${count} revisions`, value: performance.now() - start, unit: "ms" });
  const scan = async (): Promise<void> => {
    let seen = 0;
    for await (const slice of store.heads()) seen += slice.count;
    if (seen !== count) throw new Error(`the scan gave ${seen} of ${count} revisions`);
  };
  figures.push(await timeAsync(`scan of ${count} x ${valueBytes} B, by revision`, scan, count));
  figures.push(timeRead("read, block in cache", store, count));
  await store.close();

  store = await open(directory, 0);
  figures.push(timeRead("read, block not in cache (64 KiB are read and verified)", store, count));
  await store.close();
  return figures;
}

function pendingCost(store: LevelRevisionStore, after: number): number {
  const value = new Uint8Array(valueBytes);
  const count = 50_000;
  const start = performance.now();
  for (let at = 1; at <= count; at++) {
    store.append(after + at, 0, false, value);
    if (at % 100 === 0) store.seal({ index: after + at, term: 1 });
  }
  return ((performance.now() - start) * 1_000) / count;
}

/** Reads of random revisions. */
function timeRead(name: string, store: LevelRevisionStore, count: number): Timing {
  const random = seededRandom(7);
  const mains = Array.from({ length: 400_000 }, () => 1 + random.below(count));
  let at = 0;
  return time(name, () => {
    const value = store.read(mains[at++ % mains.length]!, 0);
    if (value.length !== valueBytes) throw new Error("a read gave another value");
  });
}

/** Disk space of 10,000 keys that are overwritten, with a compaction after every 100,000 writes. */
async function overwrites(directory: string): Promise<Figure[]> {
  const keys = 10_000;
  const rounds = 8;
  const perRound = 100_000;
  const store = await open(directory);
  let diskMax = 0;
  let compacting = 0;
  for (let round = 0; round < rounds; round++) {
    const last = (round + 1) * perRound;
    await fill(store, round * perRound + 1, perRound, 500);
    diskMax = Math.max(diskMax, store.sizeBytes);
    const start = performance.now();
    await store.compact(last, (record) => record.main > last - keys);
    compacting += performance.now() - start;
    while (await store.reclaim());
  }
  const figures = [
    {
      name: "overwriting 3 MB ten times between compactions: largest on disk",
      value: diskMax / 2 ** 20,
      unit: "MiB",
    },
    { name: "the same at the end", value: store.sizeBytes / 2 ** 20, unit: "MiB" },
    { name: "the same in use", value: store.sizeInUseBytes / 2 ** 20, unit: "MiB" },
    { name: `compaction of ${perRound} revisions`, value: compacting / rounds, unit: "ms" },
  ];
  await store.close();
  return figures;
}
