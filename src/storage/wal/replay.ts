/**
 * Reads the segments, oldest first, and recovers the content of the log. It is pure and works on bytes in memory, so
 * that the simulator can use it for its simulated disk. tail.ts decides whether a bad record is damage or an
 * incomplete write.
 *
 * Later records win. An entry whose index already exists replaces that entry and all after it, because a new leader
 * replaced the end of the log (Raft thesis, section 3.5). A snapshot record beyond the last entry, or with another term than the
 * entry at its index, means that a received snapshot replaced all entries.
 *
 * The checksum does not cover the type of a record. A flipped bit there is found by these rules: an entry has a term
 * and an index and never replaces a committed one; terms never decrease, neither in entries nor in hard states; all
 * metadata records are equal; Crc records have no data; snapshot records and membership changes have some.
 */
import type { Index, Term } from "../../base/brand.js";
import { copyBytes, equalBytes } from "../../base/bytes.js";
import { ProtoError, ProtoReader } from "../../base/protobuf/protowire.js";
import type { RecoveredLog, SnapshotRecord } from "../../core/ports/durable-log.js";
import { decodeHardState, readEntry } from "../../core/raft/codec.js";
import { type Entry, EntryType, type HardState } from "../../core/raft/types.js";
import { damagedSegment, unusableLog } from "./damage.js";
import { type FrameRead, frameChecksum, RecordType, readFrame, usedEnd } from "./record.js";
import type { SegmentRef } from "./segment-name.js";
import { decodeSnapshotRecord } from "./snapshot-record.js";
import { judgeTail } from "./tail.js";

interface SegmentBytes {
  readonly ref: SegmentRef;
  /** The content of the file. Zeros at the end may be left out, in whole sectors. */
  readonly bytes: Uint8Array;
  readonly isLast: boolean;
}

/** The state from which the log continues. */
export interface LogEnd {
  readonly offsetBytes: number;
  /** The checksum over all data so far. */
  readonly chain: number;
  readonly lastIndex: Index;
  readonly hardState: HardState;
  /** The segment that has the recovered snapshot record. */
  readonly snapshotSegment: SegmentRef;
  /** True if an incomplete write follows `offsetBytes`. It must be overwritten with zeros before the next write. */
  readonly torn: boolean;
}

type WholeFrame = FrameRead & { readonly kind: "frame" };

export class LogReplay {
  private metadata: Uint8Array | undefined;
  private hardState: HardState = { term: 0, vote: 0n, commit: 0 };
  /** The entries from index `base` + 1 on. */
  private readonly entries: Entry[] = [];
  private base: Index = 0;
  private snapshotRecord: SnapshotRecord | undefined;
  /** The index of a snapshot beyond `fromIndex` that replaced the log. */
  private replacedBy: Index | undefined;
  private chain: number | undefined;
  private snapshotSegment: SegmentRef | undefined;
  private offsetBytes = 0;
  private torn = false;

  /** The caller's store holds everything up to `fromIndex` durably. */
  constructor(private readonly fromIndex: Index) {}

  /** Reads the next segment. Errors: DamageError. */
  read(segment: SegmentBytes): void {
    const { ref, bytes } = segment;
    if (this.chain === undefined) this.base = Math.max(ref.firstIndex - 1, 0);
    let at = 0;
    for (let records = 0; ; records++) {
      const frame = readFrame(bytes, at);
      if (frame.kind !== "frame") {
        this.endAt(segment, at, records, frame);
        return;
      }
      if (!this.accept(segment, at, records, frame)) return;
      at = frame.end;
    }
  }

  /** Call after the last segment. Errors: DamageError if the log lacks entries after `fromIndex`. */
  finish(): { recovered: RecoveredLog; end: LogEnd } {
    const { snapshotRecord, fromIndex } = this;
    if (this.metadata === undefined) throw unusableLog("it has no segments");
    const lastIndex = this.base + this.entries.length;
    if (this.replacedBy !== undefined) {
      throw unusableLog(
        `a snapshot at index ${this.replacedBy} replaced its entries, but the store ends at ${fromIndex}`,
      );
    }
    if (snapshotRecord === undefined || snapshotRecord.index !== this.base) {
      throw unusableLog(`it begins after index ${this.base}, but the store ends at ${fromIndex}`);
    }
    // A crash can keep the commit index of a received snapshot but lose the snapshot record from the same write. The store then has
    // the entries that the log lacks, and the member starts a new log (member/start/reconcile.ts).
    if (this.hardState.commit > Math.max(lastIndex, fromIndex)) {
      throw unusableLog(`entries up to ${this.hardState.commit} were committed, but it ends at ${lastIndex}`);
    }
    const hardState = consistentHardState(this.hardState, snapshotRecord, this.entries.at(-1)?.term);
    const { offsetBytes, torn } = this;
    const snapshotSegment = this.snapshotSegment!;
    return {
      recovered: { metadata: copyBytes(this.metadata), hardState, entries: this.entries, snapshotRecord },
      end: { offsetBytes, chain: this.chain ?? 0, lastIndex, hardState, snapshotSegment, torn },
    };
  }

