/**
 * Does what raft asks for: sends its messages and writes its log.
 *
 * Durability, in order: an append is written and synced, then its responses go out. Entries that a quorum has committed are applied
 * meanwhile; the store writes their effects only after this log has them (log-backlog.ts).
 */
import { assert } from "../base/assert.js";
import type { Index } from "../base/brand.js";
import type { PendingAppend } from "../core/member/events.js";
import type { DurableLog, SnapshotRecord } from "../core/ports/durable-log.js";
import type { PeerTransport } from "../core/ports/peer-transport.js";
import type { Message } from "../core/raft/message.js";
import type { PartContext } from "./context.js";
import { DiskGauge, RecentSamples } from "./health/gauges.js";
import { News } from "./news.js";
import type { Settings } from "./settings.js";
import type { Batch, LogBacklog } from "./store/log-backlog.js";

export interface OutputPorts {
  readonly log: Omit<DurableLog, "close">;
  readonly peers: Pick<PeerTransport, "send">;
  /** Replaces the store by the received snapshot at `index`. */
  readonly snapshots: { install(index: Index): Promise<void> };
}

interface RaftOutputDeps extends OutputPorts, PartContext<"core" | "driver" | "flush" | "clock" | "loop"> {
  readonly backlog: LogBacklog;
}

export class RaftOutput {
  /** Set by `finished`. */
  private isDraining = false;
  private drained = (): void => {};
  /** The durations of the writes that needed a sync. */
  readonly syncsMs = new RecentSamples();
  readonly disk: DiskGauge;

  constructor(
    private readonly options: Settings<"memberId" | "fsync">,
    private readonly deps: RaftOutputDeps,
  ) {
    const { driver, peers, backlog } = deps;
    this.disk = new DiskGauge(deps);
    driver.on("send", News.Messages, ({ messages }) => peers.send(messages));
    driver.on("save", News.Turn, ({ appends }) => {
      for (const append of appends) backlog.add(append);
      // Entries that wait may be written beside a sync that has begun since the last turn.
      if (appends.length + backlog.waitingEntries > 0) this.pump({ idle: false });
    });
    driver.on("behind", News.Notices, ({ notices }) => peers.send(notices));
    driver.onTick(() => this.pump({ idle: true }));
  }

  get isWriting(): boolean {
    return this.deps.backlog.writing.length > 0;
  }

  /** Resolves when the log has the snapshot record durably. */
  writeSnapshotRecord(snapshotRecord: SnapshotRecord): Promise<void> {
    return new Promise((durable) => {
      const append = { entries: [], snapshotRecord };
      this.deps.backlog.add({ append, mustSync: true, snapshot: undefined, responses: [], durable });
      this.pump({ idle: false });
    });
  }

  /** Call it after the driver was stopped. Writes the appends that wait, so that the store can flush all that is applied. */
  finished(): Promise<void> {
    const { backlog } = this.deps;
    const snapshotAt = backlog.waiting.findIndex(({ snapshot }) => snapshot !== undefined);
    // Nothing after a snapshot is applied.
    if (snapshotAt >= 0) backlog.waiting.length = snapshotAt;
    this.isDraining = true;
    return new Promise((resolve) => {
      this.drained = resolve;
      this.pump({ idle: true });
    });
  }

  /** Starts the next write, if there should be one now. `isNext`: it directly follows another one. */
  private pump(options: { readonly idle: boolean; readonly isNext?: boolean }): void {
    const { driver, backlog } = this.deps;
    if (driver.isStopped && !this.isDraining) return;
    this.answerDurable();
    const batch = this.nextBatch(options.idle);
    if (batch === undefined) {
      if (!this.isWriting) this.drained();
      return;
    }
    if (backlog.writing.length === 1) this.disk.begin(this.deps.clock.monotonicMs());
    const failed = (error: unknown): void => {
      backlog.fail();
      driver.break(error);
      this.drained();
    };
    const written = (): void => {
      batch.isDurable = true;
      try {
        if (backlog.writing[0] === batch) this.endWrite(batch);
      } catch (error) {
        failed(error);
      }
    };
    try {
      const writing = this.write(batch);
      // Defer: observers must see this turn before its consequences. Where each write leads to the next one, as when many
      // leases end, other events come in between.
      if (writing === undefined) (options.isNext === true ? setImmediate : queueMicrotask)(written);
      else writing.then(written, failed);
    } catch (error) {
      failed(error);
    }
  }

