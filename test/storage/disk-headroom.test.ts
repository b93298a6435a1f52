/** A disk that gets full, simulated. If these fail, a member writes until the disk is full, and cannot start again. */
import { beforeEach, describe, expect, test, vi } from "vitest";
import { nextTurn } from "../../src/base/async/next-turn.js";
import { limits } from "../../src/base/limits.js";
import { type Logger, silentLogger } from "../../src/base/logger.js";
import { ReservedHeadroom } from "../../src/storage/disk-headroom.js";
import type { ReserveDisk } from "../../src/storage/disk-space.js";
import { writeWithReserve } from "../../src/storage/write-with-reserve.js";

const mib = 1024 * 1024;

class SimulatedDisk implements ReserveDisk {
  readonly totalBytes = 64 * mib;
  usedBytes = 0;
  reservedBytes = 0;
  merge = 0;
  log = 0;
  levelLog = 0;
  refuses = false;

  get freeBytes(): number {
    return this.totalBytes - this.usedBytes - this.reservedBytes;
  }
  async space() {
    return { freeBytes: this.freeBytes, totalBytes: this.totalBytes, storeFreeBytes: this.freeBytes };
  }
  async reserve(bytes: number): Promise<void> {
    if (this.refuses) throw new Error("Permission denied");
    const { freeBytes } = this;
    this.reservedBytes += Math.min(bytes, freeBytes);
    if (bytes > freeBytes) throw new Error("No space left on device");
  }
  async release(bytes: number): Promise<void> {
    this.reservedBytes -= Math.min(bytes, this.reservedBytes);
  }
  async storeSizes() {
    return { levelLogBytes: this.levelLog, tableBytes: this.merge, blockFileBytes: 0 };
  }
  /** Another program takes all that is left. */
  fill(): void {
    this.usedBytes += this.freeBytes;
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
    while (headroom.admit(requestBytes, 0)) {
      accepted++;
      // The Raft log, LevelDB's log, and a table.
      disk.usedBytes += 3 * requestBytes;
    }
    await nextTurn();
    expect(headroom.shortage(1)).toContain("nearly full");
    expect(accepted).toBeGreaterThan(10);
    expect(disk.freeBytes).toBeGreaterThan(limits.diskMarginBytesMin - 3 * requestBytes);
    expect(disk.reservedBytes).toBe(limits.diskReserveBytesMin);
  });

  test("leave room for the flush of a store that lags behind the log", async () => {
    // Only the log is written. A flush would write all of it twice.
    const flushBytes = (): number => 2 * disk.usedBytes;
    headroom.keepRoomFor(() => ({ flushBytes: flushBytes(), leaseBytes: 0 }));
    await headroom.prepare();
    while (disk.freeBytes > 0 && headroom.admit(mib, 0)) {
      disk.usedBytes += mib;
      await headroom.check();
    }
    expect(disk.usedBytes).toBeGreaterThan(15 * mib);
    expect(headroom.fits(flushBytes(), "used")).toBe(true);
  });

  test("cause a look at the files only with their flush, or when much space has gone", async () => {
    await checks(3);
    const merge = vi.spyOn(disk, "storeSizes");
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
    expect(merge).not.toHaveBeenCalled();
    // A check during the write sees too little.
    await headroom.lend(100, () => checks(1));
    merge.mockClear();
    await checks(1);
    expect(merge).toHaveBeenCalled();
  });

  test("are judged at once while the disk hangs, and one call waits for it", async () => {
    await headroom.prepare();
    const space = vi.spyOn(disk, "space").mockReturnValue(new Promise(() => {}));
    for (let at = 0; at < 15; at++) {
      void headroom.check();
      expect(headroom.admit(mib, 0)).toBe(true);
      await nextTurn();
    }
    expect(headroom.admit(10 * mib, 0)).toBe(false);
    expect(space).toHaveBeenCalledOnce();
  });

  test("are accepted beyond the last measurement if they have used no space", async () => {
    await headroom.prepare();
    for (let at = 0; at < 100; at++) {
      expect(headroom.admit(mib, 0)).toBe(true);
      await nextTurn();
    }
  });

  test("wait in a burst, until the earlier ones are applied and measured", async () => {
    await headroom.prepare();
    let bytes = 0;
    while (headroom.admit(mib, 0)) bytes += mib;
    expect(headroom.shortage(mib)).toBeUndefined();
    await nextTurn();
    expect([headroom.admit(mib, bytes), headroom.admit(mib, 0), messages]).toEqual([false, true, []]);
  });

  test("wait for a flush that will free the margin, but not for ever", async () => {
    headroom.keepRoomFor(() => ({ flushBytes: 38 * mib, leaseBytes: 0 }));
    disk.usedBytes = 19 * mib;
    await headroom.prepare();
    expect([headroom.admit(mib, 0), headroom.shortage(mib)]).toEqual([false, undefined]);
    expect(headroom.clientRoomBytes).toBeLessThan(0);
    await checks(6);
    expect(headroom.shortage(mib)).toContain("nearly full");
  });

  test.each(["ENOSPC", "EDQUOT"])(
    "are refused while a write waits after %s with free bytes",
    async (code) => {
      await headroom.prepare();
      let isRefused = true;
      const written = writeWithReserve(headroom.giveUp.bind(headroom), 1, async () => {
        if (isRefused) throw Object.assign(new Error(code), { code });
      });
      for (let count = 0; count < 3; count++) {
        await nextTurn();
        await checks(2);
        expect([headroom.shortage(0), headroom.clientRoomBytes]).toEqual([
          expect.stringContaining("writes wait"),
          0,
        ]);
      }
      isRefused = false;
      await checks(3);
      await written;
      expect(headroom.shortage(0)).toBeUndefined();
      expect(messages).toEqual([
        "the disk is full; writes wait for free space",
        "the disk accepts writes again",
      ]);
    },
  );

  test("take no room from deletes if they are refused", async () => {
    await headroom.prepare();
    const { deleteRoomBytes } = headroom;
    expect(headroom.shortage(30 * mib)).toContain("nearly full");
    expect(headroom.deleteRoomBytes).toBe(deleteRoomBytes);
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

  test("lends a write only what the disk lacks, and takes back the rest at once", async () => {
    disk.merge = 20 * mib;
    await checks(30);
    disk.fill();
    await headroom.lend(2 * mib, async () => {
      await checks(3);
      expect(disk.freeBytes).toBe(2.5 * mib);
      disk.usedBytes += mib;
    });
    expect([disk.freeBytes, disk.reservedBytes]).toEqual([0, 23 * mib]);
    expect(await headroom.lend("merge", async () => disk.freeBytes)).toBe(20.5 * mib);
  });

  test("stays when a write has enough room without it", async () => {
    await checks(10);
    expect(await headroom.lend(mib, async () => disk.reservedBytes)).toBe(limits.diskReserveBytesMin);
  });

  test("keeps the share of the next start from a program that takes each loan", async () => {
    disk.levelLog = 2 * mib;
    await headroom.prepare();
    disk.fill();
    for (let count = 0; count < 20; count++) await headroom.lend(0, async () => disk.fill());
    expect(disk.reservedBytes).toBe(3 * mib);
    const next = new ReservedHeadroom(disk, silentLogger);
    await next.measure();
    expect(await next.giveUp(0)).toBe(true);
    expect(disk.freeBytes).toBeGreaterThan(disk.levelLog);
  });

  test("gives a write that found the disk full only what it needs, and never the share of the next start", async () => {
    await headroom.prepare();
    disk.fill();
    await headroom.giveUp(1);
    expect(disk.freeBytes).toBe(1 + 2 * limits.walFillBytes);
    disk.fill();
    await headroom.giveUp(disk.reservedBytes - mib);
    expect(disk.reservedBytes).toBe(mib);
  });

  test("that is too small for a write makes it wait for free space", async () => {
    await headroom.prepare();
    disk.fill();
    const written = headroom.lend(5 * mib, async () => disk.freeBytes);
    await nextTurn();
    await checks(3);
    expect(messages.filter((message) => message.includes("writes wait"))).toHaveLength(1);
    expect(disk.reservedBytes).toBe(limits.diskReserveBytesMin);
    disk.usedBytes -= 10 * mib;
    await checks(1);
    expect(await written).toBe(10 * mib);
  });

  test("that can not be freed makes a write wait until the member stops", async () => {
    await headroom.prepare();
    disk.release = async () => {};
    const mayRepeat = headroom.giveUp(1);
    expect(await Promise.race([mayRepeat, nextTurn().then(() => "waits")])).toBe("waits");
    headroom.stop();
    expect([await mayRepeat, await headroom.giveUp(1)]).toEqual([true, false]);
  });

  test("shrinks with the store if clients need its space", async () => {
    disk.merge = 20 * mib;
    await checks(30);
    disk.merge = 0;
    disk.fill();
    await checks(1);
    expect(disk.freeBytes).toBe(20 * mib);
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
