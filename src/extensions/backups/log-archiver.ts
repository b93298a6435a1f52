/**
 * Archives the log while this member saves the backups. The entries are read from the log in memory, where they stay for a while
 * (core/member/log-compaction.ts). So no request ever waits for the archive. If that is too slow, the log no longer has the next entry, and
 * the archive needs a new snapshot.
 */

import { isDeepStrictEqual } from "node:util";
import { atMost } from "../../base/async/at-most.js";
import type { NextStep } from "../../base/async/steps.js";
import type { ClusterId, EpochMs, Index, MemberId, Revision } from "../../base/brand.js";
import type { HashResult } from "../../core/mvcc/compaction-hash.js";
import type { Clock } from "../../core/ports/clock.js";
import { LagCause } from "./lag-cause.js";
import { archiveLimits } from "./limits.js";
import { type AppliedEntries, PendingLog, type TimePoint } from "./pending-log.js";
import { QuorumChecks } from "./quorum-checks.js";
import type { ArchiveWriter, LogWriter } from "./storage/archive-writer.js";
import type { EntryId, SegmentHead } from "./storage/segment-format.js";

export interface ArchivedLog extends AppliedEntries {
  readonly clusterId: ClusterId;
  readonly memberId: MemberId;
  readonly applied: Index;
  /** The store's revision after the entry `applied`. */
  readonly revision: Revision;
  /** Resolves when everything is applied that was committed before this call. Rejects without a quorum. */
  catchUp(): Promise<void>;
  /** Undefined for an entry that is not applied, or after which the log in memory has a gap. */
  idOf(index: Index): EntryId | undefined;
}

export interface LogArchiverDeps {
  readonly log: ArchivedLog;
  readonly writer: ArchiveWriter;
  readonly clock: Pick<Clock, "nowMs" | "monotonicMs" | "every" | "after">;
  readonly nextStep: NextStep;
  /** The archive has stopped. It can begin again. */
  readonly failed: (error: unknown) => void;
}

/** What each segment says about its cluster. */
type SegmentLabel = Pick<SegmentHead, "branchPoint" | "origin">;

interface Position {
  /** The backup that the log follows. */
  readonly backup: string;
  readonly label: SegmentLabel;
  /** The newest entry that is stored. */
  last: EntryId;
  /** When the last write began, on the monotonic clock. */
  writtenMs: number;
  /** True if, after the last write, at least as many entries were waiting as it contained. */
  isBehind?: boolean;
  /** Undefined while it is being opened. */
  output?: LogWriter;
}

const tickMs = 100;
/** Longest delay of a compaction of the Raft log. */
const compactionDelayMsMax = 5_000;

export class LogArchiver {
  /** The time up to which this member has archived all writes; 0 before its first write. */
  archivedUntilMs: EpochMs = 0;
  /** Undefined while this member does not archive. */
  private position: Position | undefined;
  private work: Promise<void> = Promise.resolve();
  private isBusy = false;
  private isStopped = false;
  /** A member that does not archive notes the times too, because it may have to continue. */
  private readonly pending: PendingLog;
  private noted: TimePoint;
  /** The hash to store with the next time point. */
  private hash: HashResult | undefined;
  readonly quorum: QuorumChecks;
  readonly lagCause: LagCause;
  /** A compaction that waits. */
  private awaited: { readonly index: Index; readonly resolve: () => void } | undefined;
  private readonly stopWrites: () => void;

  constructor(private readonly deps: LogArchiverDeps) {
    this.lagCause = new LagCause(deps.clock);
    this.pending = new PendingLog(deps.log, this.lagCause);
    const catchUp = async (): Promise<void> => {
      await deps.log.catchUp();
      // The new bound does not hold for these entries.
      this.noteUnanswered();
    };
    this.quorum = new QuorumChecks(catchUp, deps.clock);
    this.noted = this.timePointNow(deps.log.applied);
    this.pending.add(this.noted);
    this.stopWrites = deps.clock.every(tickMs, () => this.tick());
  }

