/** The headroom on a real disk (disk-headroom.ts): its free space, the file `<data-dir>/member/reserve`, and what may grow. */
import { randomFillSync } from "node:crypto";
import { appendFileSync, readdirSync, rmSync, statSync, truncateSync } from "node:fs";
import { dirname, join } from "node:path";
import { allocateBytes } from "../base/bytes.js";
import { limits } from "../base/limits.js";
import type { ReserveDisk } from "./disk-headroom.js";
import { type Space, spaceOfNow } from "./disk-space.js";
import { sortedSegments } from "./wal/segment-name.js";

export interface ReservePaths {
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
    this.sizeBytes = sizeOf(this.path);
  }

  get reservedBytes(): number {
    return this.sizeBytes;
  }

  /** The figures of the fuller disk, if the Raft log is on another one. */
  space(): Space {
    const { storeDir, walDir } = this.paths;
    const [store, log] = [spaceAt(storeDir), spaceAt(walDir)];
    return log.freeBytes < store.freeBytes ? log : store;
  }

  reserve(bytes: number): void {
    // A file system that compresses would store zeros without space.
    const noise = randomFillSync(allocateBytes(bytes));
    try {
      appendFileSync(this.path, noise, { mode: 0o600 });
    } finally {
      this.sizeBytes = sizeOf(this.path);
    }
  }

  /** A refusal leaves the file as it is, because the write that needs the space reports the reason. */
  release(bytes: number): void {
    try {
      if (bytes < this.sizeBytes) truncateSync(this.path, this.sizeBytes - bytes);
      else rmSync(this.path, { force: true });
    } catch {}
    this.sizeBytes = sizeOf(this.path);
  }

  mergeBytes(): number {
    const { storeDir } = this.paths;
    let bytes = 0;
    for (const database of namesIn(storeDir)) {
      const directory = join(storeDir, database);
      bytes += moveBytes(join(directory, "blocks"));
      for (const name of namesIn(directory)) {
        if (/\.(ldb|log)$/.test(name)) bytes += sizeOf(join(directory, name));
        if (bytes >= limits.diskMergeBytesMax) return limits.diskMergeBytesMax;
      }
    }
    return Math.min(bytes, limits.diskMergeBytesMax);
  }

  logBytes(): number {
    return sortedSegments(namesIn(this.paths.walDir)).length * limits.walSegmentBytes;
  }
}

/** The blocks of a file move before the file is removed, and one file is emptied after the other. */
function moveBytes(directory: string): number {
  return Math.max(0, ...namesIn(directory).map((name) => sizeOf(join(directory, name))));
}

const unknownSpace: Space = { freeBytes: Number.POSITIVE_INFINITY, totalBytes: Number.POSITIVE_INFINITY };

/** Of the nearest parent that exists, because a new member has no directories yet. */
function spaceAt(path: string): Space {
  try {
    const space = spaceOfNow(path);
    return space.totalBytes === 0 ? unknownSpace : space;
  } catch (error) {
    return (error as NodeJS.ErrnoException).code === "ENOENT" ? spaceAt(dirname(path)) : unknownSpace;
  }
}

/** Nothing for a file, or for a directory that is gone. */
function namesIn(path: string): string[] {
  try {
    return readdirSync(path);
  } catch {
    return [];
  }
}

function sizeOf(path: string): number {
  try {
    return statSync(path).size;
  } catch {
    return 0;
  }
}
