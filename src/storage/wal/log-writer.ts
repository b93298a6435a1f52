/**
 * Plans the writes to the log: which bytes go to which position of which segment. It is pure, so that the simulator
 * can use it for its simulated disk. wal.ts does the I/O.
 *
 * A segment begins with the checksum so far, the metadata and the hard state; then records follow. A write that does
 * not fit into the current segment begins the next one. The new segment gets its name only after that write is on
 * disk.
 */
import { assert } from "../../base/assert.js";
import type { Index } from "../../base/brand.js";
import { concatBytes } from "../../base/bytes.js";
import { failpoints } from "../../base/etcd/failpoint.js";
import { limits } from "../../base/limits.js";
import type { LogAppend, SnapshotRecord } from "../../core/ports/durable-log.js";
import { entrySizeBytes } from "../../core/raft/codec.js";
import { emptyConfState, type HardState } from "../../core/raft/types.js";
import { BatchEncoder, frameOverheadBytesMax, referredBytes } from "./batch-encoder.js";
import { type SegmentRef, segmentRef } from "./segment-name.js";

interface WriterStart {
  readonly metadata: Uint8Array;
  /** The size of a segment when it is created. */
  readonly segmentBytes: number;
  /** Oldest first; the last one is in use. */
  readonly segments: readonly SegmentRef[];
  /** The newest durable snapshot record. */
  readonly snapshotRecord: SnapshotRecordLocation;
  readonly offsetBytes: number;
  /** The space of the last segment is allocated on disk up to here. The rest of the file is sparse. */
  readonly filledBytes: number;
  readonly chain: number;
  readonly hardState: HardState;
  readonly lastIndex: Index;
}

export interface PlannedWrite {
  /** The buffers to write, one after the other. Valid until the next call of `plan`. */
  readonly parts: readonly Uint8Array[];
  readonly lengthBytes: number;
  readonly offsetBytes: number;
  /** The segment that this write begins, if any. Its file gets its name once the write is durable. */
  readonly opens: SegmentRef | undefined;
}

interface SnapshotRecordLocation {
  readonly index: Index;
  /** The segment that has the snapshot record. */
  readonly segment: SegmentRef;
}

export class LogWriter {
  private readonly encoder: BatchEncoder;
  private readonly segments: SegmentRef[];
  private offsetBytes: number;
  private filledBytes: number;
  private hardState: HardState;
  private lastIndex: Index;
  /** True if all planned writes are durable. */
  synced = true;
  private durableSnapshot: SnapshotRecordLocation;
  /** It may not be durable yet. */
  private newestSnapshot: SnapshotRecordLocation;

  constructor(private readonly start: WriterStart) {
    this.encoder = new BatchEncoder(start.chain);
    this.segments = [...start.segments];
    this.durableSnapshot = start.snapshotRecord;
    this.newestSnapshot = start.snapshotRecord;
    this.offsetBytes = start.offsetBytes;
    this.filledBytes = start.filledBytes;
    this.hardState = start.hardState;
    this.lastIndex = start.lastIndex;
  }

  /** The first bytes of a new log: the head of its first segment, with a snapshot record at index 0. */
  static firstWrite(metadata: Uint8Array): { readonly bytes: Uint8Array; readonly chain: number } {
    const encoder = new BatchEncoder(0);
    encoder.chainRecord();
    encoder.metadata(metadata);
    encoder.snapshotRecord({ index: 0, term: 0, confState: emptyConfState });
    return { bytes: concatBytes(encoder.parts()), chain: encoder.crc };
  }

  /**
   * Plans one write for all of `appends`; undefined if they are empty. If the write begins a segment and `synced` was
   * false before the call, the caller must first sync the old segment.
   */
  plan(appends: readonly LogAppend[]): PlannedWrite | undefined {
    const boundBytes = sizeBoundBytes(appends);
    if (boundBytes === 0) return undefined;
    const { encoder } = this;
    const opens = this.offsetBytes + boundBytes > this.start.segmentBytes ? this.nextSegment() : undefined;
    encoder.start(boundBytes - bytesLeftInPlace(appends));
    if (opens !== undefined) this.beginSegment(opens);
    else if (this.synced) encoder.chainRecord();
    this.synced = false;
    for (const append of appends) this.encode(append);
    const offsetBytes = this.offsetBytes;
    this.offsetBytes = offsetBytes + encoder.lengthBytes;
    if (hasSmallEntries(appends, encoder.lengthBytes)) this.fillAhead();
    return { parts: encoder.parts(), lengthBytes: encoder.lengthBytes, offsetBytes, opens };
  }

