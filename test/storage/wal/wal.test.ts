/** The Raft log on a real file system. If these tests fail, a restarted member has lost or changed entries. */
import { existsSync } from "node:fs";
import { mkdir, mkdtemp, readdir, readFile, rm, stat, truncate, writeFile } from "node:fs/promises";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { afterEach, beforeEach, describe, expect, it, vi } from "vitest";
import { DamageError } from "../../../src/base/etcd/errors.js";
import { failpoints } from "../../../src/base/etcd/failpoint.js";
import { limits } from "../../../src/base/limits.js";
import { silentLogger } from "../../../src/base/logger.js";
import type { DurableLog, LogAppend } from "../../../src/core/ports/durable-log.js";
import { createWal, openWal, walExists } from "../../../src/storage/wal/open.js";
import { SegmentFile } from "../../../src/storage/wal/segment-file.js";
import { syncPolicyFigures } from "../../../src/storage/wal/sync-policy.js";
import { contents, entry, metadata } from "./memory-log.js";

const segmentBytes = 256 * 1024;
const voters = { voters: [1n], learners: [], votersOutgoing: [], learnersNext: [], autoLeave: false };
const observed = { writes: 0, bytes: 0, syncs: 0 };
const deps = {
  clock: { monotonicMs: () => performance.now() },
  logger: silentLogger,
  releaseReserve: () => false,
  observer: {
    wrote(bytes: number) {
      observed.writes++;
      observed.bytes += bytes;
    },
    syncing() {},
    synced() {
      observed.syncs++;
    },
  },
};

let parent = "";
let directory = "";
let opened: DurableLog | undefined;

beforeEach(async () => {
  parent = await mkdtemp(join(tmpdir(), "quorate-wal-"));
  directory = join(parent, "member", "wal");
});
afterEach(async () => {
  failpoints.walBeforeSync = undefined;
  failpoints.walAfterSync = undefined;
  await opened?.close();
  opened = undefined;
  await rm(parent, { recursive: true, force: true });
});

async function create(): Promise<DurableLog> {
  const { log } = await createWal(directory, { metadata, segmentBytes }, deps);
  opened = log;
  return log;
}

async function open(fromIndex = 0) {
  await opened?.close();
  const found = await openWal(directory, { fromIndex, segmentBytes }, deps);
  opened = found.log;
  return found;
}

function put(first: number, last = first, bytesEach = 100): LogAppend {
  const entries = [];
  for (let index = first; index <= last; index++)
    entries.push(entry(1, index, `${index} `.padEnd(bytesEach, "-")));
  return { entries, hardState: { term: 1, vote: 1n, commit: first - 1 } };
}

const synced = { mustSync: true, mayBlock: true };
const segments = async () => (await readdir(directory)).filter((name) => name.endsWith(".wal")).sort();