  get isActive(): boolean {
    return this.position !== undefined;
  }

  /** The backup that the log goes to. */
  get backup(): string | undefined {
    return this.position?.backup;
  }

  /** The newest entry that is stored; 0 while this member does not archive. */
  get archivedIndex(): Index {
    return this.position?.last.index ?? 0;
  }

  /** How long the oldest entries have waited. */
  get behindMs(): number {
    const { oldest } = this.pending;
    return oldest === undefined || !this.isActive ? 0 : this.deps.clock.monotonicMs() - oldest.notedMs;
  }

  /** See ports/backups.ts. */
  applied(): void {
    this.note(this.timePointNow());
  }

  /** Adds a hash of the keys to the log. Call it before the store is compacted again. */
  record(hash: HashResult): void {
    this.hash = hash;
  }

  /**
   * Continues after the entry `last`, in a new segment of `backup`. What was applied before this call also goes to the old one.
   * Never rejects.
   */
  begin(backup: string, last: EntryId, label: SegmentLabel): Promise<void> {
    // A look at the archive can outlast the stop. Nobody would close its segment, and Node.js ends a process that loses an open file.
    if (this.isStopped) return this.work;
    const now = this.timePointNow();
    return this.enqueue(async () => {
      const repeats = this.isActive;
      await this.writeAll(now.index);
      await this.open(backup, last, label);
      if (repeats) this.pending.addOldest(now);
      // An earlier task may have stored later entries, and dropped their times.
      if (this.noted.index > now.index) this.pending.add(this.noted);
      await this.writeAll();
    });
  }

  /** Continues in a new segment if the label has changed: the timeline has got its id, or the cluster a member. Never rejects. */
  async relabel(label: SegmentLabel): Promise<void> {
    const { position } = this;
    if (position === undefined || isDeepStrictEqual(position.label, label)) return;
    await this.enqueue(async () => {
      if (this.position !== position) return;
      await this.writeAll();
      await this.open(position.backup, position.last, label);
    });
  }

  /** Writes what is applied now. Never rejects. */
  flush(): Promise<void> {
    return this.enqueue(() => this.writeAll());
  }

  /** Another member has archived the log up to `index`. */
  leaveTo(index: Index): void {
    if (this.isActive) void this.end();
    else this.pending.dropTo(index);
  }

  /** Writes what is applied now, and ends. Never rejects. */
  async stop(): Promise<void> {
    this.isStopped = true;
    this.stopWrites();
    this.noteUnanswered();
    // The archive must show how long an idle cluster has run (replacement.ts).
    const timeMs = this.quorum.confirmedMs;
    if (this.isActive && timeMs > this.noted.timeMs)
      this.note({ ...this.timePointNow(), timeMs, isQuiet: true });
    await this.end();
  }

  /** See ports/backups.ts. It causes no extra write: a busy member compacts every second. */
  async beforeLogCompaction(index: Index): Promise<void> {
    if (this.position === undefined || this.position.last.index >= index) return;
    if (this.noted.index < index) this.applied();
    const written = new Promise<void>((resolve) => {
      this.awaited = { index, resolve };
    });
    void this.enqueue(() => this.writeDue());
    await atMost(compactionDelayMsMax, written, this.deps.clock);
  }

  private end(): Promise<void> {
    return this.enqueue(async () => {
      await this.writeAll();
      await this.close();
    });
  }

  private tick(): void {
    const { clock, writer } = this.deps;
    const { quorum, isActive } = this;
    this.noteUnanswered();
    const isMarkDue =
      this.hash !== undefined || clock.monotonicMs() - this.noted.notedMs >= writer.pace.idleMs;
    if (!quorum.isBusy) {
      if (isActive && isMarkDue) void this.noteSilence();
      else if (quorum.isDue) void quorum.confirm();
    }
    if (isActive && this.pending.oldest !== undefined && !this.isBusy)
      void this.enqueue(() => this.writeDue());
  }

