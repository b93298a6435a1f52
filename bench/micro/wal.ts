/**
 * The Raft log alone: appends of 1, 100 and 1,000 entries with an fdatasync each, and reading the log back. The log is
 * in the temporary directory of the system, which must be on a disk: a sync in a memory file system costs nothing.
 */
import { join } from "node:path";
import { limits } from "../../src/base/limits.js";
import { silentLogger } from "../../src/base/logger.js";
import { type Entry, EntryType } from "../../src/core/raft/types.js";
import { createWal, openWal } from "../../src/storage/wal/open.js";
import { percentileOf } from "../../test/support/statistics.js";
import { makeTempDir } from "../../test/support/temp-dir.js";
import { type Figure, type Timing, timeAsync } from "../harness/timing.js";

const segmentBytes = limits.walSegmentBytes;
const data = new Uint8Array(300).fill(120);

export async function run(): Promise<(Figure | Timing)[]> {
  await using parent = await makeTempDir("bench-wal");
  const results: (Figure | Timing)[] = [];
  for (const batch of [1, 100, 1_000])
    results.push(...(await measure(join(parent.path, `by-${batch}`), batch)));
  return results;
}

async function measure(directory: string, batch: number): Promise<(Figure | Timing)[]> {
  const syncsMs: number[] = [];
  const deps = {
    clock: { monotonicMs: () => performance.now() },
    logger: silentLogger,
    observer: { wrote: () => {}, syncing: () => {}, synced: (ms: number) => void syncsMs.push(ms) },
    releaseReserve: () => false,
  };
  const { log } = await createWal(directory, { metadata: Uint8Array.of(8, 1), segmentBytes }, deps);
  let index = 0;
  const append = async (): Promise<void> => {
    const hardState = { term: 1, vote: 1n, commit: index };
    const entries: Entry[] = [];
    for (let at = 0; at < batch; at++)
      entries.push({ term: 1, index: ++index, type: EntryType.Normal, data });
    await log.append([{ entries, hardState }], { mustSync: true });
  };
  const cpu = process.cpuUsage();
  const name = batch === 1 ? "append of 1 entry" : `append of ${batch} entries`;
  const timing = await timeAsync(name, append);
  const used = process.cpuUsage(cpu);
  await log.close();
  const openedAt = performance.now();
  const opened = await openWal(directory, { fromIndex: 0, segmentBytes }, deps);
  const openMs = performance.now() - openedAt;
  await opened.log.close();
  return [
    timing,
    { name: `${name}: sync alone, p50`, value: percentileOf(syncsMs, 0.5) * 1_000, unit: "µs" },
    { name: `${name}: sync alone, p99`, value: percentileOf(syncsMs, 0.99) * 1_000, unit: "µs" },
    { name: `${name}: CPU, kernel included`, value: (used.user + used.system) / index, unit: "µs/entry" },
    { name: `reading ${index} entries back`, value: (openMs * 1_000) / index, unit: "µs/entry" },
  ];
}
