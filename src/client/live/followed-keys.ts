/**
 * Follows the keys of one range for all live copies of it: one watch, and one read of all keys.
 *
 * The state only moves forward. A watch ends with its connection, because the store can come back from a backup in the meantime. The
 * next one resumes after the copy's revision if the timeline is the same (timeline-guard.ts). On another timeline, and after a compaction,
 * the readers get the difference to the newest state.
 *
 * The watch always begins before the read or the comparison. So no store can be replaced unnoticed between both.
 */

import { onAbort } from "../../base/async/on-abort.js";
import { pause } from "../../base/timers.js";
import type { KeyRange } from "../bytes.js";
import {
  ClosedError,
  GrpcCode,
  type QuorateClientError,
  unsentError,
  WatchCanceledError,
} from "../errors.js";
import { jitteredBackoffMs, jitteredMs } from "../jitter.js";
import { clientLimits } from "../limits.js";
import type { CallOptions } from "../options.js";
import { pagesOf } from "../services/pages.js";
import { KeyStore, type StoredChange } from "./key-store.js";
import {
  type LiveSource,
  type SourceBatch,
  type SourceHeader,
  type SourceWatch,
  sizeOf,
} from "./live-source.js";
import { Progress } from "./progress.js";
import { TimelineGuard } from "./timeline-guard.js";

interface LiveRange extends KeyRange {
  /** The start of each key that the names in the copy leave out. */
  readonly prefix: Uint8Array;
}

/** One live copy. All calls are synchronous, so that each of them sees whole transactions. */
export interface KeyReader {
  readonly bytesMax: number;
  /** All keys were read for the first time. */
  opened(): void;
  changed(changes: readonly StoredChange[]): void;
  /** Reports a lost connection, or undefined when the copy is up to date again. */
  connectionChanged(problem: QuorateClientError | undefined): void;
  /** Nothing follows. */
  failed(error: QuorateClientError): void;
}

/** A member with older data may answer after a lost connection. If it still does so after this time in ms, the store itself has gone back. */
const olderMsMax = 1_000;
const backoff = { firstMs: 50, msMax: clientLimits.clientLivePauseMsMax };

export class FollowedKeys {
  private store: KeyStore;
  /** All changes up to this revision are in `store`. */
  revision = 0n;
  private clusterId = 0n;
  private isRunning = false;
  /** All keys were read once. */
  isOpen = false;
  /** The history up to `revision` may be another one now, or compacted. */
  private mustRead = true;
  /** When a member first answered with older data, as `performance.now()`. */
  private olderSinceMs: number | undefined;
  /** Failures since the last success. */
  private failures = 0;
  private problem: QuorateClientError | undefined;
  /** Undefined while nobody knows whether `store` is still right. */
  private watcher: SourceWatch | undefined;
  private readonly readers = new Set<KeyReader>();
  private readonly closing = new AbortController();
  private readonly progress: Progress;
  private readonly guard: TimelineGuard;
  private readonly confirm = (): Promise<void> => this.progress.confirm({});

  constructor(
    private readonly source: LiveSource,
    private readonly range: LiveRange,
    private readonly onClose: () => void,
  ) {
    this.store = new KeyStore(range.prefix.length);
    this.guard = new TimelineGuard(source, range, { store: () => this.store, revision: () => this.revision });
    this.progress = new Progress(source, range, {
      revision: () => this.revision,
      size: () => this.store.size,
      watcher: () => this.watcher,
      closed: this.closing.signal,
    });
  }

  /** The time `confirmedMs` on the wall clock. */
  get asOfMs(): number {
    return this.progress.asOfMs;
  }

  /** The time up to which `store` has all changes, on the clock of `performance.now()`. */
  get confirmedMs(): number {
    return this.progress.confirmedMs;
  }

  /** Default deadline of a call in ms. */
  get callMs(): number {
    return this.source.callMs;
  }

