/** Files of blocks in memory. All that was appended counts as durable, as the real disk promises it. */
import { concatBytes, copyBytes, emptyBytes } from "../../../src/base/bytes.js";
import type {
  BlockAppend,
  BlockDisk,
  BlockFileSize,
} from "../../../src/storage/leveldb/blocks/block-disk.js";

export class MemoryBlockDisk implements BlockDisk {
  readonly files = new Map<number, Uint8Array>();
  /** Runs before blocks are written. An error that it throws simulates a disk failure. */
  beforeAppend: () => void | Promise<void> = () => {};

  async list(): Promise<readonly BlockFileSize[]> {
    return [...this.files]
      .map(([file, { length }]) => ({ file, sizeBytes: length }))
      .sort((a, b) => a.file - b.file);
  }

  async append(writes: readonly BlockAppend[]): Promise<void> {
    await this.beforeAppend();
    for (const { file, offset, parts } of writes) {
      const before = this.files.get(file) ?? emptyBytes;
      if (before.length !== offset)
        throw new Error(`file ${file} ends at ${before.length}, not at ${offset}`);
      this.files.set(file, concatBytes([before, ...parts]));
    }
  }

  readSync(file: number, offset: number, length: number): Uint8Array {
    return copyBytes((this.files.get(file) ?? emptyBytes).subarray(offset, offset + length));
  }

  async read(file: number, offset: number, target: Uint8Array): Promise<Uint8Array> {
    const bytes = (this.files.get(file) ?? emptyBytes).subarray(offset, offset + target.length);
    target.set(bytes);
    return target.subarray(0, bytes.length);
  }

  async remove(file: number): Promise<void> {
    this.files.delete(file);
  }

  /** Damages the disk. */
  overwrite(file: number, offset: number, bytes: Uint8Array): void {
    this.files.get(file)?.set(bytes.subarray(0, this.files.get(file)!.length - offset), offset);
  }

  async close(): Promise<void> {}
}
