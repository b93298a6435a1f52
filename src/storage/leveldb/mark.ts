/**
 * The mark is a record that every batch rewrites. It describes the store after that batch: the applied index and
 * term, the number of blocks and of state records, and a digest over all of them.
 *
 * The mark detects lost data at start, before anything is served. LevelDB 1.20 alone does not: when it opens, it
 * skips a damaged record of its own log, so a batch can vanish while later ones survive; and it ends an iteration at
 * a damaged table without an error. The content must match the newest mark exactly. This is stronger than a chain of
 * batches that each name the one before: it also detects records of old batches that were lost from table files, and
 * it accepts the loss of a batch whose every effect was replaced later.
 *
 * A damaged *last* batch is not detected here, because the mark before it matches the content that is left. The start
 * of the member detects it: the Raft log is compacted only after a synced batch, so a mark below the first log entry is
 * damage as well.
 *
 * A power cut must not look like damage. Each batch must therefore be on stable storage before the next one is
 * written, because the file system may keep a later page of LevelDB's log and lose an earlier one.
 *
 * The digest is a sum over all records, so a batch updates it by what it adds and removes. A block counts with the
 * checksum of its key, which contains the block's own checksum; a state record with the stored checksum of its key
 * and value. There are two sums of 32 bits: one of the checksums, one of the checksums after a mixing step (murmur3's
 * finalizer).
 */
import { assert } from "../../base/assert.js";
import { allocateBytes, viewOf } from "../../base/bytes.js";
import { crc32c } from "../../base/crc32c.js";
import type { AppliedPosition } from "../../core/ports/revision-store.js";
import { unknownFormat } from "./damage.js";

/** Counts and digest of all records in a store. */
export class ContentSummary {
  constructor(
    private blocks = 0,
    private states = 0,
    private plainSum = 0,
    private mixedSum = 0,
  ) {}

  copy(): ContentSummary {
    return new ContentSummary(this.blocks, this.states, this.plainSum, this.mixedSum);
  }

  addBlock(encodedKey: Uint8Array): void {
    this.blocks++;
    this.add(crc32c(encodedKey));
  }

  removeBlock(encodedKey: Uint8Array): void {
    this.blocks--;
    this.remove(crc32c(encodedKey));
  }

  addState(checksum: number): void {
    this.states++;
    this.add(checksum);
  }

  removeState(checksum: number): void {
    this.states--;
    this.remove(checksum);
  }

  get stateCount(): number {
    return this.states;
  }

  get isEmpty(): boolean {
    return this.blocks === 0 && this.states === 0;
  }

  equals(other: ContentSummary): boolean {
    const { blocks, states, plainSum, mixedSum } = other;
    const counts = this.blocks === blocks && this.states === states;
    return counts && this.plainSum === plainSum && this.mixedSum === mixedSum;
  }

  /** Describes the summary in error messages. */
  toString(): string {
    const digest = [this.plainSum, this.mixedSum].map((sum) => sum.toString(16).padStart(8, "0")).join("");
    return `${this.blocks} blocks and ${this.states} state records with digest ${digest}`;
  }

  write(view: DataView, at: number): void {
    assert(this.blocks >= 0 && this.states >= 0, "the counts of records are not negative");
    writeUint64(view, at, this.blocks);
    writeUint64(view, at + 8, this.states);
    view.setUint32(at + 16, this.plainSum);
    view.setUint32(at + 20, this.mixedSum);
  }

  static read(view: DataView, at: number): ContentSummary {
    return new ContentSummary(
      readUint64(view, at),
      readUint64(view, at + 8),
      view.getUint32(at + 16),
      view.getUint32(at + 20),
    );
  }

  private add(checksum: number): void {
    this.plainSum = (this.plainSum + checksum) >>> 0;
    this.mixedSum = (this.mixedSum + mixed(checksum)) >>> 0;
  }

  private remove(checksum: number): void {
    this.plainSum = (this.plainSum - checksum) >>> 0;
    this.mixedSum = (this.mixedSum - mixed(checksum)) >>> 0;
  }
}

export interface StoreMark {
  readonly applied: AppliedPosition;
  /** Number of batches since the store was created; only for error texts and debugging. */
  readonly batches: number;
  readonly content: ContentSummary;
}

const formatVersion = 1;
/** The same layout, which earlier releases refuse. It marks a restored store whose timeline they would not begin, until its next batch. */
export const restoredFormatVersion = 2;
const markBytes = 56;

/** Big endian: crc32c of the rest, format version, applied index, applied term, batches, summary. */
export function encodeMark(mark: StoreMark, version = formatVersion): Uint8Array {
  const bytes = allocateBytes(markBytes);
  const view = viewOf(bytes);
  view.setUint32(4, version);
  writeUint64(view, 8, mark.applied.index);
  writeUint64(view, 16, mark.applied.term);
  writeUint64(view, 24, mark.batches);
  mark.content.write(view, 32);
  view.setUint32(0, crc32c(bytes, 0, 4));
  return bytes;
}

/** Returns the mark, or the reason why `bytes` is not one. Throws RefusalError for a later format. */
export function decodeMark(bytes: Uint8Array): StoreMark | string {
  if (bytes.length < 8) return "is cut short";
  const view = viewOf(bytes);
  if (crc32c(bytes, 0, 4) !== view.getUint32(0)) return "fails its checksum";
  const version = view.getUint32(4);
  const isKnown = version === formatVersion || version === restoredFormatVersion;
  if (!isKnown || bytes.length !== markBytes) throw unknownFormat("the mark", version);
  return {
    applied: { index: readUint64(view, 8), term: readUint64(view, 16) },
    batches: readUint64(view, 24),
    content: ContentSummary.read(view, 32),
  };
}

function writeUint64(view: DataView, at: number, value: number): void {
  view.setUint32(at, Math.floor(value / 2 ** 32));
  view.setUint32(at + 4, value >>> 0);
}

function readUint64(view: DataView, at: number): number {
  return view.getUint32(at) * 2 ** 32 + view.getUint32(at + 4);
}

function mixed(checksum: number): number {
  let hash = checksum ^ (checksum >>> 16);
  hash = Math.imul(hash, 0x85ebca6b);
  hash ^= hash >>> 13;
  hash = Math.imul(hash, 0xc2b2ae35);
  return (hash ^ (hash >>> 16)) >>> 0;
}
