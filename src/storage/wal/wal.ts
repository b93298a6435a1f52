/**
 * The Raft log on disk, in etcd's file format: `<dir>/%016x-%016x.wal`. This file does the I/O. The other parts:
 * record.ts (the bytes), tail.ts (what a crash can leave), replay.ts (reading), log-writer.ts (what is written
 * where).
 *
 * Each `append` is one write and one sync, in the thread pool, and a small one is mostly a single call. A lone voter may use the event loop
 * (sync-policy.ts). While the disk syncs a large one, the next is written: otherwise the disk would wait for a copy of megabytes. After a
 * failed write or sync the content of the disk is unknown, and a second fsync would not reveal it. The log then
 * refuses all further calls, and the process is expected to stop. There is one exception: a write that finds the disk
 * full is repeated when there is space, because it has changed nothing but its own byte range.
 */

import { rm } from "node:fs/promises";
import { join } from "node:path";
import { assert } from "../../base/assert.js";
import { failpoints, sleepAt } from "../../base/etcd/failpoint.js";
import { limits } from "../../base/limits.js";
import type { Logger } from "../../base/logger.js";
import type { Clock } from "../../core/ports/clock.js";
import type { AppendOptions, DurableLog, LogAppend } from "../../core/ports/durable-log.js";
import { processLoop } from "../../loop/process-loop.js";
import { renameDurably, syncDirectory } from "../directory.js";
import { isDiskFull, type ReleaseReserve, writeWithReserve } from "../write-with-reserve.js";
import type { LogWriter, PlannedWrite } from "./log-writer.js";
import { SegmentFile } from "./segment-file.js";
import type { SegmentRef } from "./segment-name.js";
import { SyncPolicy } from "./sync-policy.js";

/** Feeds etcd_disk_wal_write_bytes_total, …_write_duration_seconds and …_fsync_duration_seconds. */
export interface WalObserver {
  /** `durationMs` is undefined if the write was part of its sync. */
  wrote(bytes: number, durationMs: number | undefined): void;
  /** A sync began at `startedMs` and does not block this thread. `synced` ends it. */
  syncing(startedMs: number): void;
  synced(durationMs: number): void;
}

export interface WalDeps {
  readonly clock: Pick<Clock, "monotonicMs">;
  readonly logger: Logger;
  readonly observer: WalObserver;
  readonly releaseReserve: ReleaseReserve;
}

interface WalParts {
  readonly directory: string;
  readonly segmentBytes: number;
  readonly writer: LogWriter;
  readonly file: SegmentFile;
}

/** The `caller` of the log lines, by which operators filter. */
export const logCaller = "storage/wal";
/** The name of a segment until its first write is durable. */
const temporaryName = "0.tmp";
/** Slower syncs are logged; the value is etcd's. */
const slowSyncMs = 1_000;
/** The log marks what is durable (tail.ts) only while nothing is on its way to the disk. */
const overlapsMax = 16;
/**
 * So many appends in a row write and sync in one call, which saves a handover between threads. The next one takes two, so that metrics and
 * tracing tools still tell writes from syncs. So do all on a disk that is slower than etcd's manual allows, where the handover does not count.
 */
const singleCallsMax = 15;
const singleCallSyncMsMax = 10;

export class Wal implements DurableLog {
  wasSingleCall = false;
  private readonly policy = new SyncPolicy(() => processLoop.readings.cpuWaitMs());
  private readonly writer: LogWriter;
  private file: SegmentFile;
  /** The last append, while it runs. */
  private appending: Promise<void> | undefined;
  /** How many appends run: at most two. */
  private running = 0;
  /** The sync of a large append in the thread pool, until the next append is written beside it. */
  private syncing: Promise<void> | undefined;
  /** Appends in a row that were written beside a sync. */
  private overlaps = 0;
  private singleCallsLeft = 0;
  private failure: Error | undefined;
  private closed = false;

  constructor(
    private readonly parts: WalParts,
    private readonly deps: WalDeps,
  ) {
    this.writer = parts.writer;
    this.file = parts.file;
  }

  get isSyncing(): boolean {
    return this.syncing !== undefined && this.overlaps < overlapsMax;
  }

