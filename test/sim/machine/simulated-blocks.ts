/** The files of large blocks on the simulated disk, for one process. */

import { emptyBytes } from "../../../src/base/bytes.js";
import type {
  BlockAppend,
  BlockDisk,
  BlockFileSize,
} from "../../../src/storage/leveldb/blocks/block-disk.js";
import { DiskFailure } from "../checks/violation.js";
import { type Directory, SimulatedFile } from "./simulated-files.js";

export class SimulatedBlocks implements BlockDisk {
  constructor(
    private readonly directory: Directory,
    private readonly conditions: DiskConditions,
    private readonly sleep: Sleep,
  ) {}

  async list(): Promise<readonly BlockFileSize[]> {
    return [...this.directory.names]
      .map(([name, { sizeBytes }]) => ({ file: Number(name), sizeBytes }))
      .sort((a, b) => a.file - b.file);
  }

  async append(writes: readonly BlockAppend[]): Promise<void> {
    this.write(writes);
    for (const { file } of writes) await this.sync(file);
  }

  readSync(file: number, offset: number, length: number): Uint8Array {
    const found = this.directory.names.get(String(file));
    return found === undefined ? emptyBytes : found.pages.slice(offset, offset + length);
  }

  async read(file: number, offset: number, target: Uint8Array): Promise<Uint8Array> {
    await this.sleep(50);
    const bytes = this.readSync(file, offset, target.length);
    target.set(bytes);
    return target.subarray(0, bytes.length);
  }

  async remove(file: number): Promise<void> {
    this.directory.names.delete(String(file));
  }

  async close(): Promise<void> {}

  private write(writes: readonly BlockAppend[]): void {
    if (this.conditions.full) throw new DiskFailure("ENOSPC: no space left on device");
    const { names } = this.directory;
    for (const { file, offset, parts } of writes) {
      const target = names.getOrInsertComputed(String(file), () => new SimulatedFile(0));
      let position = offset;
      for (const part of parts) {
        target.write(part, position);
        position += part.length;
      }
    }
  }

  private async sync(file: number): Promise<void> {
    const { conditions } = this;
    await this.sleep(conditions.syncUs + conditions.delayUs("store"));
    if (conditions.failSync) {
      conditions.failSync = false;
      throw new DiskFailure("EIO: sync of a file of blocks failed");
    }
    this.directory.names.get(String(file))?.sync();
    this.directory.sync();
  }
}

/** The current faults of the disk. The nemesis changes them. */
export interface DiskConditions {
  /** Typical time of a sync, in virtual time. */
  syncUs: number;
  /** What a degraded disk adds to a sync that begins now. */
  delayUs: (part: "log" | "store") => number;
  full: boolean;
  /** The next sync fails. */
  failSync: boolean;
}

/** Waits in virtual time. Never resolves if the process dies while it waits. */
export type Sleep = (delayUs: number) => Promise<void>;
