/**
 * The Raft log on the simulated disk. It takes the same steps as storage/wal/wal.ts and open.ts with real files, and uses
 * the real writer and reader. It reports to `watch` what was written and what is durable.
 */
import { assert } from "../../../src/base/assert.js";
import type { Index } from "../../../src/base/brand.js";
import { concatBytes } from "../../../src/base/bytes.js";
import { failpoints } from "../../../src/base/etcd/failpoint.js";
import { limits } from "../../../src/base/limits.js";
import type {
  AppendOptions,
  DurableLog,
  LogAppend,
  RecoveredLog,
} from "../../../src/core/ports/durable-log.js";
import type { HardState } from "../../../src/core/raft/types.js";
import { emptyConfState } from "../../../src/core/raft/types.js";
import { LogWriter, type PlannedWrite } from "../../../src/storage/wal/log-writer.js";
import { type LogEnd, LogReplay } from "../../../src/storage/wal/replay.js";
import {
  newestRun,
  type SegmentRef,
  segmentRef,
  sortedSegments,
} from "../../../src/storage/wal/segment-name.js";
import type { Branch, Coverage } from "../checks/coverage.js";
import type { SimulatedDisk } from "./disk.js";
import type { Sleep } from "./simulated-blocks.js";
import { type Directory, SimulatedFile } from "./simulated-files.js";

/** Observes the writes to the log of a member. */
export interface LogWatch {
  written(append: LogAppend): void;
  /** The `count` oldest of the appends that were not durable are durable now. */
  synced(count: number): void;
}

export interface LogDeps {
  readonly disk: SimulatedDisk;
  readonly sleep: Sleep;
  readonly watch: LogWatch;
  readonly coverage: Coverage;
  /** Called at points where a crash leaves a rare intermediate state on disk. */
  readonly mayCrash: (where: Branch, probability: number) => void;
}

export interface LogOptions {
  readonly metadata: Uint8Array;
  readonly segmentBytes: number;
}

export class SimulatedLog implements DurableLog {
  readonly wasSingleCall = false;
  private failed = false;
  /** These four are as in storage/wal/wal.ts. */
  private appending: Promise<void> | undefined;
  private running = 0;
  private syncing: Promise<void> | undefined;
  private overlaps = 0;
  /** Appends that were written and are not durable yet. */
  private written = 0;

  private constructor(
    private readonly options: LogOptions,
    private readonly deps: LogDeps,
    private readonly writer: LogWriter,
    private file: SimulatedFile,
    /** Belongs to this process. After a crash the disk has a new one. */
    private readonly directory: Directory,
  ) {}

  static exists(disk: SimulatedDisk): boolean {
    return sortedSegments([...disk.log.names.keys()]).length > 0;
  }

  /** Creates a log. Like createWal, it is durable before it gets its final name. */
  static create(
    options: LogOptions,
    deps: LogDeps,
  ): { readonly log: SimulatedLog; readonly recovered: RecoveredLog } {
    const { metadata, segmentBytes } = options;
    const first = segmentRef(0, 0);
    const { bytes, chain } = LogWriter.firstWrite(metadata);
    const file = new SimulatedFile(segmentBytes);
    file.write(bytes, 0);
    file.sync();
    const directory = deps.disk.log;
    directory.names.set(first.name, file);
    directory.sync();
    const hardState: HardState = { term: 0, vote: 0n, commit: 0 };
    const writer = new LogWriter({
      metadata,
      segmentBytes,
      segments: [first],
      snapshotRecord: { index: 0, segment: first },
      offsetBytes: bytes.length,
      filledBytes: segmentBytes,
      chain,
      hardState,
      lastIndex: 0,
    });
    const snapshotRecord = { index: 0, term: 0, confState: emptyConfState };
    const recovered = { metadata, hardState, entries: [], snapshotRecord };
    return { log: new SimulatedLog(options, deps, writer, file, directory), recovered };
  }

  /** Errors: DamageError. */
  static open(
    fromIndex: Index,
    options: LogOptions,
    deps: LogDeps,
  ): { readonly log: SimulatedLog; readonly recovered: RecoveredLog } {
    const directory = deps.disk.log;
    const { names } = directory;
    const segments = sortedSegments([...names.keys()]);
    const run = newestRun(segments);
    const replay = new LogReplay(fromIndex);
    for (const ref of run) {
      replay.read({ ref, bytes: names.get(ref.name)!.pages, isLast: ref === run.at(-1) });
    }
    const { recovered, end } = replay.finish();
    for (const name of [...names.keys()]) if (name.endsWith(".tmp")) names.delete(name);
    const file = names.get(run.at(-1)!.name)!;
    settleTail(file, end, deps);
    directory.sync();
    const writer = writerAt(recovered, end, segments, file, options);
    return { log: new SimulatedLog(options, deps, writer, file, directory), recovered };
  }

  get isSyncing(): boolean {
    return this.syncing !== undefined && this.overlaps < 16;
  }