describe("a log on disk", () => {
  it("neither writes nor syncs on the event loop unless it may block, so that a stalled disk does not freeze the member", async () => {
    const log = await create();
    using write = vi.spyOn(SegmentFile.prototype, "writeOnLoop");
    using sync = vi.spyOn(SegmentFile.prototype, "syncOnLoop");
    await log.append([put(1)], { mustSync: true });
    expect([write.mock.calls, sync.mock.calls]).toEqual([[], []]);
    await log.append([put(2)], { mustSync: true, mayBlock: true });
    expect(write).toHaveBeenCalled();
  });

  describe.runIf(process.platform === "linux")("with O_DSYNC, which only Linux makes durable", () => {
    /** For each append, whether it took a single call. `callMs` is the time of each of its calls to the disk. */
    async function singleCalls(appends: readonly { mustSync?: false; bytes?: number; callMs?: number }[]) {
      let nowMs = 0;
      let stepMs = 0;
      using _clock = vi.spyOn(deps.clock, "monotonicMs").mockImplementation(() => (nowMs += stepMs));
      using durably = vi.spyOn(SegmentFile.prototype, "writeDurably");
      const log = await create();
      const seen: boolean[] = [];
      for (const [at, { mustSync = true, bytes, callMs = 0 }] of appends.entries()) {
        stepMs = callMs;
        durably.mockClear();
        await log.append([put(at + 1, at + 1, bytes)], { mustSync });
        seen.push(durably.mock.calls.length > 0);
        expect(log.wasSingleCall).toBe(seen.at(-1));
      }
      expect((await open()).recovered.entries).toHaveLength(appends.length);
      return seen;
    }

    it("writes and syncs in one call, but each sixteenth append in two, which tools can trace", async () => {
      const seen = await singleCalls(Array(33).fill({}));
      expect([...seen.keys()].filter((at) => !seen[at])).toEqual([0, 16, 32]);
    });

    it("syncs the whole file after a write without a sync, which the single call would leave out", async () => {
      const seen = await singleCalls([{}, {}, { mustSync: false }, {}, {}]);
      expect(seen).toEqual([false, true, false, false, true]);
    });

    it("takes two calls for a large append, so that the next one is written beside its sync", async () => {
      expect(await singleCalls([{}, { bytes: limits.logOverlapBytesMin }, {}])).toEqual([false, false, true]);
    });

    it("takes two calls while the disk is slow", async () => {
      const slow = { callMs: 20 };
      expect(await singleCalls([{}, slow, slow, {}, {}])).toEqual([false, true, false, false, true]);
    });
  });

  it("takes the next append while the disk syncs the last one, and keeps their order", async () => {
    const log = await create();
    const sizes = [100_000, 100, 40_000, 100_000, 100_000, 40_000, 100];
    const done: number[] = [];
    let running = 0;
    let besides = 0;
    const turn = (): Promise<void> => new Promise((resolve) => setImmediate(resolve));
    for (const [at, bytes] of sizes.entries()) {
      while (running > 0 && !log.isSyncing) await turn();
      if (running > 0) besides++;
      running++;
      const ended = (): void => {
        running--;
        done.push(at + 1);
      };
      const end = log.append([put(at + 1, at + 1, bytes)], synced);
      if (end === undefined) ended();
      else void end.then(ended);
    }
    while (running > 0) await turn();
    expect(done).toEqual(sizes.map((_, at) => at + 1));
    expect(besides).toBeGreaterThan(0);
    const { recovered } = await open();
    expect(recovered.entries.map(({ data }) => data.length)).toEqual(sizes);
  });

  it("fails the append beside one whose sync fails", async () => {
    const log = await create();
    failpoints.walAfterSync = () => {
      throw new Error("no disk");
    };
    const both = [1, 2].map((index) => log.append([put(index, index, 100_000)], synced));
    expect(await Promise.allSettled(both)).toMatchObject([
      { status: "rejected", reason: { message: "no disk" } },
      { status: "rejected", reason: { message: "no disk" } },
    ]);
  });

  it("returns the appended entries after a restart, and accepts more", async () => {
    const log = await create();
    await log.append([put(1, 3), put(4)], synced);
    await log.append([put(5)], synced);
    const first = await open();
    expect([...first.recovered.metadata]).toEqual([...metadata]);
    expect(first.recovered.entries.map((e) => e.index)).toEqual([1, 2, 3, 4, 5]);
    expect(first.recovered.hardState).toEqual({ term: 1, vote: 1n, commit: 4 });
    await first.log.append([put(6)], synced);
    expect((await open()).recovered.entries).toHaveLength(6);
  });

  it("uses one write and one sync for all appends of a call", async () => {
    const log = await create();
    const before = { ...observed };
    await log.append(
      [put(1, 50), put(51, 90), { entries: [], hardState: { term: 2, vote: 0n, commit: 90 } }],
      synced,
    );
    expect(observed.writes - before.writes).toBe(1);
    expect(observed.syncs - before.syncs).toBe(1);
    await log.append([], synced);
    expect(observed.writes - before.writes).toBe(1);
  });

  it("writes a commit index without a sync, and has it after a restart", async () => {
    const log = await create();
    await log.append([put(1)], synced);
    const before = observed.syncs;
    await log.append([{ entries: [], hardState: { term: 1, vote: 1n, commit: 1 } }], { mustSync: false });
    expect(observed.syncs).toBe(before);
    expect((await open()).recovered.hardState.commit).toBe(1);
  });

  it("is not created over an existing one", async () => {
    const log = await create();
    await log.append([put(1)], synced);
    await expect(createWal(directory, { metadata, segmentBytes }, deps)).rejects.toThrow(/not empty/);
    expect((await open()).recovered.entries).toHaveLength(1);
  });

  it("keeps the segments that a running append needs when old ones are released", async () => {
    const log = await create();
    for (let index = 1; index <= 60; index++) await log.append([put(index, index, 10_000)], synced);
    const snapshotRecord = { index: 60, term: 1, confState: voters };
    await Promise.all([log.append([{ entries: [], snapshotRecord }], synced), log.release()]);
    expect((await segments()).length).toBeLessThan(3);
    expect((await open(60)).recovered.snapshotRecord).toEqual(snapshotRecord);
  });

  it("is accessible only to its owner", async () => {
    await create();
    expect((await stat(directory)).mode & 0o777).toBe(0o700);
    expect((await stat(join(directory, (await segments())[0]!))).mode & 0o777).toBe(0o600);
  });

  it("keeps all entries when syncs move to the event loop on a fast disk", async () => {
    const log = await create();
    const count = 3 * syncPolicyFigures.windowSyncs;
    for (let index = 1; index <= count; index++) await log.append([put(index)], synced);
    const { recovered } = await open();
    expect(recovered.entries.map((e) => e.index)).toEqual(Array.from({ length: count }, (_, at) => at + 1));
  });
});

