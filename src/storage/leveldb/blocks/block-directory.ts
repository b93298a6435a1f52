/** The files of large blocks in a directory: `<database>/blocks/<number>.blocks`. They are created with the first block. */

import { close, constants, fdatasync, ftruncate, open, openSync, readSync, statSync } from "node:fs";
import { readdir, rm, stat } from "node:fs/promises";
import { join } from "node:path";
import { promisify } from "node:util";
import { allocateBytes, emptyBytes } from "../../../base/bytes.js";
import { storeError } from "../../../base/etcd/errors.js";
import { processLoop } from "../../../loop/process-loop.js";
import { ignoreMissing, makeSubdirectory, syncDirectory } from "../../directory.js";
import { writeParts } from "../../write-parts.js";
import { type ReleaseReserve, writeWithReserve } from "../../write-with-reserve.js";
import { FileReads } from "../reads/file-reads.js";
import type { BlockAppend, BlockDisk, BlockFileSize } from "./block-disk.js";

const namePattern = /^([1-9][0-9]{0,9})\.blocks$/;
const openFile = promisify(open);
const closeFile = promisify(close);
const syncData = promisify(fdatasync);
const setSize = promisify(ftruncate);

interface OpenFile {
  readonly descriptor: number;
  /** Reads and writes that are under way. A descriptor that is closed meanwhile could be that of another file. */
  uses: number;
  /** Called when the last of them has ended. */
  unused?: () => void;
}

/** A system allows a process at least 1,024. A store of 32 GB without lone blocks has as many files as this. */
const openFilesMax = 512;
/** One after the other, the syncs of many small files take three times as long. */
const syncsAtOnce = 4;

export class BlockDirectory implements BlockDisk {
  /** Files that were written or read, the oldest first. */
  private readonly open = new Map<number, OpenFile>();
  /** Opens that are under way. */
  private readonly opening = new Map<number, Promise<OpenFile>>();
  /** Files to be synced in `close`. */
  private readonly unsynced = new Set<number>();
  private readonly reads = new FileReads();
  private closed = false;

  constructor(
    private readonly directory: string,
    private readonly releaseReserve: ReleaseReserve,
    /** False: what is written need not be durable before `close`, which then syncs all files at once. */
    private readonly syncsEach = true,
    /** True: `list` runs on the event loop. */
    private readonly listMayBlock = false,
  ) {}

  async list(): Promise<readonly BlockFileSize[]> {
    const names = (await readdir(this.directory).catch(ignoreMissing)) ?? [];
    const numbers = names.flatMap((name) => namePattern.exec(name)?.[1] ?? []).map(Number);
    const files: BlockFileSize[] = [];
    for (const file of numbers.sort((a, b) => a - b)) {
      // 100,000 files take a second. With a promise for each, they take nine.
      const { size } = this.listMayBlock ? statSync(this.path(file)) : await stat(this.path(file));
      files.push({ file, sizeBytes: size });
      await processLoop.nextStep();
    }
    return files;
  }

  async append(writes: readonly BlockAppend[]): Promise<void> {
    const bytes = writes.flatMap(({ parts }) => parts).reduce((sum, { length }) => sum + length, 0);
    await writeWithReserve(this.releaseReserve, bytes, () => this.writeAll(writes));
    if (!this.syncsEach) for (const { file } of writes) this.unsynced.add(file);
    else if (writes.some(({ offset }) => offset === 0)) await syncDirectory(this.directory);
  }

  /** StoreError Stopped after `close`. */
  readSync(file: number, offset: number, length: number): Uint8Array {
    this.checkOpen();
    const found = this.findNow(file);
    if (found === undefined) return emptyBytes;
    const bytes = allocateBytes(length);
    let done = 0;
    for (let count = -1; done < length && count !== 0; done += count) {
      count = readSync(found.descriptor, bytes, done, length - done, offset + done);
    }
    return bytes.subarray(0, done);
  }

  /** StoreError Stopped after `close`. */
  async read(file: number, offset: number, target: Uint8Array): Promise<Uint8Array> {
    this.checkOpen();
    const found = this.useOpen(file) ?? (await this.use(file).catch(ignoreMissing));
    if (found === undefined) return emptyBytes;
    let done = 0;
    try {
      for (let count = -1; done < target.length && count !== 0; done += count)
        count = await this.reads.read(
          found.descriptor,
          offset + done,
          done === 0 ? target : target.subarray(done),
        );
    } finally {
      endUse(found);
    }
    return done === target.length ? target : target.subarray(0, done);
  }

