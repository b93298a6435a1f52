/**
 * Reads and deletes the backups at one location. A bucket has immutable objects (object-names.ts). A directory has such objects if they are
 * encrypted, plain files (backup-files.ts) otherwise, and both for a while after a change. All methods fail with the errors of the store.
 */

import { rm } from "node:fs/promises";
import { basename, join } from "node:path";
import { assert } from "../../../base/assert.js";
import { inParts, inSteps } from "../../../base/async/next-turn.js";
import type { EpochMs } from "../../../base/brand.js";
import { concatBytes } from "../../../base/bytes.js";
import { DamageError } from "../../../base/etcd/errors.js";
import { processLoop } from "../../../loop/process-loop.js";
import { EtcdFile } from "../../../storage/etcd/etcd-file.js";
import { SnapshotError } from "../../../storage/etcd/snapshot-error.js";
import { positionOf, type SnapshotPosition } from "../../../storage/etcd/snapshot-position.js";
import { saveStream } from "../../../storage/write-parts.js";
import { type BackupDisk, memoryFile, type ReadableFile } from "./backup-disk.js";
import { type ArchiveSegment, type BackupFiles, backupOf, backupsAmong, hasObjects } from "./backup-files.js";
import type { ObjectCodec } from "./object-codec.js";
import {
  catalogPrefix,
  headEnding,
  logPrefix,
  parseObjectName,
  type Span,
  segmentEnding,
} from "./object-names.js";
import type { ObjectStore } from "./object-store.js";
import { damageIn, type SegmentDamage } from "./segment-damage.js";
import { isUnfinished, readAt, SegmentReader, TruncatedSegment } from "./segment-reader.js";

export type SegmentObject = ArchiveSegment & Span;

/** Sees the bytes of a long transfer. */
export type TransferObserver = (
  chunks: AsyncIterable<Uint8Array>,
  sizeBytes: number,
) => AsyncIterable<Uint8Array>;

/** The log of a day has 21,600 objects, and a bucket takes tens of milliseconds for each. The SDK opens up to 50 connections. */
const readAhead = { objectsMax: 48, bytesMax: 16 * 1024 * 1024 } as const;

/** Maps with several requests under way. */
export async function readEach<Item, Result>(
  items: readonly Item[],
  read: (item: Item, at: number) => Promise<Result>,
): Promise<Result[]> {
  const results: Result[] = [];
  for (let at = 0; at < items.length; at += readAhead.objectsMax) {
    const part = items.slice(at, at + readAhead.objectsMax);
    results.push(...(await Promise.all(part.map((item, offset) => read(item, at + offset)))));
  }
  return results;
}

export class Archive implements Disposable {
  /** `disk`: undefined for a bucket. */
  constructor(
    readonly store: ObjectStore,
    readonly codec: ObjectCodec,
    readonly disk: BackupDisk | undefined,
  ) {}

  get location(): string {
    return this.store.location;
  }

  pathOf(name: string): string {
    return this.disk ? join(this.location, name) : `${this.location}/${name}`;
  }

  /** Lists the backups, the oldest first. */
  async backups(nowMs: EpochMs): Promise<readonly BackupFiles[]> {
    const listed = await this.store.list(this.disk ? { except: segmentEnding } : { prefix: catalogPrefix });
    return backupsAmong(listed, nowMs, (name) => this.pathOf(name));
  }

  /** All segments of a backup, in the order of their first entries. */
  async logOf(files: BackupFiles): Promise<ArchiveSegment[]> {
    return [...files.segments, ...(await this.objectsOf(files))].sort((a, b) => a.firstIndex - b.firstIndex);
  }

  /** The segments that `files` does not list, in the order of the log. */
  async objectsOf(files: BackupFiles, after?: SegmentObject): Promise<SegmentObject[]> {
    if (!hasObjects(files)) return [];
    const from = after && { after: basename(after.path) };
    const objects: SegmentObject[] = [];
    const listed = await this.store.list({ prefix: logPrefix(files.name), ...from });
    for await (const part of inParts(listed, processLoop.nextStep)) {
      for (const name of part) {
        const parsed = parseObjectName(name);
        if (parsed?.kind === "segment" && parsed.backup === files.name)
          objects.push({ path: this.pathOf(name), ...parsed.span });
      }
    }
    return objects;
  }

  /** Errors: those of `SegmentReader.open`, and BackupKeyError. */
  async openSegment({ path, summary }: ArchiveSegment): Promise<SegmentReader> {
    if (summary === undefined) return SegmentReader.open(path, await this.disk!.open(path));
    const chunks: Uint8Array[] = [];
    try {
      for await (const chunk of this.read(path, summary.sizeBytes)) chunks.push(chunk);
    } catch (error) {
      throw error instanceof DamageError ? new TruncatedSegment(error.message) : error;
    }
    return SegmentReader.open(path, memoryFile(concatBytes(chunks)));
  }