  /**
   * Takes the appends to write now: all that wait, but a snapshot alone, because it must be installed first. A commit index alone
   * waits for the next append, or until the member is `idle`, because nothing is lost without it.
   */
  private nextBatch(idle: boolean): Batch | undefined {
    const { backlog, clock } = this.deps;
    const { waiting } = backlog;
    if (waiting.length === 0 || backlog.hasFailed || (this.isWriting && !this.mayOverlap())) return undefined;
    if (!idle && !waiting.some(({ mustSync }) => mustSync)) return undefined;
    const snapshotAt = waiting.findIndex(({ snapshot }) => snapshot !== undefined);
    return backlog.begin(snapshotAt < 0 ? waiting.length : Math.max(snapshotAt, 1), clock.monotonicMs());
  }

  /** True if the next batch may be written while the disk syncs the one before. A much smaller one would only delay those after it. */
  private mayOverlap(): boolean {
    const { waiting, waitingEntries, writing } = this.deps.backlog;
    if (writing.length > 1 || !this.deps.log.isSyncing || waiting[0]!.snapshot !== undefined) return false;
    return 2 * waitingEntries >= writing[0]!.entryCount;
  }

  /**
   * Sends the responses before the first append that needs a sync, if nothing before them is on its way to the disk. So a follower
   * acknowledges a commit at once.
   */
  private answerDurable(): void {
    if (this.isWriting || this.isDraining) return;
    const { waiting } = this.deps.backlog;
    const answered: Message[] = [];
    for (let at = 0; at < waiting.length && !waiting[at]!.mustSync; at++) {
      const append = waiting[at]!;
      if (append.responses.length === 0) continue;
      answered.push(...append.responses);
      waiting[at] = { ...append, responses: [] };
    }
    if (answered.length === 0) return;
    this.deliver(answered);
    if (this.deps.core.hasWork) this.deps.driver.schedule();
  }

  /** Makes a batch durable. Without a promise it is durable on return. */
  private write(batch: Batch): Promise<void> | undefined {
    const snapshot = batch.appends[0]!.snapshot;
    return snapshot === undefined
      ? this.save(batch.appends)
      : this.saveSnapshot(batch, snapshot.metadata.index);
  }

  private save(batch: readonly PendingAppend[]): Promise<void> | undefined {
    const mustSync = this.options.fsync && batch.some((pending) => pending.mustSync);
    // Send the entries first, so that the followers write them at the same time.
    if (mustSync) this.deps.flush();
    return this.deps.log.append(
      batch.map((pending) => pending.append),
      { mustSync, mayBlock: this.deps.core.raft.state.tracker.isSingleton },
    );
  }

  private async saveSnapshot(batch: Batch, index: Index): Promise<void> {
    await this.deps.snapshots.install(index);
    batch.startedMs = this.deps.clock.monotonicMs();
    await this.save(batch.appends);
    this.answer(batch.appends);
    await this.deps.log.release();
  }

  /**
   * The oldest batch is durable. If there is work for a turn, it runs at once, so that entries which the write made committed are
   * answered without another round of the event loop.
   */
  private endWrite({ appends, isOneSync, startedMs }: Batch): void {
    const { backlog, clock } = this.deps;
    assert(backlog.writing[0]?.appends === appends, "responses leave in the order of their writes");
    const nowMs = clock.monotonicMs();
    if (isOneSync && startedMs !== undefined) {
      this.syncsMs.add(nowMs - startedMs, nowMs);
      this.disk.end(nowMs, this.deps.log.wasSingleCall ? 1 : 2);
    }
    // The sync of a batch that was written beside this one begins only now.
    if (backlog.writing.length > 1) this.disk.begin(nowMs);
    try {
      // For a snapshot, `saveSnapshot` has sent the responses.
      if (appends[0]!.snapshot === undefined) this.answer(appends);
      this.deps.driver.turnNow();
    } finally {
      backlog.end();
    }
    this.pump({ idle: false, isNext: true });
    // Its end may have been reported before that of this one.
    const next = backlog.writing[0];
    if (next?.isDurable) this.endWrite(next);
  }

  /** Sends the responses of a batch that is durable now. */
  private answer(batch: readonly PendingAppend[]): void {
    const responses: Message[] = [];
    for (const pending of batch) {
      responses.push(...pending.responses);
      pending.durable?.();
    }
    this.deliver(responses);
  }

  /** Responses to this member go into the core, for the next turn; the others are sent. */
  private deliver(responses: readonly Message[]): void {
    const { memberId } = this.options;
    const own: Message[] = [];
    const sent: Message[] = [];
    for (const response of responses) (response.to === memberId ? own : sent).push(response);
    if (own.length > 0) this.deps.driver.take({ type: "persisted", responses: own });
    if (sent.length > 0) this.deps.peers.send(sent);
  }
}
