/** The real headroom, over a disk that another program fills (full-quorum.ts). */
import { silentLogger } from "../../../src/base/logger.js";
import type { Clock } from "../../../src/core/ports/clock.js";
import { ReservedHeadroom } from "../../../src/storage/disk-headroom.js";
import type { ReserveDisk } from "../../../src/storage/disk-space.js";
import type { Machine } from "./process.js";

const totalBytes = 4 * 1024 ** 3;
const checkMs = 500;

/** The disk is empty, or has nothing but the reserve. */
export function measuredHeadroom(machine: Machine, clock: Clock): ReservedHeadroom {
  const disk: ReserveDisk = {
    reservedBytes: 4 * 1024 ** 2,
    space: async () => {
      const freeBytes = machine.isFull ? 0 : totalBytes;
      return { freeBytes, totalBytes, storeFreeBytes: freeBytes };
    },
    reserve: async () => {},
    release: async () => {},
    storeSizes: async () => ({ levelLogBytes: 0, tableBytes: 0, blockFileBytes: 0 }),
    logBytes: async () => 0,
  };
  const headroom = new ReservedHeadroom(disk, silentLogger);
  clock.every(checkMs, () => void headroom.check());
  return headroom;
}
