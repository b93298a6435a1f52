/** The files of the log: open, write and sync. Relative paths start at the working directory of the process. */
import * as fs from "node:fs";
import { promisify } from "node:util";
import { allocateBytes, equalBytes } from "../../base/bytes.js";
import { limits } from "../../base/limits.js";
import { writeParts, writePartsOnLoop } from "../write-parts.js";

const openFile = promisify(fs.open);
const closeFile = promisify(fs.close);
const readPart = promisify(fs.read) as unknown as (
  fd: number,
  into: Uint8Array,
  start: number,
  length: number,
  position: number,
) => Promise<{ bytesRead: number }>;
const syncFile = promisify(fs.fsync);
const syncData = promisify(fs.fdatasync);
const setSize = promisify(fs.ftruncate);
const fileStatus = promisify(fs.fstat);

/** Only the owner has access, because the log holds all data. */
const fileMode = 0o600;

/** Small enough for the CPU cache while it is compared and copied. */
const readBytes = 512 * 1024;
const zeros = new Uint8Array(Math.max(readBytes, limits.walFillBytes));

export class SegmentFile {
  private constructor(
    private readonly fd: number,
    /** Opened with O_DSYNC. Undefined where that is weaker than a sync: on macOS, it leaves the data in the drive's cache. */
    private readonly syncingFd: number | undefined,
  ) {}

  /** Creates or empties the file and sets its size. Space on disk is allocated later. */
  static async create(path: string, sizeBytes: number): Promise<SegmentFile> {
    const file = await SegmentFile.open(path, "w");
    try {
      await setSize(file.fd, sizeBytes);
      await syncFile(file.fd);
    } catch (error) {
      await file.close();
      throw error;
    }
    return file;
  }

  static async open(path: string, flags: "r+" | "w" = "r+"): Promise<SegmentFile> {
    const fd = await openFile(path, flags, fileMode);
    if (process.platform !== "linux") return new SegmentFile(fd, undefined);
    try {
      return new SegmentFile(fd, await openFile(path, fs.constants.O_RDWR | fs.constants.O_DSYNC));
    } catch (error) {
      await closeFile(fd);
      throw error;
    }
  }

  get canWriteDurably(): boolean {
    return this.syncingFd !== undefined;
  }

  /** Writes and syncs these bytes in one call. Earlier writes may stay unsynced. */
  writeDurably(parts: readonly Uint8Array[], offsetBytes: number): Promise<void> {
    return writeParts(this.syncingFd!, parts, offsetBytes);
  }

  write(parts: readonly Uint8Array[], offsetBytes: number): Promise<void> {
    return writeParts(this.fd, parts, offsetBytes);
  }

  writeOnLoop(parts: readonly Uint8Array[], offsetBytes: number): void {
    writePartsOnLoop(this.fd, parts, offsetBytes);
  }

  /**
   * fdatasync is enough for appends: the size was synced when the file was created. If a write extends the file,
   * fdatasync also syncs the new size, because the data could not be read without it.
   */
  sync(): Promise<void> {
    return syncData(this.fd);
  }

  syncOnLoop(): void {
    fs.fdatasyncSync(this.fd);
  }

  /** Replaces everything from `offsetBytes` on by zeros and sets the size to `sizeBytes`, durably. */
  async cutAt(offsetBytes: number, sizeBytes: number): Promise<void> {
    await setSize(this.fd, offsetBytes);
    await syncFile(this.fd);
    await setSize(this.fd, sizeBytes);
    await syncFile(this.fd);
  }

  /** Allocates disk space from `start` (included) to `end` (excluded), which was never written, by writing zeros. */
  async fill(start: number, end: number): Promise<void> {
    for (let at = start; at < end; at += limits.walFillBytes) {
      await this.write([zeros.subarray(0, Math.min(limits.walFillBytes, end - at))], at);
    }
    await syncData(this.fd);
  }

  /** The size, and whether disk space is allocated for all of it. */
  async space(): Promise<{ readonly sizeBytes: number; readonly placed: boolean }> {
    const { size, blocks } = await fileStatus(this.fd);
    return { sizeBytes: size, placed: blocks * 512 >= size };
  }

  async close(): Promise<void> {
    if (this.syncingFd !== undefined) await closeFile(this.syncingFd);
    await closeFile(this.fd);
  }
}

/**
 * Reads a file without most of the zeros at its end: they are kept only up to the next multiple of `readBytes`. A new
 * segment is mostly zeros. Allocating memory for them takes 0.3 s for 64 MiB (measured), skipping them 10 ms.
 */
export async function readSegment(path: string): Promise<Uint8Array> {
  const fd = await openFile(path, "r");
  try {
    const { size } = await fileStatus(fd);
    // The system provides new memory as zeros, and allocates it only when it is written.
    const image = new Uint8Array(size);
    const part = allocateBytes(readBytes);
    let used = Math.min(size, readBytes);
    for (let at = 0; at < size;) {
      const { bytesRead } = await readPart(fd, part, 0, Math.min(readBytes, size - at), at);
      if (bytesRead === 0) break;
      const read = part.subarray(0, bytesRead);
      if (!equalBytes(read, zeros.subarray(0, bytesRead))) {
        image.set(read, at);
        used = Math.max(used, at + bytesRead);
      }
      at += bytesRead;
    }
    return image.subarray(0, used);
  } finally {
    await closeFile(fd);
  }
}
