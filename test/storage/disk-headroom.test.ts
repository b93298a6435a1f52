/** A disk that gets full, simulated. If these fail, a member writes until the disk is full, and cannot start again. */
import { beforeEach, describe, expect, test, vi } from "vitest";
import { limits } from "../../src/base/limits.js";
import { type Logger, silentLogger } from "../../src/base/logger.js";
import { nextTurn } from "../../src/base/next-turn.js";
import { type ReserveDisk, ReservedHeadroom } from "../../src/storage/disk-headroom.js";

const mib = 1024 * 1024;

class SimulatedDisk implements ReserveDisk {
  readonly totalBytes = 64 * mib;
  usedBytes = 0;
  reservedBytes = 0;
  merge = 0;
  log = 0;
  refuses = false;

  get freeBytes(): number {
    return this.totalBytes - this.usedBytes - this.reservedBytes;
  }
  async space() {
    return { freeBytes: this.freeBytes, totalBytes: this.totalBytes, storeFreeBytes: this.freeBytes };
  }
  async reserve(bytes: number): Promise<void> {
    if (this.refuses || bytes > this.freeBytes) throw new Error("No space left on device");
    this.reservedBytes += bytes;
  }
  async release(bytes: number): Promise<void> {
    this.reservedBytes -= Math.min(bytes, this.reservedBytes);
  }
  async mergeBytes(): Promise<number> {
    return this.merge;
  }
  async logBytes(): Promise<number> {
    return this.log;
  }
}

let disk: SimulatedDisk;
let headroom: ReservedHeadroom;
let messages: string[];

beforeEach(() => {
  disk = new SimulatedDisk();
  messages = [];
  const note: Logger["info"] = (_caller, message) => void messages.push(message);
  headroom = new ReservedHeadroom(disk, { ...silentLogger, info: note, warn: note });
});

async function checks(count: number): Promise<void> {
  for (let at = 0; at < count; at++) await headroom.check();
}

describe("requests that add data", () => {
  test("are refused with the reason before the disk is full, and accepted when there is room again", async () => {
    expect(headroom.shortage(100)).toBeUndefined();
    disk.usedBytes = 58 * mib;
    await headroom.check();
    expect(headroom.shortage(100)).toContain("nearly full: 6 MiB are left, and 8 MiB are kept");
    disk.usedBytes = 40 * mib;
    await headroom.check();
    expect(headroom.shortage(100)).toBeUndefined();
    expect(messages).toEqual([
      "the disk is nearly full; refusing requests that add data",
      "the disk has free space again; accepting requests that add data",
    ]);
  });

  test("are refused in time although many came since the last look at the disk", async () => {
    await headroom.check();
    const requestBytes = mib;
    let accepted = 0;
    while (headroom.shortage(requestBytes) === undefined) {
      accepted++;
      // The Raft log, LevelDB's log, and a table.
      disk.usedBytes += 3 * requestBytes;
    }
    expect(accepted).toBeGreaterThan(10);
    expect(disk.freeBytes).toBeGreaterThan(limits.diskMarginBytesMin - 3 * requestBytes);
    expect(disk.reservedBytes).toBe(limits.diskReserveBytesMin);
  });

  test("leave room for the flush of a store that lags behind the log", async () => {
    // Only the log is written. A flush would write all of it twice.
    const flushBytes = (): number => 2 * disk.usedBytes;
    headroom.keepRoomFor(() => ({ flushBytes: flushBytes(), secondCopyBytes: 0, leaseBytes: 0 }));
    await headroom.prepare();
    while (disk.freeBytes > 0 && headroom.shortage(mib) === undefined) {
      disk.usedBytes += mib;
      await headroom.check();
    }
    expect(disk.usedBytes).toBeGreaterThan(15 * mib);
    expect(headroom.fits(flushBytes(), "used")).toBe(true);
  });

  test("cause a look at the files again after an idle member had left them alone", async () => {
    await checks(3);
    const merge = vi.spyOn(disk, "mergeBytes");
    await checks(10);
    expect(merge).not.toHaveBeenCalled();
    // Another program fills the disk.
    disk.usedBytes = 58 * mib;
    await checks(1);
    expect(merge).toHaveBeenCalled();
    expect(headroom.shortage(100)).toContain("nearly full");
    disk.usedBytes = 0;
    await checks(2);
    merge.mockClear();
    expect(headroom.shortage(100)).toBeUndefined();
    await checks(1);
    expect(merge).toHaveBeenCalled();
  });

  test("are judged at once while the disk hangs, and one call waits for it", async () => {
    await headroom.prepare();
    const space = vi.spyOn(disk, "space").mockReturnValue(new Promise(() => {}));
    for (let at = 0; at < 15; at++) {
      void headroom.check();
      expect(headroom.shortage(mib)).toBeUndefined();
      await nextTurn();
    }
    expect(headroom.shortage(10 * mib)).toContain("nearly full");
    expect(space).toHaveBeenCalledOnce();
  });

  test("are accepted beyond the last measurement if they have used no space", async () => {
    await headroom.prepare();
    for (let at = 0; at < 100; at++) {
      expect(headroom.shortage(mib)).toBeUndefined();
      await nextTurn();
    }
  });

  test("are not accepted and refused in turns at the limit", async () => {
    for (let at = 0; at < 20; at++) {
      disk.usedBytes = (at % 2 === 0 ? 57 : 55) * mib;
      await headroom.check();
    }
    expect(messages).toHaveLength(1);
  });
});