  async append(appends: readonly LogAppend[], options: AppendOptions): Promise<void> {
    assert(
      this.running === 0 || this.isSyncing,
      "an append begins when the last one has ended, or is synced",
    );
    this.checkUsable();
    if (this.running > 0) {
      this.overlaps++;
      this.deps.coverage.hit("log/written while the disk syncs the write before");
    }
    this.running++;
    const before = this.appending;
    this.appending = this.appendNow(appends, options).then(() => before);
    try {
      await this.appending;
    } catch (error) {
      this.failed = true;
      throw error;
    } finally {
      this.running--;
    }
  }

  async release(): Promise<void> {
    await this.appending;
    this.checkUsable();
    const { disk, sleep, coverage, mayCrash } = this.deps;
    const { directory } = this;
    const released = this.writer.release();
    for (const { name } of released) directory.names.delete(name);
    if (released.length === 0) return;
    coverage.hit("log/segments released");
    await sleep(disk.syncUs());
    mayCrash("log/segments released, crash before that was durable", 0.03);
    directory.sync();
  }

  async close(): Promise<void> {
    await this.appending?.catch(() => {});
    if (!this.failed && !this.writer.synced) await this.sync(this.file);
    this.failed = true;
  }

  private checkUsable(): void {
    if (this.failed) throw new Error("the Raft log failed before and takes no more");
  }

  private async appendNow(appends: readonly LogAppend[], options: AppendOptions): Promise<void> {
    const { writer, syncing } = this;
    const { disk } = this.deps;
    this.syncing = undefined;
    const wasSynced = writer.synced;
    const planned = writer.plan(appends);
    if (planned?.opens !== undefined) {
      await syncing;
      await this.begin(planned, planned.opens, wasSynced, appends);
      return;
    }
    if (planned !== undefined) {
      disk.checkSpace();
      this.file.write(concatBytes(planned.parts), planned.offsetBytes);
      this.noteWritten(appends);
      if (disk.dice.chance(0.1)) this.file.writeBack(disk.dice, 0.5);
    }
    if (syncing !== undefined) await syncing;
    if (!options.mustSync || writer.synced) return;
    failpoints.walBeforeSync?.();
    const { written } = this;
    const synced = this.sync(this.file);
    if ((planned?.lengthBytes ?? 0) >= limits.logOverlapBytesMin) this.syncing = synced;
    await synced;
    this.syncing = undefined;
    this.afterSync(written);
  }

  private noteWritten(appends: readonly LogAppend[]): void {
    for (const append of appends) this.deps.watch.written(append);
    this.written += appends.length;
  }

  private afterSync(written = this.written): void {
    if (this.running < 2) {
      this.writer.markSynced();
      this.overlaps = 0;
    }
    this.deps.watch.synced(written);
    this.written -= written;
    failpoints.walAfterSync?.();
  }

  /** Makes durable what is in the file now. */
  private async sync(file: SimulatedFile): Promise<void> {
    const { disk, sleep } = this.deps;
    const end = file.unsyncedEnd;
    await sleep(disk.syncUs());
    disk.checkSync();
    file.sync(end);
  }

  /** Like Wal.begin: the new segment is durable before it gets its name, and the name before `append` resolves. */
  private async begin(
    planned: PlannedWrite,
    ref: SegmentRef,
    wasSynced: boolean,
    appends: readonly LogAppend[],
  ): Promise<void> {
    const { disk, sleep, coverage } = this.deps;
    const { directory } = this;
    // The next plan reuses this memory. There is no other plan before this function ends, but a copy is safer.
    const bytes = concatBytes(planned.parts);
    if (!wasSynced) await this.sync(this.file);
    disk.checkSpace();
    const temporary = "0.tmp";
    const file = new SimulatedFile(this.options.segmentBytes);
    directory.names.set(temporary, file);
    file.write(bytes, planned.offsetBytes);
    failpoints.walBeforeSync?.();
    await this.sync(file);
    directory.names.delete(temporary);
    directory.names.set(ref.name, file);
    await sleep(disk.syncUs());
    directory.sync();
    this.file = file;
    this.noteWritten(appends);
    coverage.hit("log/segment started");
    this.afterSync();
  }
}

function writerAt(
  recovered: RecoveredLog,
  end: LogEnd,
  segments: readonly SegmentRef[],
  file: SimulatedFile,
  options: LogOptions,
): LogWriter {
  return new LogWriter({
    metadata: recovered.metadata,
    segmentBytes: options.segmentBytes,
    segments,
    snapshotRecord: { index: recovered.snapshotRecord.index, segment: end.snapshotSegment },
    offsetBytes: end.offsetBytes,
    filledBytes: end.torn ? end.offsetBytes : file.sizeBytes,
    chain: end.chain,
    hardState: end.hardState,
    lastIndex: end.lastIndex,
  });
}

/** Like settleTail of open.ts: overwrites a torn write with zeros, and makes everything that was read durable. */
function settleTail(file: SimulatedFile, end: LogEnd, deps: LogDeps): void {
  if (end.torn) {
    deps.coverage.hit("log/torn write cut");
    file.write(new Uint8Array(file.sizeBytes - end.offsetBytes), end.offsetBytes);
    deps.mayCrash("log/torn write cut, crash before the cut was durable", 0.15);
  }
  // The last writes of a killed process may be only in the page cache.
  file.sync();
}