  add(reader: KeyReader): void {
    this.readers.add(reader);
    if (!this.isRunning) void this.run();
    if (this.problem !== undefined) reader.connectionChanged(this.problem);
    if (!this.isOpen) return;
    this.checkRoom(this.store.bytes);
    if (this.readers.has(reader)) reader.opened();
  }

  /** The watch ends with its last reader. */
  remove(reader: KeyReader): void {
    if (this.readers.delete(reader) && this.readers.size === 0) this.close();
  }

  /** All pairs, as if each had just been written. */
  all(): readonly StoredChange[] {
    return this.store.all();
  }

  warn(error: Error): void {
    this.source.warn(error);
  }

  fresh(options: CallOptions): Promise<void> {
    this.source.checkOptions?.(options);
    return this.guard.urgently(this.progress.confirm(options));
  }

  private close(): void {
    this.onClose();
    this.closing.abort();
  }

  private async run(): Promise<void> {
    this.isRunning = true;
    const { signal } = this.closing;
    while (!signal.aborted) {
      try {
        await this.follow();
      } catch (error) {
        if (signal.aborted) return;
        if (error instanceof ClosedError) return this.fail(error);
        // After a compaction, there still is a server, and the keys are read again.
        const isCompacted = error instanceof WatchCanceledError && error.compactRevision !== undefined;
        if (isCompacted) this.mustRead = true;
        await this.backOff(isCompacted ? undefined : (error as QuorateClientError), signal);
      }
    }
  }

  /** Returns when the watch was closed, or must begin elsewhere. Errors: those of the watch and of reads. */
  private async follow(): Promise<void> {
    const isResumed = !this.mustRead;
    const watch = this.source.watch(this.range, isResumed ? this.revision + 1n : 0n);
    const over = new AbortController();
    const stopListening = onAbort(this.closing.signal, () => watch.close());
    try {
      const firstRevision = await watch.ready();
      if (!isResumed) {
        const hasTimeline = await this.read();
        // The watch may be at a standby that lags. It reports that a failover has lost a write only to a watch that starts after it.
        if (hasTimeline && firstRevision !== undefined && firstRevision <= this.revision) return;
      }
      const continuity = isResumed ? await this.guard.check(this.closing.signal) : "same";
      if (continuity === "other") this.mustRead = true;
      if (this.mustRead || this.closing.signal.aborted) return;
      this.progress.restarted();
      if (continuity === "same") this.trust(watch, over.signal);
      else void this.compare(watch, over.signal);
      await this.takeAll(watch);
    } finally {
      this.watcher = undefined;
      over.abort();
      stopListening();
      watch.close();
    }
  }

  /** Reads all keys. Returns true if the server has named its timeline, as each cluster with a standby does. */
  private async read(): Promise<boolean> {
    const { signal } = this.closing;
    const timeline = await this.guard.currentTimeline(signal);
    const startedMs = performance.now();
    const next = new KeyStore(this.range.prefix.length);
    let first: SourceHeader | undefined;
    for await (const { header, kvs } of pagesOf(this.range, {}, (key, read) =>
      this.source.get(key, { ...read, signal }),
    )) {
      if (first === undefined) this.checkAge(header!);
      first ??= header!;
      for (const kv of kvs) next.add(kv);
      this.checkRoom(next.bytes);
    }
    this.guard.begin(first!, timeline);
    if (!signal.aborted) this.replace(next, first!, startedMs);
    return timeline !== undefined && timeline.timeline !== "";
  }

  /** The keys are those of the watch's server, so the copy can confirm that it is up to date. */
  private trust(watch: SourceWatch, over: AbortSignal): void {
    this.watcher = watch;
    this.progress.moved();
    void this.keepChecking(over);
  }

  /** Compares the keys with the server while the watch's events are applied. Ends the watch if they differ. */
  private async compare(watch: SourceWatch, over: AbortSignal): Promise<void> {
    const { guard } = this;
    await guard.delay(over);
    while (!over.aborted) {
      try {
        const isSame = await guard.compareRest(over);
        if (over.aborted) return;
        if (!isSame) {
          this.mustRead = true;
          return watch.close();
        }
        if (this.watcher === undefined) this.trust(watch, over);
        if (!guard.isPartlyOld) return;
        // The store may have been replaced in the middle. That is too rare to pay for while connections break.
        await pause(jitteredMs(clientLimits.clientCompareAgainMs), over);
      } catch (error) {
        if (!over.aborted) await this.backOff(error as QuorateClientError, over);
      }
    }
  }