describe("the reserve", () => {
  test("is there at once, and grows to what LevelDB needs to merge its tables", async () => {
    disk.merge = 10 * mib;
    await headroom.check();
    expect(disk.reservedBytes).toBe(limits.diskReserveBytesMin);
    await headroom.check();
    expect(disk.reservedBytes).toBe(limits.diskReserveBytesMin + limits.diskReserveStepBytes);
    await checks(30);
    expect(disk.reservedBytes).toBe(limits.diskReserveBytesMin + 10 * mib);
    expect(headroom.shortage(1)).toBeUndefined();
  });

  test("takes what is left if that is less, so that a full disk can not take it", async () => {
    disk.usedBytes = disk.totalBytes - 3 * mib;
    await headroom.prepare();
    expect(disk.reservedBytes).toBe(3 * mib);
  });

  test("is there again when the member serves, although its start needed it", async () => {
    await headroom.prepare();
    disk.usedBytes = disk.totalBytes - disk.reservedBytes;
    await headroom.lend(async () => {});
    expect(disk.reservedBytes).toBe(0);
    await headroom.prepare();
    expect(disk.reservedBytes).toBe(limits.diskReserveBytesMin);
  });

  test("is freed for a flush that needs its space, and made again later", async () => {
    await checks(10);
    const reservedBytes = disk.reservedBytes;
    // Another program takes all that is left.
    disk.usedBytes = disk.totalBytes - reservedBytes;
    const freeBytes = await headroom.lend(async () => disk.freeBytes);
    expect(freeBytes).toBe(reservedBytes);
    disk.usedBytes = 0;
    await checks(30);
    expect(disk.reservedBytes).toBe(reservedBytes);
  });

  test("stays when a flush has enough room without it", async () => {
    await checks(10);
    const during = await headroom.lend(async () => disk.reservedBytes);
    expect(during).toBe(limits.diskReserveBytesMin);
  });

  test("does not grow during a compaction that has it", async () => {
    await checks(10);
    disk.usedBytes = 59 * mib;
    await headroom.lend(async () => {
      disk.usedBytes = 30 * mib;
      await checks(30);
      expect(disk.reservedBytes).toBe(0);
    });
  });

  test("goes in parts to writes that found the disk full, because another program may take the first ones", async () => {
    await checks(10);
    let parts = 0;
    for (let isFree = true; isFree; parts++) {
      disk.usedBytes = disk.totalBytes - disk.reservedBytes;
      isFree = await headroom.giveUp();
      expect(disk.freeBytes > 0).toBe(isFree);
      expect(headroom.shortage(1)).toContain("nearly full");
    }
    expect(parts).toBeGreaterThan(3);
    expect(disk.reservedBytes).toBe(0);
  });

  test("that can not be freed is no room for a write", async () => {
    await checks(10);
    disk.release = async () => {};
    expect(await headroom.giveUp()).toBe(false);
  });

  test("that can not be made does not stop the member", async () => {
    disk.refuses = true;
    await checks(3);
    expect(headroom.shortage(1)).toBeUndefined();
    expect(messages).toContain("failed to reserve disk space");
  });
});

test("a large log is compacted on a disk that it fills, and not on a disk with free space", async () => {
  disk.log = 3 * limits.walSegmentBytes;
  disk.usedBytes = disk.log;
  await headroom.check();
  expect(headroom.logIsLarge).toBe(false);
  disk.usedBytes += 20 * mib;
  await headroom.check();
  expect(headroom.logIsLarge).toBe(true);
});