  /** False if the log ends at this frame, because its checksum does not match. */
  private accept(segment: SegmentBytes, at: number, records: number, frame: WholeFrame): boolean {
    const { ref, bytes } = segment;
    const damaged = (reason: string) => damagedSegment(ref.name, at, reason);
    if (records === 0 && frame.type !== RecordType.Crc)
      throw damaged("the segment does not begin with a checksum record");
    if (records === 1 && frame.type !== RecordType.Metadata) throw damaged("the segment has no metadata");
    if (frame.type === RecordType.Crc) {
      if (frame.dataStart !== frame.dataEnd) throw damaged("a checksum record has data");
      if (this.chain !== undefined && this.chain !== frame.crc) {
        throw damaged("records before it are missing or altered");
      }
      this.chain = frame.crc;
      return true;
    }
    const crc = frameChecksum(bytes, frame, this.chain!);
    if (crc !== frame.crc) {
      this.endAt(segment, at, records, { kind: "checksum", end: frame.end });
      return false;
    }
    this.chain = crc;
    try {
      const wrong =
        frame.type === RecordType.Entry
          ? this.takeEntry(readEntry(new ProtoReader(bytes, frame.dataStart, frame.dataEnd)))
          : this.take(ref, frame.type, bytes.subarray(frame.dataStart, frame.dataEnd));
      if (wrong !== undefined) throw damaged(wrong);
    } catch (error) {
      if (error instanceof ProtoError) throw damaged(`a record can not be read (${error.message})`);
      throw error;
    }
    return true;
  }

  private endAt(
    segment: SegmentBytes,
    at: number,
    records: number,
    bad: Parameters<typeof judgeTail>[2],
  ): void {
    const { ref, bytes, isLast } = segment;
    // A segment gets its name only after its head and all older segments were synced.
    if (records < 2) throw damagedSegment(ref.name, at, "the head of the segment is incomplete");
    const clean = bad.kind === "zero" && usedEnd(bytes, at) === at;
    if (!isLast && !clean)
      throw damagedSegment(ref.name, at, "a record is incomplete, but newer segments follow");
    const damage = clean ? undefined : judgeTail(bytes, at, bad);
    if (damage !== undefined) throw damagedSegment(ref.name, at, damage);
    this.offsetBytes = at;
    this.torn = !clean;
  }

  private take(ref: SegmentRef, type: number, data: Uint8Array): string | undefined {
    switch (type) {
      case RecordType.Metadata: {
        const first = this.metadata;
        this.metadata = first ?? data;
        return first === undefined || equalBytes(first, data)
          ? undefined
          : "the metadata differs from that of the first segment";
      }
      case RecordType.State:
        return this.takeHardState(decodeHardState(data));
      case RecordType.Snapshot:
        if (data.length === 0) return "a snapshot record has no index";
        return this.takeSnapshotRecord(ref, decodeSnapshotRecord(data));
      default:
        return `a record has the unknown type ${type}`;
    }
  }

  private takeEntry(entry: Entry): string | undefined {
    const { entries } = this;
    if (entry.index === 0 || entry.term === 0) return "an entry has no term or no index";
    if (entry.index <= this.hardState.commit)
      return `entry ${entry.index} is repeated after it was committed`;
    if (entry.type === EntryType.ConfChange && entry.data.length === 0)
      return "a membership change has no content";
    const last = this.base + entries.length;
    if (entry.index > last + 1) return `entry ${entry.index} follows entry ${last}`;
    if (entry.index <= this.base) {
      // Only possible for the first entries of a log whose older segments were deleted.
      if (this.snapshotRecord !== undefined && this.snapshotRecord.index >= entry.index)
        return `entry ${entry.index} is repeated after a snapshot record`;
      this.base = entry.index - 1;
    }
    entries.length = entry.index - 1 - this.base;
    if (entry.term < (entries.at(-1)?.term ?? 0)) return `the term decreases at entry ${entry.index}`;
    entries.push(entry);
    return undefined;
  }

  private takeHardState(state: HardState): string | undefined {
    if (state.term < this.hardState.term || state.commit < this.hardState.commit)
      return "the term or the commit index decreases";
    this.hardState = state;
    return undefined;
  }

  private takeSnapshotRecord(ref: SegmentRef, snapshotRecord: SnapshotRecord): string | undefined {
    const { index } = snapshotRecord;
    const known = this.entries[index - this.base - 1]?.term;
    const replaces =
      index > this.base + this.entries.length || (known !== undefined && known !== snapshotRecord.term);
    if (replaces) {
      this.entries.length = 0;
      this.base = index;
      this.replacedBy = index > this.fromIndex ? index : undefined;
    }
    if (index > this.fromIndex || index < this.base) return undefined;
    this.entries.splice(0, index - this.base);
    this.base = index;
    this.snapshotRecord = snapshotRecord;
    this.snapshotSegment = ref;
    return undefined;
  }
}

/**
 * The hard state, raised to match the entries and the snapshot record. An incomplete write may have lost the hard state that
 * belongs to its first records. Raising it is safe: no vote in the higher term was acknowledged, because its record
 * would still exist, and snapshot records are made of committed entries only.
 */
function consistentHardState(
  state: HardState,
  snapshotRecord: SnapshotRecord,
  lastTerm: Term | undefined,
): HardState {
  const term = Math.max(state.term, snapshotRecord.term, lastTerm ?? 0);
  return {
    term,
    vote: term === state.term ? state.vote : 0n,
    commit: Math.max(state.commit, snapshotRecord.index),
  };
}