  /** `problem`: undefined if there still is a server. The pause is random, so that the clients of a member do not all come at once. */
  private backOff(problem: QuorateClientError | undefined, over: AbortSignal): Promise<void> {
    if (problem !== undefined) this.report(problem);
    return pause(jitteredBackoffMs(backoff, this.failures++), over);
  }

  /** Errors: `QuorateClientError` Unavailable if the answer comes from a member that may lag behind. */
  private checkAge({ revision, clusterId }: SourceHeader): void {
    if (revision < this.revision && clusterId === this.clusterId) {
      this.olderSinceMs ??= performance.now();
      const text = `a member answered with revision ${revision}, and ${this.revision} was there already`;
      if (performance.now() - this.olderSinceMs < olderMsMax) {
        // Then nothing is missed, and the next member may have the history of the copy.
        this.mustRead = false;
        throw unsentError(GrpcCode.Unavailable, text);
      }
    }
    this.olderSinceMs = undefined;
  }

  private replace(next: KeyStore, { revision, clusterId }: SourceHeader, startedMs: number): void {
    const { isOpen } = this;
    this.isOpen = true;
    this.mustRead = false;
    this.revision = revision;
    this.clusterId = clusterId;
    this.progress.reached(startedMs);
    if (isOpen) {
      const changes = this.store.replace(next, revision);
      for (const reader of this.readers) reader.changed(changes);
    } else {
      this.store = next;
      for (const reader of this.readers) reader.opened();
    }
  }

  private async takeAll(watch: SourceWatch): Promise<void> {
    let bytes = 0;
    for await (const batch of watch) {
      const batchBytes = sizeOf(batch);
      // The loops over the copy have a turn first. So those that do nothing slow are done with what came before.
      if (bytes > 0 && bytes + batchBytes > clientLimits.clientLiveTurnBytesMax) {
        bytes = 0;
        await pause(0);
      }
      bytes += batchBytes;
      this.take(batch);
    }
  }

  private take({ events, header }: SourceBatch): void {
    // The watch has begun before the read.
    const changes = this.store.apply(events.filter(({ kv }) => kv.modRevision > this.revision));
    const newest = events.at(-1)?.kv.modRevision ?? this.progress.provenBy(header);
    if (newest > this.revision) this.revision = newest;
    if (changes.length > 0) {
      this.guard.changed(changes);
      for (const reader of this.readers) reader.changed(changes);
      this.checkRoom(this.store.bytes);
    }
    this.progress.moved();
    if (this.watcher !== undefined) this.guard.nameLate(this.confirm, this.closing.signal);
  }

  /** Finds out from time to time that the copy has the newest state, or that no server can say so. */
  private async keepChecking(over: AbortSignal): Promise<void> {
    while (!over.aborted) {
      try {
        await this.confirm();
        if (over.aborted) return;
        this.failures = 0;
        this.report(undefined);
      } catch (error) {
        if (!over.aborted) this.report(error as QuorateClientError);
      }
      await pause(this.progress.checkMs, over);
    }
  }

  private report(problem: QuorateClientError | undefined): void {
    if (problem?.message === this.problem?.message) return;
    this.problem = problem;
    for (const reader of this.readers) reader.connectionChanged(problem);
  }

  private checkRoom(bytes: number): void {
    for (const reader of this.readers) {
      if (bytes <= reader.bytesMax) continue;
      const text = `the keys of the live copy take more than ${reader.bytesMax} bytes: choose a longer prefix or a larger bytesMax`;
      reader.failed(unsentError(GrpcCode.ResourceExhausted, text));
    }
  }

  private fail(error: QuorateClientError): void {
    for (const reader of this.readers) reader.failed(error);
  }
}
