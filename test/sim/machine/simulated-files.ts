/**
 * Files behind a page cache, in sectors of 512 bytes, and a directory, whose changes need their own sync. After a power
 * failure, any subset of the unsynced sectors and directory changes remains.
 */
import { usedEnd } from "../../../src/storage/wal/record.js";
import { sectorBytes } from "../../../src/storage/wal/tail.js";
import type { Dice } from "../../support/dice.js";

export class SimulatedFile {
  pages: Uint8Array;
  private stable: Uint8Array;
  private dirtyFrom = Number.POSITIVE_INFINITY;
  private dirtyTo = 0;

  constructor(sizeBytes: number) {
    this.pages = new Uint8Array(sizeBytes);
    this.stable = new Uint8Array(sizeBytes);
  }

  get sizeBytes(): number {
    return this.pages.length;
  }

  /** A write beyond the end makes the file longer. This happens if one write is larger than a segment. */
  write(bytes: Uint8Array, offsetBytes: number): void {
    if (offsetBytes + bytes.length > this.sizeBytes) this.grow(offsetBytes + bytes.length);
    this.pages.set(bytes, offsetBytes);
    this.dirtyFrom = Math.min(this.dirtyFrom, offsetBytes - (offsetBytes % sectorBytes));
    this.dirtyTo = Math.max(this.dirtyTo, offsetBytes + bytes.length);
  }

  /** The end of what was written since the last sync; 0 if that is nothing. */
  get unsyncedEnd(): number {
    return this.dirtyTo;
  }

  /** Makes everything durable, or what lies before `end`. */
  sync(end = this.dirtyTo): void {
    if (this.dirtyTo === 0) return;
    const from = Math.min(this.dirtyFrom, end);
    this.stable.set(this.pages.subarray(from, end), from);
    if (end >= this.dirtyTo) this.clean();
    else this.dirtyFrom = Math.max(this.dirtyFrom, end - (end % sectorBytes));
  }

  /** The kernel can write dirty sectors to disk at any time, without a sync. */
  writeBack(dice: Dice, probability: number): void {
    for (let at = this.dirtyFrom; at < this.dirtyTo; at += sectorBytes) {
      if (dice.chance(probability)) this.stable.set(this.pages.subarray(at, at + sectorBytes), at);
    }
  }

  /**
   * For a power failure that follows at once: all unsynced sectors reach the disk, except the last one or two with data. False if too few are
   * unsynced.
   */
  tear(dice: Dice): boolean {
    if (this.dirtyTo === 0) return false;
    const sectors = Math.ceil(usedEnd(this.pages, this.dirtyFrom) / sectorBytes);
    const end = (sectors - 1 - dice.below(2)) * sectorBytes;
    if (end <= this.dirtyFrom) return false;
    this.sync(end);
    this.pages.set(this.stable);
    this.clean();
    return true;
  }

  /** The file as the next process finds it. After a power failure the page cache is lost. */
  afterCrash(power: boolean, dice: Dice): SimulatedFile {
    // All dirty sectors were written, or none, or some of them.
    if (power) this.writeBack(dice, dice.pick([0, 0.5, 0.9, 1]));
    const found = new SimulatedFile(this.sizeBytes);
    found.stable.set(this.stable);
    found.pages.set(power ? this.stable : this.pages);
    if (power) return found;
    found.dirtyFrom = this.dirtyFrom;
    found.dirtyTo = this.dirtyTo;
    return found;
  }

  /** Damages the content on disk. */
  damage(edit: (bytes: Uint8Array) => void): void {
    this.sync();
    edit(this.stable);
    this.pages.set(this.stable);
  }

  private grow(needBytes: number): void {
    const sizeBytes = Math.ceil(needBytes / sectorBytes) * sectorBytes;
    const longer = (bytes: Uint8Array): Uint8Array => {
      if (sizeBytes <= bytes.buffer.byteLength) return new Uint8Array(bytes.buffer, 0, sizeBytes);
      // With room to spare, because a copy at each append would take quadratic time.
      const grown = new Uint8Array(new ArrayBuffer(2 * sizeBytes), 0, sizeBytes);
      grown.set(bytes);
      return grown;
    };
    this.pages = longer(this.pages);
    this.stable = longer(this.stable);
  }

  private clean(): void {
    this.dirtyFrom = Number.POSITIVE_INFINITY;
    this.dirtyTo = 0;
  }
}

/** File names. A change is durable after the next sync of the directory. Before that it may or may not survive. */
export class Directory {
  readonly names = new Map<string, SimulatedFile>();
  private stable = new Map<string, SimulatedFile>();
  /** The changes that the last power failure reverted: names that are lost, and deleted names that are back. */
  reverted: { readonly lost: readonly string[]; readonly back: readonly string[] } = { lost: [], back: [] };

  sync(): void {
    this.stable = new Map(this.names);
  }

  /** The directory as the next process finds it. Its files are copies, so a dead process cannot change them. */
  afterCrash(power: boolean, dice: Dice): Directory {
    const files = new Map<SimulatedFile, SimulatedFile>();
    const next = new Directory();
    const found = (file: SimulatedFile): SimulatedFile => {
      if (!files.has(file)) files.set(file, file.afterCrash(power, dice));
      return files.get(file)!;
    };
    for (const [name, file] of this.names) next.names.set(name, found(file));
    for (const [name, file] of this.stable) next.stable.set(name, found(file));
    if (power) next.lose(dice);
    return next;
  }

  /** Reverts some of the unsynced changes: new names disappear, deleted names are back. */
  private lose(dice: Dice): void {
    const lost: string[] = [];
    const back: string[] = [];
    for (const [name, file] of this.names) {
      if (this.stable.get(name) !== file && !dice.chance(0.5)) lost.push(name);
    }
    for (const name of this.stable.keys()) if (!this.names.has(name) && dice.chance(0.5)) back.push(name);
    for (const name of lost) this.names.delete(name);
    for (const name of back) this.names.set(name, this.stable.get(name)!);
    this.sync();
    this.reverted = { lost, back };
  }
}
