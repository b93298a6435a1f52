/** The headroom on a real disk (disk-headroom.ts): its free space, the file `<data-dir>/member/reserve`, and what may grow. */
import { randomFillSync } from "node:crypto";
import { statSync } from "node:fs";
import { appendFile, readdir, rm, stat, truncate } from "node:fs/promises";
import { dirname, join } from "node:path";
import { allocateBytes } from "../base/bytes.js";
import { limits } from "../base/limits.js";
import { type MemberSpace, type ReserveDisk, type Space, type StoreSizes, spaceOf } from "./disk-space.js";
import { sortedSegments } from "./wal/segment-name.js";

interface ReservePaths {
  /** `<data-dir>/member/store` */
  readonly storeDir: string;
  /** May be on another disk. */
  readonly walDir: string;
}

export class ReserveFile implements ReserveDisk {
  private readonly path: string;
  private sizeBytes: number;

  constructor(private readonly paths: ReservePaths) {
    this.path = join(dirname(paths.storeDir), "reserve");
    try {
      this.sizeBytes = statSync(this.path).size;
    } catch {
      this.sizeBytes = 0;
    }
  }

  get reservedBytes(): number {
    return this.sizeBytes;
  }

  async space(): Promise<MemberSpace> {
    const { storeDir, walDir } = this.paths;
    const [store, log] = [await spaceAt(storeDir), await spaceAt(walDir)];
    return { ...(log.freeBytes < store.freeBytes ? log : store), storeFreeBytes: store.freeBytes };
  }

  async reserve(bytes: number): Promise<void> {
    // A file system that compresses would store zeros without space.
    const noise = randomFillSync(allocateBytes(bytes));
    try {
      await appendFile(this.path, noise, { mode: 0o600 });
    } finally {
      this.sizeBytes = await sizeOf(this.path);
    }
  }

  /** A refusal leaves the file as it is, because the write that needs the space reports the reason. */
  async release(bytes: number): Promise<void> {
    try {
      if (bytes < this.sizeBytes) await truncate(this.path, this.sizeBytes - bytes);
      else await rm(this.path, { force: true });
    } catch {}
    this.sizeBytes = await sizeOf(this.path);
  }

  /** One file after the other, so that a disk that hangs keeps one thread. */
  async storeSizes(): Promise<StoreSizes> {
    const { storeDir } = this.paths;
    const sizes = { levelLogBytes: 0, tableBytes: 0, blockFileBytes: 0 };
    for (const database of await namesIn(storeDir)) {
      const directory = join(storeDir, database);
      sizes.blockFileBytes = Math.max(sizes.blockFileBytes, await largestIn(join(directory, "blocks")));
      for (const name of await namesIn(directory)) {
        if (name.endsWith(".log")) sizes.levelLogBytes += await sizeOf(join(directory, name));
        else if (name.endsWith(".ldb") && sizes.tableBytes < limits.diskMergeBytesMax)
          sizes.tableBytes += await sizeOf(join(directory, name));
      }
    }
    return sizes;
  }

  async logBytes(): Promise<number> {
    return sortedSegments(await namesIn(this.paths.walDir)).length * limits.walSegmentBytes;
  }
}

async function largestIn(directory: string): Promise<number> {
  let bytes = 0;
  for (const name of await namesIn(directory)) {
    bytes = Math.max(bytes, await sizeOf(join(directory, name)));
    if (bytes >= limits.diskMergeBytesMax) break;
  }
  return bytes;
}

const unknownSpace: Space = { freeBytes: Number.POSITIVE_INFINITY, totalBytes: Number.POSITIVE_INFINITY };

/** The space at `path`, or at its nearest parent that exists, because a new member has no directories yet. */
async function spaceAt(path: string): Promise<Space> {
  try {
    const space = await spaceOf(path);
    return space.totalBytes === 0 ? unknownSpace : space;
  } catch (error) {
    return (error as NodeJS.ErrnoException).code === "ENOENT" ? spaceAt(dirname(path)) : unknownSpace;
  }
}

/** Nothing for a file, or for a directory that is gone. */
function namesIn(path: string): Promise<string[]> {
  return readdir(path).catch(() => []);
}

async function sizeOf(path: string): Promise<number> {
  return (await stat(path).catch(() => undefined))?.size ?? 0;
}
