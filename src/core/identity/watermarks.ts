/**
 * Finds out that a member runs on an old copy of its volume. Raft relies on a voter never forgetting what it has acknowledged:
 *
 *   m0, m1   entries up to 50    m1 returns with 20, and elects m2 while m0 is down. Entries 41 to 50 are lost.
 *   m2       entries up to 40
 *
 * So each voter tells the others its watermark: the last entry that is both committed and on its disk. They store it, and name it in each
 * handshake. Above, m2 names entry 38 to m1, which lacks it, and takes no further part in Raft.
 *
 * **A watermark raises no false alarm.** No leader replaces a committed entry, no crash takes a durable one, and a snapshot or a log
 * compaction keeps the position of the last entry. Only a member compares its own watermark, with its present log, so a late message does
 * no harm. A restore gives the data a new id, and a forced member talks to none of its former peers.
 *
 * Caveat: a copy that lacks no watermark looks like a member that has crashed.
 */
import type { EntryId, RaftLog } from "../raft/raft-log.js";

export interface Watermark extends EntryId {
  /** The id of the data directory that has had the entry. */
  readonly dataId: string;
}

/** The watermarks that a member has stored. */
export interface StoredWatermarks {
  /** The id of this member's own data. */
  readonly dataId: string;
  watermarkOf(dataId: string): Watermark | undefined;
  noteWatermark(watermark: Watermark): void;
}

/** A peer that calls this member, or one that has answered at its peer URL. */
type WatermarkSource = "caller" | "answer";

const refusal = 'the member has started on an old copy of its volume; see "quorate why"';

export class Watermarks {
  /** The own watermark that the log lacks. It stays until the member is rebuilt or forced, also over a restart. */
  lacked: EntryId | undefined;
  private listener = (): void => {};

  constructor(
    private readonly log: RaftLog,
    private readonly known: StoredWatermarks,
    /** False while this member may lose entries without harm. */
    private readonly keepsEntries: () => boolean,
  ) {
    const stored = known.watermarkOf(known.dataId);
    if (stored !== undefined && this.lacks(stored)) this.lacked = stored;
  }

  /** Undefined while a snapshot is installed, whose entries count as durable before they are. */
  get own(): Watermark | undefined {
    const { committed, memory } = this.log;
    if (memory.installing !== undefined) return undefined;
    const index = Math.min(committed, memory.durableIndex);
    return { dataId: this.known.dataId, index, term: this.log.term(index)! };
  }

  /** What this member tells its peers. */
  get reported(): Watermark | undefined {
    return this.keepsEntries() ? this.own : undefined;
  }

  /** Takes what a peer has reported. One with this member's data id is a copy, whose watermark says nothing about this log. */
  hear(watermark: Watermark | undefined): void {
    if (watermark !== undefined && watermark.dataId !== this.known.dataId)
      this.known.noteWatermark(watermark);
  }

  /**
   * Takes the watermark that a peer has of this member, and returns why the two must not speak with each other. A caller is only refused,
   * because its log may have diverged from that of a cluster which has since continued (term-spans.ts). An answer shows that.
   */
  check(watermark: Watermark | undefined, source: WatermarkSource): string | undefined {
    if (this.lacked !== undefined) return refusal;
    if (watermark === undefined || !this.lacks(watermark)) return undefined;
    if (source === "answer") {
      this.lacked = watermark;
      this.known.noteWatermark(watermark);
      this.listener();
    }
    return refusal;
  }

  /** Calls `listener` once `lacked` is set, or at once if it is. */
  onRollback(listener: () => void): void {
    this.listener = listener;
    if (this.lacked !== undefined) listener();
  }

  /** True if the watermark follows the log's last entry, in the order by which Raft compares logs. */
  private lacks(watermark: Watermark): boolean {
    const { log, known } = this;
    return watermark.dataId === known.dataId && log.isUpToDate(watermark) && !log.matches(watermark);
  }
}
