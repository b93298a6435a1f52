/** Decides from the marks in memory which blocks are worth a rewrite (reclaimer.ts). */
import type { Revision } from "../../../base/brand.js";
import { limits } from "../../../base/limits.js";
import type { BlockIndex } from "../blocks/block-index.js";
import type { DurableContent } from "../durable-content.js";
import { endOfKind, lowestBlockKey, recordKinds, startOfKind } from "../keys.js";
import type { KeyRange } from "../level/ordered-store.js";
import type { BlockChoice } from "./block-rewrite.js";
import { Pins } from "./dead-records.js";

/** A file, or a block in LevelDB, is rewritten if less than this part of it must stay. */
export const liveParts = {
  /** Files then take at most 1.67 times the live data, and a freed byte costs at most 1.5 copied ones. */
  usual: 0.6,
  /** Shortly before the disk is full: a freed byte costs at most 9 copied ones. */
  tight: 0.9,
  /** No dead byte stays: for a defragmentation, and when clients need all the space. */
  all: 1,
} as const;

export interface Rewrite {
  /** The file that it empties; undefined for blocks in LevelDB. */
  readonly file: number | undefined;
  readonly isChosen: BlockChoice;
  /** The most bytes that it copies. */
  readonly copyBytes: number;
}

interface FileRewrite extends Rewrite {
  readonly file: number;
}

/** The files of which less than `livePart` must stay, in the order of their first revisions. */
export function sparseFiles({ blocks, files }: DurableContent, livePart: number): FileRewrite[] {
  const { index } = blocks;
  const sparse: FileRewrite[] = [];
  for (const [file, copyBytes] of keptByFile(index)) {
    const sizeBytes = files.sizeOf(file);
    if (livePart < liveParts.all && files.isStillFilling(file, sizeBytes - copyBytes)) continue;
    if (copyBytes < sizeBytes * livePart) sparse.push({ file, isChosen: inFile(index, file), copyBytes });
  }
  return sparse;
}

function keptByFile(index: BlockIndex): Map<number, number> {
  const kept = new Map<number, number>();
  eachBlock(index, (position, keptBytes) => {
    const file = index.at(position).location?.file;
    if (file !== undefined) kept.set(file, (kept.get(file) ?? 0) + keptBytes);
  });
  return kept;
}

export function emptiestFirst(content: DurableContent, livePart: number): FileRewrite[] {
  const partOf = ({ file, copyBytes }: FileRewrite): number => copyBytes / content.files.sizeOf(file);
  return sparseFiles(content, livePart).sort((a, b) => partOf(a) - partOf(b));
}

/**
 * The blocks in LevelDB of which less than `livePart` must stay, and compacted neighbours, which are merged. Large ones, which the first
 * release left there, move to files.
 */
export function levelBlocks(index: BlockIndex, livePart: number): Rewrite {
  const isMerged = (position: number): boolean => {
    if (position < 0 || position === index.length) return false;
    const { location, main } = index.at(position);
    return location === undefined && main <= index.compactedRevision;
  };
  const isChosen: BlockChoice = (position, keptBytes) => {
    const { location, sizeBytes } = index.at(position);
    if (location !== undefined) return false;
    if (keptBytes < sizeBytes * livePart || sizeBytes >= limits.blockInFileBytesMin) return true;
    return isMerged(position) && (isMerged(position - 1) || isMerged(position + 1));
  };
  let copyBytes = 0;
  eachBlock(index, (position, keptBytes) => {
    if (isChosen(position, keptBytes)) copyBytes += keptBytes;
  });
  return { file: undefined, isChosen, copyBytes };
}

/**
 * A dead put in a dense file would pin all later tombstones for ever. So this chooses the oldest pin once the tombstones up to some
 * revision are worth the copy of all that pins them. Each start reads them, so their bytes are as dear as those of a tight disk.
 */
export function oldestPin(index: BlockIndex): Rewrite | undefined {
  const holders = pinHolders(index);
  const pins = new Pins();
  let [next, copyBytes, freedBytes] = [0, 0, 0];
  for (let position = 0; position < index.length; position++) {
    const block = index.at(position);
    if (block.dead !== undefined && pins.holds(block)) {
      while (next < holders.length && holders[next]!.pinsFrom <= block.dead.lastTombstone)
        copyBytes += holders[next++]!.copyBytes;
      freedBytes += block.dead.tombstoneBytes;
      if (copyBytes < (copyBytes + freedBytes) * liveParts.tight) return holders[0];
    }
    pins.pass(block);
  }
  return undefined;
}

/** The rewrites that remove all dead puts, the oldest pin first. */
function pinHolders(index: BlockIndex): (Rewrite & { readonly pinsFrom: Revision })[] {
  const oldest = new Map<number | undefined, Revision>();
  for (let position = 0; position < index.length; position++) {
    const { dead, location } = index.at(position);
    if (dead !== undefined && dead.pinsFrom < (oldest.get(location?.file) ?? Number.POSITIVE_INFINITY))
      oldest.set(location?.file, dead.pinsFrom);
  }
  const kept = keptByFile(index);
  return Array.from(oldest, ([file, pinsFrom]) =>
    file === undefined
      ? { ...levelBlocks(index, liveParts.all), pinsFrom }
      : { file, isChosen: inFile(index, file), copyBytes: kept.get(file)!, pinsFrom },
  ).sort((a, b) => a.pinsFrom - b.pinsFrom);
}

function inFile(index: BlockIndex, file: number): BlockChoice {
  return (position) => index.at(position).location?.file === file;
}

function eachBlock(index: BlockIndex, visit: (position: number, keptBytes: number) => void): void {
  const pins = new Pins();
  for (let position = 0; position < index.length; position++) {
    const block = index.at(position);
    visit(position, pins.keptBytes(block));
    pins.pass(block);
  }
}

/**
 * Splits the whole store into ranges of about limits.storeReclaimBytes of live blocks. The last range includes the
 * state records.
 */
export function reclaimRanges(index: BlockIndex): KeyRange[] {
  const bounds = [startOfKind(recordKinds.block)];
  let bytes = 0;
  for (let position = 0; position < index.length; position++) {
    const block = index.at(position);
    bytes += block.sizeBytes;
    if (bytes < limits.storeReclaimBytes) continue;
    bounds.push(lowestBlockKey(block));
    bytes = 0;
  }
  bounds.push(endOfKind(recordKinds.mark));
  return bounds.slice(1).map((to, at) => ({ from: bounds[at]!, to }));
}