  /** Call when everything planned was written and synced. */
  markSynced(): void {
    this.synced = true;
    this.durableSnapshot = this.newestSnapshot;
  }

  /** Index of the newest durable snapshot record. */
  get snapshotIndex(): Index {
    return this.durableSnapshot.index;
  }

  /** Removes and returns the oldest segments. The newest durable snapshot record stays, and every entry after it. */
  release(): SegmentRef[] {
    const { segments } = this;
    const { index, segment } = this.durableSnapshot;
    let keep = segments.indexOf(segment);
    assert(keep >= 0, "the segment of the newest mark is kept");
    while (keep > 0 && segments[keep]!.firstIndex > index + 1) keep--;
    return segments.splice(0, keep);
  }

  private nextSegment(): SegmentRef {
    return segmentRef(this.segments.at(-1)!.sequence + 1, this.lastIndex + 1);
  }

  private beginSegment(ref: SegmentRef): void {
    const { encoder, hardState } = this;
    this.segments.push(ref);
    this.offsetBytes = 0;
    this.filledBytes = 0;
    encoder.chainRecord();
    encoder.metadata(this.start.metadata);
    if (hardState.term > 0 || hardState.commit > 0) encoder.hardState(hardState);
  }

  private encode(append: LogAppend): void {
    const { encoder } = this;
    const { entries, hardState, snapshotRecord } = append;
    // Entries that directly follow a snapshot record belong to the log after a received snapshot, so the snapshot record is written first.
    const isSnapshotFirst = snapshotRecord !== undefined && entries[0]?.index === snapshotRecord.index + 1;
    if (isSnapshotFirst) this.encodeSnapshotRecord(snapshotRecord);
    for (const entry of entries) {
      assert(entry.index <= this.lastIndex + 1, "entries are appended without a gap");
      encoder.entry(entry);
      this.lastIndex = entry.index;
    }
    if (hardState !== undefined) {
      encoder.hardState(hardState);
      this.hardState = hardState;
    }
    if (snapshotRecord !== undefined && !isSnapshotFirst) this.encodeSnapshotRecord(snapshotRecord);
  }

  private encodeSnapshotRecord(snapshotRecord: SnapshotRecord): void {
    failpoints.raftBeforeWALSaveSnaphot?.();
    this.encoder.snapshotRecord(snapshotRecord);
    this.lastIndex = Math.max(this.lastIndex, snapshotRecord.index);
    this.newestSnapshot = { index: snapshotRecord.index, segment: this.segments.at(-1)! };
  }

  /**
   * When records pass the allocated part of the segment, writes zeros up to the next multiple of `walFillBytes` with
   * them. Otherwise each write would allocate space, and its fdatasync would need a journal commit. Large entries go without:
   * for them, writing the zeros takes longer than the commit.
   */
  private fillAhead(): void {
    if (this.offsetBytes <= this.filledBytes) return;
    const step = limits.walFillBytes;
    const target = Math.min(Math.ceil(this.offsetBytes / step) * step, this.start.segmentBytes);
    if (target > this.offsetBytes) this.encoder.fill(target - this.offsetBytes);
    this.filledBytes = Math.max(target, this.offsetBytes);
  }
}

function hasSmallEntries(appends: readonly LogAppend[], bytes: number): boolean {
  let entries = 0;
  for (const append of appends) entries += append.entries.length;
  return bytes <= Math.max(entries, 1) * limits.walFillEntryBytesMax;
}

function bytesLeftInPlace(appends: readonly LogAppend[]): number {
  let bytes = 0;
  for (const { entries } of appends) for (const entry of entries) bytes += referredBytes(entry);
  return bytes;
}

/** An upper bound for the bytes of `appends` in the log; 0 if they are empty. */
function sizeBoundBytes(appends: readonly LogAppend[]): number {
  let bytes = 0;
  for (const { entries, hardState, snapshotRecord } of appends) {
    for (const entry of entries) bytes += entrySizeBytes(entry) + frameOverheadBytesMax;
    if (hardState !== undefined) bytes += 33 + frameOverheadBytesMax;
    if (snapshotRecord !== undefined) {
      const { voters, learners, votersOutgoing, learnersNext } = snapshotRecord.confState;
      const ids = voters.length + learners.length + votersOutgoing.length + learnersNext.length;
      bytes += 40 + 11 * ids + frameOverheadBytesMax;
    }
  }
  return bytes === 0 ? 0 : bytes + frameOverheadBytesMax;
}