  append(appends: readonly LogAppend[], options: AppendOptions): Promise<void> | undefined {
    assert(
      this.running === 0 || this.isSyncing,
      "an append begins when the last one has ended, or is synced",
    );
    this.checkUsable();
    this.wasSingleCall = false;
    try {
      const rest =
        this.running === 0 ? this.appendNow(appends, options) : this.appendBeside(appends, options);
      if (rest === undefined) return undefined;
      this.running++;
      this.appending = this.awaitRest(rest);
    } catch (error) {
      throw this.noteFailure(error);
    }
    return this.appending;
  }

  async release(): Promise<void> {
    // A running append may add a segment or a snapshot record, which changes what can be deleted.
    await this.appending?.catch(() => {});
    this.checkUsable();
    const segments = this.writer.release();
    for (const { name } of segments) await rm(join(this.parts.directory, name), { force: true });
    if (segments.length === 0) return;
    await syncDirectory(this.parts.directory);
    const fields = { count: segments.length, index: this.writer.snapshotIndex };
    this.deps.logger.info(logCaller, "released log segments", fields);
  }

  async close(): Promise<void> {
    if (this.closed) return;
    await this.appending?.catch(() => {});
    this.closed = true;
    if (this.failure === undefined && !this.writer.synced) await this.file.sync();
    await this.file.close();
  }

  private checkUsable(): void {
    if (this.failure !== undefined) {
      throw new Error(`the Raft log failed earlier and accepts no more writes: ${this.failure.message}`, {
        cause: this.failure,
      });
    }
    if (this.closed) throw new Error("the Raft log is closed");
  }

  private noteFailure(error: unknown): Error {
    this.failure = error instanceof Error ? error : new Error(String(error));
    return this.failure;
  }

  /** Undefined if everything was done on the event loop. Promises would be a tenth of the garbage of a single put. */
  private appendNow(appends: readonly LogAppend[], options: AppendOptions): Promise<void> | undefined {
    const wasSynced = this.writer.synced;
    const planned = this.writer.plan(appends);
    if (planned?.opens !== undefined) return this.begin(planned, planned.opens, wasSynced);
    if (planned !== undefined && !this.writeOnLoop(planned, options))
      return wasSynced && this.takesSingleCall(planned, options)
        ? this.writeDurably(planned)
        : this.writeInPool(planned, options);
    return this.sync(planned?.lengthBytes ?? 0, options);
  }

  /** Writes while the disk syncs the append before, and has it sync this one next. */
  private async appendBeside(appends: readonly LogAppend[], options: AppendOptions): Promise<void> {
    const { appending, syncing } = this;
    this.syncing = undefined;
    this.overlaps++;
    const planned = this.writer.plan(appends);
    const opens = planned?.opens;
    if (planned !== undefined && opens === undefined && !this.writeOnLoop(planned, options))
      await this.writePlanned(planned);
    await syncing;
    if (planned !== undefined && opens !== undefined) await this.begin(planned, opens, false);
    else await this.sync(planned?.lengthBytes ?? 0, options);
    await appending;
  }

  private async awaitRest(rest: Promise<void>): Promise<void> {
    try {
      await rest;
    } catch (error) {
      throw this.noteFailure(error);
    } finally {
      this.running--;
    }
  }

  /** False if the write must run in the thread pool: it must not block, or the disk is slow or full. */
  private writeOnLoop({ parts, lengthBytes, offsetBytes }: PlannedWrite, options: AppendOptions): boolean {
    if (options.mayBlock !== true) return false;
    const { clock, observer } = this.deps;
    const start = clock.monotonicMs();
    if (!this.policy.writesOnLoop(lengthBytes, start)) return false;
    this.policy.beginsOnLoop(start);
    try {
      this.file.writeOnLoop(parts, offsetBytes);
    } catch (error) {
      if (!isDiskFull(error)) throw error;
      return false;
    }
    const end = clock.monotonicMs();
    this.policy.tookOnLoop(end - start, end);
    observer.wrote(lengthBytes, end - start);
    return true;
  }

  private takesSingleCall({ lengthBytes }: PlannedWrite, { mustSync }: AppendOptions): boolean {
    const isWanted = mustSync && lengthBytes < limits.logOverlapBytesMin && this.singleCallsLeft > 0;
    return isWanted && this.file.canWriteDurably && failpoints.walBeforeSync === undefined;
  }

  /** Everything before `planned` must be durable. */
  private writeDurably({ parts, lengthBytes, offsetBytes }: PlannedWrite): Promise<void> {
    const { observer, releaseReserve } = this.deps;
    this.singleCallsLeft--;
    this.wasSingleCall = true;
    observer.wrote(lengthBytes, undefined);
    return this.timeSync(() =>
      writeWithReserve(releaseReserve, lengthBytes, () => this.file.writeDurably(parts, offsetBytes)),
    );
  }

