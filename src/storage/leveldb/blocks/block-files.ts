/**
 * Large blocks lie in append-only files, and LevelDB holds only their keys, which say where they lie (keys.ts). LevelDB
 * would write each block into its log, then into a table, and again when it merges tables; this way a block is written
 * once. WiscKey (Lu and others, FAST 2016) separates values from keys in the same way.
 *
 * - A block is on stable storage before the batch that names its location. After a crash between the two, the file ends with
 *   bytes that no key names; they count as garbage.
 * - A file is removed after the batch that deletes the key of its last block, and not while a view is open that may still
 *   read it. After a crash between the two, the next start removes the file.
 * - A block of limits.loneBlockBytesMin has a file to itself, so its space comes back with it.
 * - A file of smaller blocks that is mostly garbage gives its space back when its blocks are moved (reclaimer.ts).
 */
import { assert } from "../../../base/assert.js";
import { emptyBytes } from "../../../base/bytes.js";
import { limits } from "../../../base/limits.js";
import type { BlockLocation, StoredBlockKey } from "../keys.js";
import { type FilePart, fileRuns, partIn, targetOf } from "../reads/file-runs.js";
import { ReadQueue } from "../reads/read-queue.js";
import type { BlockAppend, BlockDisk } from "./block-disk.js";

/** The newest file is emptied early only if its garbage is more than this part of a whole file: 1 MiB. */
const newestGarbagePart = 64;
/** A file takes at most this part of the store, except in a very small one. */
const filePart = 1 / 16;

interface FileUse {
  sizeBytes: number;
  liveBytes: number;
}

export class BlockFiles {
  readonly reads = new ReadQueue();
  private readonly uses = new Map<number, FileUse>();
  sizeBytes = 0;
  /** Bytes of the blocks that keys in LevelDB name. */
  liveBytes = 0;
  /** The highest number of a file so far. */
  private last = 0;
  /** The file that takes new blocks. 0 before the first block. */
  private newest = 0;
  private newestIsFull = false;
  private views = 0;
  private readonly unused = new Set<number>();
  /** False until the store changes, because the member may still find out that LevelDB has lost its newest batches. */
  private mayRemove = false;

  private constructor(private readonly disk: BlockDisk) {}

  /** Until `settle`, the blocks in the files are not known and must be added with `found`. */
  static async open(disk: BlockDisk): Promise<BlockFiles> {
    const files = new BlockFiles(disk);
    for (const { file, sizeBytes } of await disk.list()) {
      files.uses.set(file, { sizeBytes, liveBytes: 0 });
      files.sizeBytes += sizeBytes;
      files.last = file;
      files.newest = file;
    }
    return files;
  }

  /** The size from which on a file takes no more blocks. */
  get wholeBytes(): number {
    return Math.min(limits.blockFileBytes, Math.max(limits.blockFileBytesMin, this.sizeBytes * filePart));
  }

  /** Counts a block that a key names. False if its file is missing or too short. */
  found({ file, offset }: BlockLocation, sizeBytes: number): boolean {
    const use = this.uses.get(file);
    if (use === undefined || use.sizeBytes < offset + sizeBytes) return false;
    use.liveBytes += sizeBytes;
    this.liveBytes += sizeBytes;
    if (file === this.newest && sizeBytes >= limits.loneBlockBytesMin) this.newestIsFull = true;
    return true;
  }

  /**
   * Call it after all blocks were found. The files that a crash left without a block are removed with the next batch.
   */
  settle(): void {
    for (const [file, { liveBytes }] of this.uses) {
      if (liveBytes > 0) continue;
      if (file === this.newest) this.newestIsFull = true;
      this.unused.add(file);
    }
  }

  /** Writes blocks and returns their locations, in order. They are on stable storage when it resolves. */
  async write(blocks: readonly Uint8Array[]): Promise<readonly BlockLocation[]> {
    const writes = new Map<number, BlockAppend & { readonly parts: Uint8Array[] }>();
    const locations = blocks.map((block): BlockLocation => {
      const { length } = block;
      const file = length >= limits.loneBlockBytesMin ? this.addFile() : this.openFile();
      const use = this.uses.get(file)!;
      const offset = use.sizeBytes;
      assert(offset < 2 ** 32, "an offset in a file of blocks has 32 bits");
      const write = writes.get(file) ?? { file, offset, parts: [] };
      write.parts.push(block);
      writes.set(file, write);
      use.sizeBytes += length;
      use.liveBytes += length;
      this.sizeBytes += length;
      this.liveBytes += length;
      return { file, offset };
    });
    if (writes.size > 0) await this.disk.append([...writes.values()]);
    return locations;
  }

