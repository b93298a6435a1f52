/** Decides from the marks in memory which blocks are worth a rewrite (reclaimer.ts). */
import { limits } from "../../base/limits.js";
import type { BlockIndex } from "./block-index.js";
import type { BlockChoice } from "./block-rewrite.js";
import { Pins } from "./dead-records.js";
import type { DurableContent } from "./durable-content.js";
import { endOfKind, lowestBlockKey, recordKinds, startOfKind } from "./keys.js";
import type { KeyRange } from "./ordered-store.js";

/** A file, or a block in LevelDB, is rewritten if less than this part of it must stay. */
export const liveParts = {
  /** Files then take at most 1.67 times the live data, and a freed byte costs at most 1.5 copied ones. */
  usual: 0.6,
  /** On a nearly full disk. */
  tight: 0.9,
  /** No dead byte stays. */
  all: 1,
} as const;

export interface Rewrite {
  /** The file that it empties; undefined for blocks in LevelDB. */
  readonly file: number | undefined;
  readonly isChosen: BlockChoice;
  /** At most. */
  readonly copyBytes: number;
}

interface FileRewrite extends Rewrite {
  readonly file: number;
}

/** The files of which less than `livePart` must stay, in the order of their first revisions. */
export function sparseFiles({ blocks, files }: DurableContent, livePart: number): FileRewrite[] {
  const { index } = blocks;
  const kept = new Map<number, number>();
  eachBlock(index, (position, keptBytes) => {
    const file = index.at(position).location?.file;
    if (file !== undefined) kept.set(file, (kept.get(file) ?? 0) + keptBytes);
  });
  const sparse: FileRewrite[] = [];
  for (const [file, copyBytes] of kept) {
    const sizeBytes = files.sizeOf(file);
    if (livePart < liveParts.all && files.isStillFilling(file, sizeBytes - copyBytes)) continue;
    if (copyBytes < sizeBytes * livePart) sparse.push({ file, isChosen: inFile(index, file), copyBytes });
  }
  return sparse;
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
  return rewriteOf(index, undefined, (position, keptBytes) => {
    const { location, sizeBytes } = index.at(position);
    if (location !== undefined) return false;
    if (keptBytes < sizeBytes * livePart || sizeBytes >= limits.blockInFileBytesMin) return true;
    return isMerged(position) && (isMerged(position - 1) || isMerged(position + 1));
  });
}

/**
 * A dead put in a dense file would pin all later tombstones for ever. So this chooses the oldest pin once the pinned tombstones outnumber
 * `liveRevisions`, because each start reads them, or once less than `livePart` of the whole store is alive.
 */
export function oldestPin(
  { blocks: { index }, files }: DurableContent,
  { livePart, liveRevisions }: { readonly livePart: number; readonly liveRevisions: number },
): Rewrite | undefined {
  const pins = new Pins();
  let pinned = 0;
  let file: number | undefined;
  for (let position = 0; position < index.length; position++) {
    const block = index.at(position);
    if (block.dead === undefined) continue;
    if (pins.holds(block)) pinned += block.dead.tombstones;
    if (block.dead.pinsFrom < pins.from) file = block.location?.file;
    pins.pass(block);
  }
  const storedBytes = index.sizeBytes + files.garbageBytes;
  if (pinned === 0 || (pinned <= liveRevisions && index.liveBytes >= storedBytes * livePart))
    return undefined;
  return file === undefined ? levelBlocks(index, liveParts.all) : rewriteOf(index, file, inFile(index, file));
}

function inFile(index: BlockIndex, file: number): BlockChoice {
  return (position) => index.at(position).location?.file === file;
}

function rewriteOf(index: BlockIndex, file: number | undefined, isChosen: BlockChoice): Rewrite {
  let copyBytes = 0;
  eachBlock(index, (position, keptBytes) => {
    if (isChosen(position, keptBytes)) copyBytes += keptBytes;
  });
  return { file, isChosen, copyBytes };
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
