/** Etcd's database file as a file on disk, with the SHA-256 that a snapshot has after its last page. */
import { createHash } from "node:crypto";
import { closeSync, fstatSync, openSync, readSync } from "node:fs";
import { finish, type Steps } from "../../base/async/steps.js";
import { allocateBytes, emptyBytes, equalBytes } from "../../base/bytes.js";
import { limits } from "../../base/limits.js";
import type { FileBytes } from "./bbolt/reader.js";
import { SnapshotError } from "./snapshot-error.js";

export const sha256Bytes = 32;
const sectorBytes = 512;
/** A large value would keep the memory of all pages around it. */
const smallReadBytes = 16 * 1024;

/** Pages have whole sectors, so a size of n sectors and 32 bytes means that there is a hash. */
export function hasSha256(sizeBytes: number): boolean {
  return sizeBytes % sectorBytes === sha256Bytes;
}

/** Reads block the process, but only for a page or two. They are faster than those of the thread pool. */
export class EtcdFile implements FileBytes {
  readonly sizeBytes: number;
  private readonly descriptor: number;
  /**
   * In a file of ours, pages are read in their order, so a read from the disk takes more of the next ones each time. Etcd has them
   * anywhere.
   */
  private ahead = { offset: 0, bytes: emptyBytes };

  /** Errors: those of the system. */
  constructor(path: string) {
    this.descriptor = openSync(path, "r");
    try {
      // A directory fails here. Some file systems give it the size of a very short file.
      readSync(this.descriptor, allocateBytes(1), 0, 1, 0);
    } catch (error) {
      closeSync(this.descriptor);
      throw error;
    }
    this.sizeBytes = fstatSync(this.descriptor).size;
  }

  /** Changes when somebody writes to the file. Another file in its place has another one. */
  get stamp(): string {
    const { ino, size, mtimeMs } = fstatSync(this.descriptor);
    return `${ino} ${size} ${mtimeMs}`;
  }

  read(offset: number, length: number): Uint8Array {
    const end = offset + length;
    if (length > smallReadBytes || end > this.sizeBytes) return this.readNow(offset, length);
    const { ahead } = this;
    const aheadEnd = ahead.offset + ahead.bytes.length;
    if (offset < ahead.offset || end > aheadEnd) {
      const follows = offset >= ahead.offset && offset <= aheadEnd;
      const wanted = follows ? Math.min(2 * ahead.bytes.length, limits.snapshotChunkBytes) : smallReadBytes;
      const bytes = this.readNow(offset, Math.min(Math.max(wanted, length), this.sizeBytes - offset));
      this.ahead = { offset, bytes };
    }
    return this.ahead.bytes.subarray(offset - this.ahead.offset, end - this.ahead.offset);
  }

  private readNow(offset: number, length: number): Uint8Array {
    return this.readInto(allocateBytes(length), offset);
  }

  private readInto(bytes: Uint8Array, offset: number): Uint8Array {
    const { length } = bytes;
    for (let read = 0; read < length;) {
      const count = readSync(this.descriptor, bytes, read, length - read, offset + read);
      if (count === 0) throw new SnapshotError(`the file ends before byte ${offset + length}`);
      read += count;
    }
    return bytes;
  }

  /** Errors: SnapshotError with etcd's text if the file has no hash, or another one than its content. */
  checkSha256(): void {
    finish(this.sha256Check());
  }

  /** Checks like `checkSha256`, but accepts the copy of a database, which has no hash. */
  checkAnySha256(): void {
    if (hasSha256(this.sizeBytes)) this.checkSha256();
    else if (this.sizeBytes % sectorBytes !== 0)
      throw new SnapshotError(`the file is truncated: no database or snapshot has ${this.sizeBytes} bytes`);
  }

  /** `checkSha256` in steps, for a process that has other work. */
  *sha256Check(): Steps<void> {
    if (!hasSha256(this.sizeBytes)) {
      throw new SnapshotError("snapshot missing hash but --skip-hash-check=false");
    }
    const end = this.sizeBytes - sha256Bytes;
    const hash = createHash("sha256");
    const chunk = allocateBytes(Math.min(limits.snapshotChunkBytes, end));
    for (let at = 0; at < end; at += chunk.length) {
      hash.update(this.readInto(chunk.subarray(0, end - at), at));
      yield;
    }
    const expected = this.read(end, sha256Bytes);
    const found = hash.digest();
    if (equalBytes(expected, found)) return;
    throw new SnapshotError(`expected sha256 [${expected.join(" ")}], got [${found.join(" ")}]`);
  }

  close(): void {
    closeSync(this.descriptor);
  }
}