describe("segments", () => {
  async function fill(log: DurableLog, first: number, last: number): Promise<void> {
    for (let index = first; index <= last; index++) await log.append([put(index, index, 10_000)], synced);
  }

  it("are read as one continuous log", async () => {
    const log = await create();
    await fill(log, 1, 120);
    expect((await segments()).length).toBeGreaterThan(3);
    const { recovered, log: again } = await open();
    expect(recovered.entries).toHaveLength(120);
    await fill(again, 121, 160);
    const last = await open();
    expect(contents(last.recovered).map((e) => Number.parseInt(e.data, 10))).toEqual(
      Array.from({ length: 160 }, (_, at) => at + 1),
    );
    await last.log.close();
    expect((await readdir(directory)).filter((name) => name.endsWith(".tmp"))).toEqual([]);
  });

  it("accept a batch that is larger than a segment", async () => {
    const log = await create();
    await log.append([put(1, 3, segmentBytes)], synced);
    await log.append([put(4)], synced);
    expect((await open()).recovered.entries.map((e) => e.data.length)).toEqual([
      segmentBytes,
      segmentBytes,
      segmentBytes,
      100,
    ]);
  });

  it("are deleted only when a mark covers all of their entries", async () => {
    const log = await create();
    await fill(log, 1, 120);
    const all = await segments();
    await log.release();
    expect(await segments()).toEqual(all);
    await log.append([{ entries: [], snapshotRecord: { index: 60, term: 1, confState: voters } }], synced);
    await log.release();
    const kept = await segments();
    expect(kept.length).toBeLessThan(all.length);
    expect(Number.parseInt(kept[0]!.slice(17, 33), 16)).toBeLessThanOrEqual(61);
    expect(Number.parseInt(kept[1]!.slice(17, 33), 16)).toBeGreaterThan(61);
    const { recovered, log: again } = await open(75);
    expect(recovered.snapshotRecord.index).toBe(60);
    expect(recovered.entries.map((e) => e.index)).toEqual(Array.from({ length: 60 }, (_, at) => at + 61));
    await again.release();
    expect(await segments()).toEqual(kept);
    await expect(open(59)).rejects.toThrow(/the store ends at 59/);
  });

  it("are filled with zeros in steps, so that most writes contain only entries", async () => {
    const large = 1024 * 1024;
    const { log } = await createWal(directory, { metadata, segmentBytes: large }, deps);
    opened = log;
    let index = 0;
    let filling = 0;
    while ((await segments()).length < 4) {
      const before = observed.bytes;
      await log.append([put(++index, index, 8_000)], synced);
      if (observed.bytes - before > 8_100) filling++;
    }
    expect(filling).toBeGreaterThan(3);
    expect(filling).toBeLessThanOrEqual((4 * large) / limits.walFillBytes);
    await log.close();
    const { recovered, log: again } = await openWal(directory, { fromIndex: 0, segmentBytes: large }, deps);
    opened = again;
    expect(recovered.entries).toHaveLength(index);
  });

  it("are not filled in advance for large entries, which are written to the disk once", async () => {
    const large = 1024 * 1024;
    const { log } = await createWal(directory, { metadata, segmentBytes: large }, deps);
    opened = log;
    const before = observed.bytes;
    for (let index = 1; index <= 60; index++) await log.append([put(index, index, 50_000)], synced);
    expect(observed.bytes - before).toBeLessThan(60 * 50_200);
    const { recovered } = await open();
    expect(recovered.entries).toHaveLength(60);
  });

  it("are read although a crash during a release left an older one behind", async () => {
    const log = await create();
    await fill(log, 1, 120);
    await log.append([{ entries: [], snapshotRecord: { index: 110, term: 1, confState: voters } }], synced);
    await log.close();
    const names = await segments();
    await rm(join(directory, names[1]!));
    const { recovered, log: again } = await open(110);
    expect(recovered.entries).toHaveLength(10);
    await again.release();
    expect(await segments()).not.toContain(names[0]);
  });

  it("are refused if one is missing that the store needs", async () => {
    const log = await create();
    await fill(log, 1, 120);
    await log.close();
    await rm(join(directory, (await segments())[1]!));
    await expect(open(0)).rejects.toThrow(DamageError);
  });
});

