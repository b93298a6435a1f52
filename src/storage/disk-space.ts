/**
 * The space of a file system. POSIX counts it in fragments (`frsize`), and `bsize` is only the size that suits a read or write. The
 * file systems of Linux have one size for both, except FUSE: a folder of the host in Docker Desktop has fragments of 4 KiB and says
 * that 1 MiB suits it.
 *
 * Node.js shows `frsize` since release 24.24. For older ones, the program `stat` is asked once for each directory, where the two
 * sizes can differ.
 */
import { execFile } from "node:child_process";
import type { StatsFs } from "node:fs";
import { statfs } from "node:fs/promises";
import { promisify } from "node:util";

export interface Space {
  readonly freeBytes: number;
  /** The size of the file system. 0 if it does not know its size. */
  readonly totalBytes: number;
}

type FileSystemStats = Pick<StatsFs, "type" | "bsize" | "blocks" | "bavail"> & { readonly frsize?: number };

/** FUSE_SUPER_MAGIC of Linux, also for virtiofs. */
const fuseType = 0x65735546;
const pageBytes = 4_096;
const answerMsMax = 2_000;

/** The fragment sizes, by directory and by the kind of its file system, because another one can be mounted there later. */
const known = new Map<string, number>();

/** Errors: those of the system. */
export async function spaceOf(directory: string): Promise<Space> {
  const figures = await statfs(directory);
  const key = `${figures.type} ${figures.bsize} ${directory}`;
  if (isFragmentSizeUnknown(figures) && !known.has(key)) {
    // BusyBox understands these arguments too.
    const answer = promisify(execFile)("stat", ["-f", "-c", "%S", "--", directory], { timeout: answerMsMax });
    // Without an answer, the file system counts as one with a single size.
    const { stdout } = await answer.catch(() => ({ stdout: "" }));
    known.set(key, Number.parseInt(stdout, 10) || 0);
  }
  return spaceIn(figures, known.get(key));
}

/** True if `bsize` may not be the size of a fragment, and Node.js does not show that. */
export function isFragmentSizeUnknown({ frsize, type, bsize }: FileSystemStats): boolean {
  return frsize === undefined && process.platform === "linux" && (type === fuseType || bsize !== pageBytes);
}

/** `fragmentBytes`: what `stat` says, if it was asked. */
export function spaceIn({ bsize, frsize, blocks, bavail }: FileSystemStats, fragmentBytes?: number): Space {
  const unitBytes = frsize || fragmentBytes || bsize;
  return { freeBytes: bavail * unitBytes, totalBytes: blocks * unitBytes };
}

/** The space of the fuller disk, if the Raft log is on another one than the store. */
export interface MemberSpace extends Space {
  /** The free space on the store's disk. */
  readonly storeFreeBytes: number;
}

/** Sizes above limits.diskMergeBytesMax need not be exact. */
export interface StoreSizes {
  readonly levelLogBytes: number;
  readonly tableBytes: number;
  /** The largest file of blocks. Its live blocks move before it is removed. */
  readonly blockFileBytes: number;
}

/** The files that matter for the headroom (reserve-file.ts). Tests use a simulated disk. */
export interface ReserveDisk {
  space(): Promise<MemberSpace>;
  readonly reservedBytes: number;
  /** Adds to the reserve. Rejects if the system refuses. */
  reserve(bytes: number): Promise<void>;
  /** Frees so much of the reserve, from its end. */
  release(bytes: number): Promise<void>;
  storeSizes(): Promise<StoreSizes>;
  logBytes(): Promise<number>;
}