  private async writeInPool(planned: PlannedWrite, options: AppendOptions): Promise<void> {
    await this.writePlanned(planned);
    await this.sync(planned.lengthBytes, options);
  }

  private async writePlanned({ parts, lengthBytes, offsetBytes }: PlannedWrite): Promise<void> {
    const { clock, observer } = this.deps;
    const start = clock.monotonicMs();
    await writeWithReserve(this.deps.releaseReserve, lengthBytes, () => this.file.write(parts, offsetBytes));
    observer.wrote(lengthBytes, clock.monotonicMs() - start);
  }

  /** Syncs the file after a write of `sizeBytes`. Undefined if nothing is left to wait for. */
  private sync(sizeBytes: number, options: AppendOptions): Promise<void> | undefined {
    if (!options.mustSync || this.writer.synced) return undefined;
    const sleep = sleepAt("walBeforeSync");
    if (sleep !== undefined) return sleep.then(() => this.syncInPool(sizeBytes));
    if (options.mayBlock !== true) return this.syncInPool(sizeBytes);
    const start = this.deps.clock.monotonicMs();
    if (!this.policy.syncsOnLoop(sizeBytes, start)) return this.syncInPool(sizeBytes);
    this.policy.beginsOnLoop(start);
    this.file.syncOnLoop();
    const end = this.deps.clock.monotonicMs();
    this.policy.tookOnLoop(end - start, end);
    return this.afterSync(end - start);
  }

  private syncInPool(sizeBytes: number): Promise<void> {
    this.singleCallsLeft = singleCallsMax;
    return this.timeSync(() => {
      const synced = this.file.sync();
      if (sizeBytes >= limits.logOverlapBytesMin) this.syncing = synced;
      return synced;
    });
  }

  /** `sync` begins the call in the thread pool that makes an append durable. */
  private async timeSync(sync: () => Promise<void>): Promise<void> {
    const start = this.deps.clock.monotonicMs();
    this.deps.observer.syncing(start);
    await sync();
    this.syncing = undefined;
    const tookMs = this.deps.clock.monotonicMs() - start;
    this.policy.syncedInPool(tookMs);
    if (tookMs > singleCallSyncMsMax) this.singleCallsLeft = 0;
    return this.afterSync(tookMs);
  }

  private afterSync(tookMs: number): Promise<void> | undefined {
    // The append beside this one is written, and not durable.
    if (this.running < 2) {
      this.writer.markSynced();
      this.overlaps = 0;
    }
    this.deps.observer.synced(tookMs);
    if (tookMs > slowSyncMs) {
      this.deps.logger.warn(logCaller, "slow fdatasync", {
        took: `${tookMs.toFixed(3)}ms`,
        "expected-duration": `${slowSyncMs}ms`,
      });
    }
    return sleepAt("walAfterSync");
  }

  /**
   * Begins the next segment with `planned`. The data is durable before the file gets its name, and the name is
   * durable before this resolves. So a crash leaves the log either unchanged or with the whole write, and a segment
   * is complete whenever a newer one exists.
   */
  private async begin(planned: PlannedWrite, ref: SegmentRef, wasSynced: boolean): Promise<void> {
    const { clock, logger, observer } = this.deps;
    if (!wasSynced) await this.file.sync();
    const { directory, segmentBytes } = this.parts;
    const path = join(directory, temporaryName);
    const file = await writeWithReserve(this.deps.releaseReserve, 0, () =>
      SegmentFile.create(path, segmentBytes),
    );
    const start = clock.monotonicMs();
    await writeWithReserve(this.deps.releaseReserve, planned.lengthBytes, () =>
      file.write(planned.parts, planned.offsetBytes),
    );
    observer.wrote(planned.lengthBytes, clock.monotonicMs() - start);
    await sleepAt("walBeforeSync");
    const before = clock.monotonicMs();
    observer.syncing(before);
    await file.sync();
    const tookMs = clock.monotonicMs() - before;
    await renameDurably(path, join(directory, ref.name));
    const old = this.file;
    this.file = file;
    await this.afterSync(tookMs);
    await old.close();
    logger.info(logCaller, "created a new WAL segment", { path: join(directory, ref.name) });
  }
}