  /** A new leader's first entry has no answer, so nobody calls `applied` for it. */
  private noteUnanswered(): void {
    if (this.deps.log.applied > this.noted.index) this.applied();
  }

  /** Notes that nothing was written until now. A member that is cut off from the others cannot know that. */
  private async noteSilence(): Promise<void> {
    const now = this.timePointNow();
    if ((await this.quorum.confirm()) && this.deps.log.applied <= now.index)
      this.note({ ...now, isQuiet: true });
  }

  private note(timePoint: TimePoint): void {
    const { hash } = this;
    this.hash = undefined;
    this.noted = timePoint;
    this.pending.add(hash === undefined ? timePoint : { ...timePoint, hash });
  }

  private timePointNow(previousIndex = this.noted.index): TimePoint {
    const { log, clock } = this.deps;
    return {
      index: log.applied,
      revision: log.revision,
      timeMs: clock.nowMs(),
      notedMs: clock.monotonicMs(),
      previousIndex,
      earliestMs: this.quorum.confirmedMs,
    };
  }

  /** Tasks run one after the other. A failure ends the archive. */
  private enqueue(task: () => Promise<void>): Promise<void> {
    this.work = this.work.then(async () => {
      this.isBusy = true;
      try {
        await task();
      } catch (error) {
        await this.close().catch(() => {});
        this.deps.failed(error);
      }
      this.isBusy = false;
      if (!this.isActive) this.awaited?.resolve();
    });
    return this.work;
  }

  private async writeDue(): Promise<void> {
    const { clock, writer } = this.deps;
    const { position } = this;
    if (position === undefined) return;
    await this.encode(position, this.noted.index);
    if (clock.monotonicMs() - position.writtenMs >= writer.pace.writeMs) await this.store(position);
  }

  /** Writes the time points up to `last` with the entries before them. */
  private async writeAll(last = this.noted.index): Promise<void> {
    const { position } = this;
    if (position === undefined) return;
    await this.encode(position, last);
    await this.store(position);
  }

  private async encode(position: Position, last: Index): Promise<void> {
    const { pending } = this;
    while (pending.hasMore(last)) {
      pending.encodeMore(
        position.last,
        last,
        position.isBehind ? archiveLimits.catchUpChunkBytes : archiveLimits.chunkBytes,
      );
      if ((pending.chunk?.sizeBytes ?? 0) >= this.deps.writer.pace.writeBytes) await this.store(position);
      else if (pending.hasMore(last)) await this.lagCause.encoding(this.deps.nextStep());
    }
  }

  private async store(position: Position): Promise<void> {
    const { chunk } = this.pending;
    if (chunk !== undefined) {
      position.writtenMs = this.deps.clock.monotonicMs();
      const entryCount = chunk.last.index - position.last.index;
      const isBehind = (): boolean => this.deps.log.applied - chunk.last.index >= Math.max(1, entryCount);
      await this.lagCause.writing(() => position.output!.write(chunk, { isBehind: isBehind() }));
      position.isBehind = isBehind();
      if (!position.isBehind) this.lagCause.keptUp();
      position.last = chunk.last;
      this.archivedUntilMs = chunk.timeMs || this.archivedUntilMs;
    }
    this.pending.dropEncoded();
    if (this.awaited !== undefined && this.awaited.index <= position.last.index) this.awaited.resolve();
  }

  private async open(backup: string, last: EntryId, label: SegmentLabel): Promise<void> {
    const { log, writer } = this.deps;
    await this.position?.output?.close();
    const position: Position = { backup, last, label, writtenMs: Number.NEGATIVE_INFINITY };
    this.position = position;
    const head = { clusterId: log.clusterId, previous: last, ...label };
    position.output = await writer.openLog(backup, head, log.memberId);
  }

  private async close(): Promise<void> {
    const { position } = this;
    this.position = undefined;
    this.pending.rewind();
    await position?.output?.close();
  }
}