  /** Describes the damage in a truncated segment; undefined for a torn end. It reads the rest of a plain file. */
  async damageOf(
    { path, summary }: ArchiveSegment,
    { rest }: TruncatedSegment,
  ): Promise<SegmentDamage | undefined> {
    // No crash leaves half an object.
    if (summary !== undefined) return summary;
    if (rest === undefined) return undefined;
    let file: ReadableFile | undefined;
    try {
      file = await this.disk!.open(path);
      // Not what was appended since: that may complete the record.
      const bytes = await readAt(file, rest.at, rest.sizeBytes - rest.at);
      return await inSteps(damageIn(bytes, rest.at), processLoop.nextStep);
    } catch (error) {
      if (isUnfinished(error)) return undefined;
      throw error;
    } finally {
      await file?.close();
    }
  }

  /** Pairs each segment with its `openSegment`, and fetches the next objects meanwhile. */
  *inOrder<Segment extends ArchiveSegment>(
    segments: readonly Segment[],
  ): Generator<readonly [Segment, () => Promise<SegmentReader>]> {
    const fetched = new Map<Segment, Promise<SegmentReader>>();
    const fetchFrom = (at: number): void => {
      let sizeBytes = 0;
      for (const segment of segments.slice(at, at + readAhead.objectsMax)) {
        sizeBytes += segment.summary?.sizeBytes ?? Number.POSITIVE_INFINITY;
        if (sizeBytes > readAhead.bytesMax) return;
        if (fetched.has(segment)) continue;
        const reader = this.openSegment(segment);
        // Its failure counts only if the caller gets that far.
        reader.catch(() => {});
        fetched.set(segment, reader);
      }
    };
    for (const [at, segment] of segments.entries()) {
      const open = (): Promise<SegmentReader> => {
        fetchFrom(at);
        return fetched.get(segment) ?? this.openSegment(segment);
      };
      yield [segment, open];
      fetched.delete(segment);
    }
  }

  /** Reads a few pages of a plain file, which blocks. The name of an object has all but the timelines of its `series`. Errors: SnapshotError. */
  positionOf(
    { snapshot, summary }: BackupFiles,
    series: Pick<SnapshotPosition, "timelines">,
  ): SnapshotPosition {
    assert(snapshot !== undefined, "only a snapshot has a position");
    if (summary !== undefined) return { ...summary, timelines: series.timelines };
    const file = this.disk!.openSnapshot(snapshot);
    try {
      return positionOf(file);
    } catch (error) {
      if (!(error instanceof SnapshotError)) throw error;
      throw new SnapshotError(`${snapshot} is damaged: ${error.message}. Move it away to use an older one`);
    } finally {
      file.close();
    }
  }

  /** An object is first copied to the path `scratch`, whose space is free again when the file is closed. Errors: SnapshotError, BackupKeyError. */
  async openSnapshot(
    { snapshot, summary }: BackupFiles,
    scratch: string,
    watch: TransferObserver,
  ): Promise<EtcdFile> {
    assert(snapshot !== undefined, "the backup has a snapshot");
    if (summary === undefined) return new EtcdFile(snapshot);
    await rm(scratch, { force: true });
    try {
      await saveStream(scratch, watch(this.read(snapshot, summary.sizeBytes), summary.sizeBytes));
      return new EtcdFile(scratch);
    } catch (error) {
      throw error instanceof DamageError ? new SnapshotError(error.message) : error;
    } finally {
      await rm(scratch, { force: true });
    }
  }

  /** The snapshot goes first, so that none stays with a part of its log. The heads go last: they say whose the rest is. */
  async remove(files: BackupFiles): Promise<void> {
    const snapshot = files.snapshot === undefined ? [] : [{ path: files.snapshot }];
    for (const group of [snapshot, await this.objectsOf(files), files.segments])
      if (group.length > 0) await this.store.delete(group.map(({ path }) => basename(path)));
  }

  /** Frees what interrupted writes have left of these backups. */
  async discardUnfinished(backups: readonly BackupFiles[]): Promise<void> {
    if (backups.length > 0)
      await this.store.discardUnfinished((name) => backups.some((files) => files.name === backupOf(name)));
  }

  [Symbol.dispose](): void {
    this.store.close();
  }

  /** Errors: DamageError, BackupKeyError. */
  private async *read(path: string, sizeBytes: number): AsyncGenerator<Uint8Array> {
    const stored = this.store.get(basename(path));
    let readBytes = 0;
    for await (const chunk of path.endsWith(headEnding) ? stored : this.codec.decode(stored, path)) {
      readBytes += chunk.length;
      if (readBytes > sizeBytes) break;
      yield chunk;
    }
    if (readBytes !== sizeBytes)
      throw new DamageError(`${path} is truncated or corrupt: its content does not have ${sizeBytes} bytes`);
  }
}
