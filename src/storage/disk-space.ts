/**
 * The space of a file system. POSIX counts it in fragments (`frsize`), and `bsize` is only the size that suits a read or write. The
 * file systems of Linux have one size for both, except FUSE: a folder of the host in Docker Desktop has fragments of 4 KiB and says
 * that 1 MiB suits it.
 */
import { statfs } from "node:fs/promises";

export interface Space {
  readonly freeBytes: number;
  /** The size of the file system. 0 if it does not know its size. */
  readonly totalBytes: number;
}

/** Errors: those of the system. */
export async function spaceOf(directory: string): Promise<Space> {
  const { bsize, frsize, blocks, bavail } = await statfs(directory);
  const unitBytes = frsize || bsize;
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