  private addFile(): number {
    this.uses.set(++this.last, { sizeBytes: 0, liveBytes: 0 });
    return this.last;
  }

  /** The file that takes the next block. */
  private openFile(): number {
    const current = this.uses.get(this.newest);
    if (current === undefined || current.sizeBytes >= this.wholeBytes || this.newestIsFull) {
      this.newest = this.addFile();
      this.newestIsFull = false;
    }
    return this.newest;
  }

  readSync({ file, offset }: BlockLocation, sizeBytes: number): Uint8Array {
    return this.disk.readSync(file, offset, sizeBytes);
  }

  read({ file, offset }: BlockLocation, target: Uint8Array): Promise<Uint8Array> {
    return this.disk.read(file, offset, target);
  }

  /** Reads parts in disk order into one buffer from `allocate`. A part that its file lacks is too short. */
  async readParts<Part extends FilePart>(
    parts: readonly Part[],
    allocate: (sizeBytes: number) => Uint8Array,
  ): Promise<{ readonly buffer: Uint8Array; readonly values: ReadonlyMap<Part, Uint8Array> }> {
    const { runs, bytes } = fileRuns(parts);
    const buffer = bytes === 0 ? emptyBytes : allocate(bytes);
    const values = new Map<Part, Uint8Array>();
    const failures: unknown[] = [];
    await this.reads.run(runs, { isUrgent: false }, (run) =>
      this.read(run.location, targetOf(run, buffer)).then(
        (read) => {
          for (const part of run.parts) values.set(part, partIn(read, run, part));
        },
        (error: unknown) => void failures.push(error),
      ),
    );
    if (failures.length > 0) throw failures[0];
    return { buffer, values };
  }

  /** Call after the batch that deleted the keys of these blocks. Those in LevelDB have no effect here. */
  async release(blocks: readonly StoredBlockKey[]): Promise<void> {
    this.mayRemove = true;
    for (const { location, sizeBytes } of blocks) {
      if (location === undefined) continue;
      const { file } = location;
      const use = this.uses.get(file)!;
      use.liveBytes -= sizeBytes;
      this.liveBytes -= sizeBytes;
      assert(use.liveBytes >= 0, "a block is released once");
      if (use.liveBytes === 0 && (file !== this.newest || this.newestIsFull)) this.unused.add(file);
    }
    await this.removeUnused();
  }

  /** Keeps all present files until the result is called. It may be called twice. */
  hold(): () => Promise<void> {
    this.views++;
    let held = true;
    return async () => {
      if (!held) return;
      held = false;
      this.views--;
      await this.removeUnused();
    };
  }

  sizeOf(file: number): number {
    return this.uses.get(file)!.sizeBytes;
  }

  /** True if the file takes the new blocks, and has too little garbage to be emptied early. */
  isStillFilling(file: number, garbageBytes: number): boolean {
    return (
      file === this.newest && !this.newestIsFull && garbageBytes <= limits.blockFileBytes / newestGarbagePart
    );
  }

  /** The file takes no new blocks from now on. No batch may be running. */
  seal(file: number): void {
    if (file !== this.newest) return;
    this.newestIsFull = true;
    if (this.uses.get(file)?.liveBytes === 0) this.unused.add(file);
  }

  /** Removes all files without blocks, also the newest. No batch may be running. */
  removeEmpty(): Promise<void> {
    this.mayRemove = true;
    if (this.uses.get(this.newest)?.liveBytes === 0) this.seal(this.newest);
    return this.removeUnused();
  }

  /** Removes the files without blocks. Call only when the batch that deleted the key of their last block is durable. */
  private async removeUnused(): Promise<void> {
    if (this.views > 0 || !this.mayRemove) return;
    for (const file of this.unused) {
      const use = this.uses.get(file);
      assert(use?.liveBytes === 0, "only files without blocks are removed");
      this.sizeBytes -= use.sizeBytes;
      this.unused.delete(file);
      this.uses.delete(file);
      await this.disk.remove(file);
    }
  }
}
