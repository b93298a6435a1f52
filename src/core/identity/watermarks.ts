/**
 * Finds out that a member runs on an old copy of its volume. Raft relies on a voter never forgetting what it has acknowledged:
 *
 *   m0, m1   entries up to 50    m1 returns with 20, and elects m2 while m0 is down. Entries 41 to 50 are lost.
 *   m2       entries up to 40
 *
 * So each voter tells the others its watermark: the last entry that is both committed and on its disk. They store it, and name it in each
 * handshake. Above, m2 names entry 38 to m1, which lacks it, and takes no further part in Raft.
 *
 * If m1 and m2 both return with 20, they elect a leader and write other entries in a later term. Their logs are then longer and newer than
 * the watermarks, but do not have them. m0 refuses their handshakes (term-spans.ts), so they read the watermarks in its directory.
 *
 * **A watermark raises no false alarm.** No leader replaces a committed entry, no crash takes a durable one, and the outline of the terms
 * outlives a snapshot or a log compaction. Only a member compares its own watermark, with its present log, so a late message does no
 * harm. A restore gives the data a new id, and a forced member believes none of its former peers.
 *
 * Caveat: a copy that lacks no watermark looks like a member that has crashed.
 */
import type { Term } from "../../base/brand.js";
import { DamageError } from "../../base/etcd/errors.js";
import type { Message } from "../raft/message.js";
import type { EntryId, RaftLog } from "../raft/raft-log.js";
import type { Origin } from "../timelines/identity.js";
import { haveDiverged, outlineUpTo, type TermSpan } from "./term-spans.js";

export interface Watermark extends EntryId {
  /** The id of the data directory that has had the entry. */
  readonly dataId: string;
}

export interface StoredWatermark extends EntryId {
  /** Only in the own one: the log has another entry with this term and index, which it cannot show by itself. */
  readonly isReplaced?: true;
}

/** Ends a self-managed member, so that its next start joins again. */
export class RolledBackError extends DamageError {
  constructor({ index }: EntryId) {
    super(`the Raft log lacks entry ${index}, which this member once had: its volume was rolled back`);
  }
}

/** The watermarks that a member has stored. */
export interface StoredWatermarks {
  /** The id of this member's own data. */
  readonly dataId: string;
  readonly forcedId: string;
  /** The outline of the own log. */
  readonly outline: readonly TermSpan[];
  watermarkOf(dataId: string): (Watermark & StoredWatermark) | undefined;
  noteWatermark(watermark: Watermark & StoredWatermark): void;
}

/** The part of a peer's `ClusterDirectory` that says how far it has seen this member get. */
interface Witness {
  readonly origin?: (Origin & { readonly dataId: string }) | undefined;
  readonly watermarks?: readonly Watermark[] | undefined;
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
    if (stored !== undefined && (stored.isReplaced || this.lacks(stored))) this.lacked = stored;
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
    if (source === "answer") this.noteLacked(watermark);
    return refusal;
  }

  /** Takes the directory of a peer, whose log may have diverged from this one. */
  read(witness: Witness): void {
    const watermark = this.lackedAt(witness);
    if (watermark !== undefined) this.noteLacked(watermark);
  }

  /** The watermark that `witness` has of this member, if the log lacks it. */
  lackedAt({ origin, watermarks = [] }: Witness): (Watermark & StoredWatermark) | undefined {
    const { known } = this;
    const watermark = watermarks.find(({ dataId }) => dataId === known.dataId);
    if (watermark === undefined || origin?.forcedId !== known.forcedId || origin.dataId === known.dataId)
      return undefined;
    if (this.lacks(watermark)) return watermark;
    // Both logs can have begun its term.
    const isReplaced = haveDiverged(outlineUpTo(watermark, origin.terms ?? []), known.outline);
    return isReplaced ? { ...watermark, isReplaced } : undefined;
  }

  /**
   * False if Raft, which is in `term`, must not get `message`. The commit index in the heartbeat of its leader is a watermark too: this member
   * has acknowledged that entry.
   */
  admits(message: Message, term: Term): boolean {
    if (message.type === "MsgHeartbeat" && message.term >= term && message.commit > this.log.lastIndex())
      this.noteLacked({ dataId: this.known.dataId, term: message.term, index: message.commit });
    return this.lacked === undefined;
  }

  /** Calls `listener` once `lacked` is set, or at once if it is. */
  onRollback(listener: () => void): void {
    this.listener = listener;
    if (this.lacked !== undefined) listener();
  }

  private noteLacked(watermark: Watermark & StoredWatermark): void {
    if (this.lacked !== undefined) return;
    this.lacked = watermark;
    this.known.noteWatermark(watermark);
    this.listener();
  }

  /** False also if neither the log nor its outline reaches back so far. */
  private lacks({ dataId, term, index }: Watermark): boolean {
    const { log, known } = this;
    if (dataId !== known.dataId) return false;
    if (index >= log.firstIndex() - 1) return !log.matches({ term, index });
    return haveDiverged([{ term, first: index, last: index, checksum: 0 }], known.outline);
  }
}