  /** After `close`, the next start removes the file, and this process may have opened the store again. */
  async remove(file: number): Promise<void> {
    if (this.closed) return;
    this.unsynced.delete(file);
    await rm(this.path(file), { force: true });
    // Afterwards, because a read may open it until then.
    await Promise.allSettled([this.opening.get(file)]);
    await this.closeFile(file);
  }

  async close(): Promise<void> {
    this.closed = true;
    await Promise.allSettled(this.opening.values());
    try {
      const files = this.unsynced.values();
      await Promise.all(Array.from({ length: syncsAtOnce }, () => this.syncFiles(files)));
      if (this.unsynced.size > 0) await syncDirectory(this.directory);
    } finally {
      for (const file of this.open.keys()) await this.closeFile(file);
      await this.reads.close();
    }
  }

  private async syncFiles(files: Iterable<number>): Promise<void> {
    for (const file of files) {
      const found = await this.use(file);
      await syncData(found.descriptor).finally(() => endUse(found));
    }
  }

  /** A file of a replaced store is gone, which would look like damage. */
  private checkOpen(): void {
    if (this.closed) throw storeError("Stopped");
  }

  private async writeAll(writes: readonly BlockAppend[]): Promise<void> {
    if (writes.some(({ offset }) => offset === 0)) await makeSubdirectory(this.directory);
    const opened: (BlockAppend & { readonly found: OpenFile })[] = [];
    try {
      for (const write of writes) {
        const found = await this.use(write.file, write.offset === 0 ? constants.O_CREAT : 0);
        opened.push({ ...write, found });
      }
      for (const { found, offset, parts } of opened) await writeParts(found.descriptor, parts, offset);
      // Together, because the file system can sync all of them at once.
      if (this.syncsEach) await Promise.all(opened.map(({ found }) => syncData(found.descriptor)));
    } catch (error) {
      // On a full disk, every attempt would otherwise take more of it. The reason of the failure matters more than this.
      for (const { found, offset } of opened) await setSize(found.descriptor, offset).catch(() => {});
      throw error;
    } finally {
      for (const { found } of opened) endUse(found);
    }
  }

  private path(file: number): string {
    return join(this.directory, `${file}.blocks`);
  }

  /** Opens the file unless it is open, and counts a use, which the caller ends. */
  private async use(file: number, flags = 0): Promise<OpenFile> {
    // With several reads of a file, one opens it. The others may find it closed again.
    while (!this.open.has(file) && this.opening.has(file)) {
      await Promise.allSettled([this.opening.get(file)]);
      this.checkOpen();
    }
    const found = this.useOpen(file);
    if (found !== undefined) return found;
    const opening = openFile(this.path(file), constants.O_RDWR | flags, 0o600)
      .then((descriptor) => {
        const opened = this.keep(file, descriptor);
        opened.uses++;
        return opened;
      })
      .finally(() => this.opening.delete(file));
    this.opening.set(file, opening);
    return opening;
  }

  private useOpen(file: number): OpenFile | undefined {
    const found = this.open.get(file);
    if (found !== undefined) found.uses++;
    return found;
  }

  /** Undefined if the file is missing. */
  private findNow(file: number): OpenFile | undefined {
    try {
      return this.open.get(file) ?? this.keep(file, openSync(this.path(file), constants.O_RDWR));
    } catch (error) {
      return ignoreMissing(error as NodeJS.ErrnoException);
    }
  }

  private keep(file: number, descriptor: number): OpenFile {
    const known = this.open.get(file);
    // Another call has opened it meanwhile.
    if (known !== undefined) {
      close(descriptor, () => {});
      return known;
    }
    if (this.open.size >= openFilesMax) {
      for (const [oldest, { uses }] of this.open) {
        if (uses > 0) continue;
        this.closeFile(oldest).catch(() => {});
        break;
      }
    }
    const opened: OpenFile = { descriptor, uses: 0 };
    this.open.set(file, opened);
    return opened;
  }

  private async closeFile(file: number): Promise<void> {
    const opened = this.open.get(file);
    this.open.delete(file);
    if (opened === undefined) return;
    if (opened.uses > 0)
      await new Promise<void>((resolve) => {
        opened.unused = resolve;
      });
    await closeFile(opened.descriptor);
  }
}

function endUse(file: OpenFile): void {
  if (--file.uses === 0) file.unused?.();
}