describe("a crash", () => {
  it("during the creation of a log leaves no log, and the next creation succeeds", async () => {
    expect(await walExists(directory)).toBe(false);
    await mkdir(`${directory}.tmp`, { recursive: true });
    await writeFile(join(`${directory}.tmp`, "0000000000000000-0000000000000000.wal"), "half");
    expect(await walExists(directory)).toBe(false);
    await create();
    expect(await walExists(directory)).toBe(true);
    expect(existsSync(`${directory}.tmp`)).toBe(false);
    expect((await open()).recovered.entries).toEqual([]);
  });

  it("during the beginning of a segment leaves the log unchanged", async () => {
    const log = await create();
    await log.append([put(1)], synced);
    await log.close();
    await writeFile(join(directory, "0.tmp"), "half a segment");
    const { recovered } = await open();
    expect(recovered.entries).toHaveLength(1);
    expect(await readdir(directory)).toEqual(["0000000000000000-0000000000000000.wal"]);
  });

  it("during a write leaves an incomplete write, which is truncated and replaced by later entries", async () => {
    const log = await create();
    await log.append([put(1)], synced);
    await log.append([put(2, 40, 2000)], synced);
    await log.close();
    const path = join(directory, (await segments())[0]!);
    const bytes = await readFile(path);
    bytes.fill(0, 2048, 2560);
    await writeFile(path, bytes);
    const torn = await open();
    expect(torn.recovered.entries.map((e) => e.index)).toEqual([1]);
    expect((await stat(path)).size).toBe(segmentBytes);
    await torn.log.append([put(2, 2, 5000)], synced);
    const { recovered } = await open();
    expect(recovered.entries.map((e) => [e.index, e.data.length])).toEqual([
      [1, 100],
      [2, 5000],
    ]);
  });

  it("is not repaired before the store is open, because another process may still use the log", async () => {
    const log = await create();
    await log.append([put(1), put(2)], synced);
    await log.close();
    const path = join(directory, (await segments())[0]!);
    await truncate(path, 300);
    await writeFile(join(directory, "0.tmp"), "the next segment of the other process");
    const refused = Promise.reject<number>(new Error("in use by another process"));
    refused.catch(() => {});
    await expect(openWal(directory, { fromIndex: refused, segmentBytes }, deps)).rejects.toThrow("in use");
    expect((await stat(path)).size).toBe(300);
    expect(await readdir(directory)).toContain("0.tmp");
    const { recovered } = await open();
    expect(recovered.entries.map((e) => e.index)).toEqual([1]);
  });

  it("that left a segment too short is repaired by restoring its full size", async () => {
    const log = await create();
    await log.append([put(1), put(2)], synced);
    await log.close();
    const path = join(directory, (await segments())[0]!);
    await truncate(path, 300);
    const { recovered } = await open();
    expect(recovered.entries.map((e) => e.index)).toEqual([1]);
    expect((await stat(path)).size).toBe(segmentBytes);
  });
});

describe("damage and failures", () => {
  it("damage is reported with the path of the file, and no file is changed", async () => {
    const log = await create();
    await log.append([put(1)], synced);
    await log.append([put(2)], synced);
    await log.close();
    const path = join(directory, (await segments())[0]!);
    const bytes = await readFile(path);
    bytes[150]! ^= 4;
    await writeFile(path, bytes);
    await expect(open()).rejects.toThrow(/wal: 0{16}-0{16}\.wal is damaged at byte \d+: the checksum/);
    expect((await readFile(path)).equals(bytes)).toBe(true);
  });

  it.each(["walBeforeSync", "walAfterSync"] as const)(
    "a failure at %s makes the log refuse all further calls",
    async (name) => {
      const log = await create();
      await log.append([put(1)], synced);
      failpoints[name] = () => {
        throw new Error("no disk");
      };
      await expect(async () => log.append([put(2)], synced)).rejects.toThrow("no disk");
      failpoints[name] = undefined;
      await expect(async () => log.append([put(2)], synced)).rejects.toThrow(
        /failed earlier and accepts no more writes: no disk/,
      );
      await expect(log.release()).rejects.toThrow(/failed earlier/);
    },
  );

  it("raftBeforeWALSaveSnaphot is reached before the mark of a snapshot is written, and not for entries", async () => {
    const log = await create();
    failpoints.raftBeforeWALSaveSnaphot = () => {
      throw new Error("crash");
    };
    await log.append([put(1)], synced);
    const snapshotRecord = { index: 1, term: 1, confState: voters };
    await expect(async () => log.append([{ entries: [], snapshotRecord }], synced)).rejects.toThrow("crash");
    failpoints.raftBeforeWALSaveSnaphot = undefined;
    expect((await open()).recovered.snapshotRecord.index).toBe(0);
  });

  it("a gap in the entries is an assertion", async () => {
    const log = await create();
    await expect(async () => log.append([put(2)], synced)).rejects.toThrow("without a gap");
  });
});
