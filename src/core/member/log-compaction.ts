/**
 * When the log is compacted, and which entries stay in memory then. Both have a bound in bytes beside the number of entries that a
 * flag gives, because an entry can have some bytes or some megabytes.
 */

import type { Index } from "../../base/brand.js";
import { limits } from "../../base/limits.js";
import type { MemoryShares } from "../../memory/port.js";
import type { MemoryLog } from "../raft/log-store.js";
import type { Progress } from "../raft/tracker/progress.js";

export interface LogCompactionOptions {
  readonly shares: MemoryShares;
  /** Entries applied after which the log is compacted (--snapshot-count). */
  readonly snapshotCount: number;
  /** Entries kept in memory after a compaction, for followers that lag (--snapshot-catchup-entries). */
  readonly catchUpEntries: number;
}

/** Who may still read old entries from memory. */
export interface LogReaders {
  readonly followers: Iterable<Pick<Progress, "state" | "isActive" | "match" | "next">>;
  /** See `LogArchive` in ports/backups.ts. */
  readonly archivedIndex: Index;
}

export class LogCompaction {
  private last: Index;
  /** Bytes of the entries applied since the last compaction. */
  private bytes: number;
  /** The same since the last call of `trim`. */
  private bytesToTrim = 0;
  /** `Membership.etcdSince` at the last look. */
  private etcdSince: Index = 0;
  /** New members must not get the entries up to here: those of etcd, and any after `requireSnapshot`. */
  private closedTo: Index = 0;
  private open = false;

  constructor(
    private readonly options: LogCompactionOptions,
    private readonly log: MemoryLog,
    applied: Index,
  ) {
    this.last = log.snapshot()?.metadata.index ?? 0;
    this.bytes = log.dataBytes(this.last, applied);
  }

  noteApplied(dataBytes: number): void {
    this.bytes += dataBytes;
    this.bytesToTrim += dataBytes;
  }

  /**
   * True if the log should be compacted now that it is applied up to `applied`. It is also compacted where the first etcd member comes in, so
   * that this one gets a snapshot: earlier entries could end it, or have another effect there.
   */
  isDue(applied: Index, { etcdSince }: { readonly etcdSince: Index }): boolean {
    if (this.etcdSince === 0 && etcdSince > 0 && !this.open) this.closedTo = etcdSince;
    this.etcdSince = etcdSince;
    const isFull =
      applied - this.last >= this.options.snapshotCount ||
      this.bytes >= this.options.shares.logCompactionBytes;
    return isFull || this.last < this.closedTo;
  }

  /** True if etcd members may get the log. */
  get feedsEtcd(): boolean {
    return (this.etcdSince > 0 || this.open) && this.log.firstIndex() > this.closedTo;
  }

  /** True if they may get it before it names them. */
  get isOpen(): boolean {
    return this.open;
  }

  /** etcd members may get the log before it names them. Without one that it names, it is compacted at `applied`, and they get what follows. */
  openAfter(applied: Index): void {
    if (!this.open && this.etcdSince === 0) this.closedTo = applied;
    this.open = true;
  }

  close(): void {
    this.open = false;
  }

  /** Drops the first entry soon, so that an empty member gets a snapshot instead of the whole log. */
  requireSnapshot(): void {
    this.closedTo ||= 1;
    // No compaction is due if there was one, but that may have kept the entry for followers.
    this.compact(Math.min(1, this.last));
  }

  /** A snapshot that ends at `index` has replaced the log. */
  restart(index: Index): void {
    this.last = index;
    this.bytes = 0;
  }

  /** True when so much was applied that it is worth while to call `trim`. */
  get isGrown(): boolean {
    return this.bytesToTrim >= limits.logTrimBytes;
  }

  /**
   * Drops old entries between two compactions if all together have more bytes than stay at a compaction. Their memory takes the next ones
   * (memory/buffer-pool.ts).
   */
  trim(applied: Index, readers: LogReaders): void {
    this.bytesToTrim = 0;
    const retained = retainedFrom(
      applied,
      { ...this.options, catchUpEntries: applied },
      { log: this.log, ...readers },
    );
    this.compact(Math.min(retained, this.last));
  }

  /** The log on disk was compacted at `index`. Drops the entries from memory that nobody is likely to need. */
  afterCompaction(index: Index, applied: Index, readers: LogReaders): void {
    // A snapshot may have been installed while the snapshot record was written.
    if (index > this.last) {
      this.last = index;
      this.bytes = this.log.dataBytes(index, applied);
    }
    const retained = retainedFrom(index, this.options, { log: this.log, ...readers });
    this.compact(Math.max(retained, Math.min(this.closedTo, index)));
  }

  /** Raft ignores the confirmation of a write from an earlier term, so it may not know yet that these entries are durable. */
  private compact(index: Index): void {
    this.log.compact(Math.min(index, this.log.durableIndex));
  }
}

/**
 * The index up to which entries may be dropped when the log is compacted at `compactAt`. The entries of `--snapshot-catchup-entries`
 * stay, and more if an active follower needs them: one that is slow, or that receives a snapshot. After the snapshot
 * it needs the entries written meanwhile. Without them it would need another snapshot, and under load it would never catch up.
 * The archive of the log is read in the same way.
 */
export function retainedFrom(
  compactAt: Index,
  { catchUpEntries, shares }: Pick<LogCompactionOptions, "catchUpEntries" | "shares">,
  { log, followers, archivedIndex }: LogReaders & { readonly log: MemoryLog },
): Index {
  let needed = Math.min(compactAt, archivedIndex);
  for (const { state, isActive, match, next } of followers) {
    // Messages on their way can be lost. The leader then starts again after `match`.
    if (isActive) needed = Math.min(needed, state === "replicate" ? match : next - 1);
  }
  return Math.min(
    Math.max(compactAt - catchUpEntries, lowestWithin(shares.catchUpBytesMax, compactAt, log)),
    Math.max(needed, lowestWithin(shares.lateFollowerBytesMax, compactAt, log)),
  );
}

/** The lowest index for which the entries above it, up to `compactAt`, have at most `bytesMax` of data. */
function lowestWithin(bytesMax: number, compactAt: Index, log: MemoryLog): Index {
  let low = log.firstIndex() - 1;
  for (let high = compactAt; low < high;) {
    const middle = Math.floor((low + high) / 2);
    if (log.dataBytes(middle, compactAt) <= bytesMax) high = middle;
    else low = middle + 1;
  }
  return low;
}
