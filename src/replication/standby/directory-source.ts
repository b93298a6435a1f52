/**
 * The primary as its backups show it, where only files get through: the directory of its --backup-dir, or a copy that is kept up to
 * date. The log is read as it grows. A copy may have any file half, and may get a later file before an earlier one.
 */

import type { ClusterId, EpochMs } from "../../base/brand.js";
import { utf8Text } from "../../base/bytes.js";
import { inSteps } from "../../base/next-turn.js";
import type { Clock } from "../../core/ports/clock.js";
import type { LogPosition } from "../../core/replication/role.js";
import { newTimeline, type Timeline } from "../../core/replication/timelines.js";
import type { StandbyTakeHead, StandbyTakeResponse, StoreRecord, StoreRevision } from "../../gen/quorate.js";
import { formatId } from "../../member/ids.js";
import { pause } from "../../member/pause.js";
import { type BackupFiles, listBackups } from "../../storage/backups/backup-files.js";
import { SegmentReader } from "../../storage/backups/segment-reader.js";
import type { EtcdFile } from "../../storage/etcd/etcd-file.js";
import { decodeMemberJson } from "../../storage/etcd/etcd-schema.js";
import { type ImportTarget, importSnapshot } from "../../storage/etcd/import-snapshot.js";
import { importLimits } from "../../storage/etcd/restore-store.js";
import { positionOf } from "../../storage/etcd/snapshot-position.js";
import { standbyLimits } from "./limits.js";
import { isUnfinished, LogTail } from "./log-tail.js";
import { SnapshotFinder, type WholeSnapshot } from "./snapshot-finder.js";
import { type Followed, LogGone, type Source } from "./source.js";

/** The archive is written as often. */
const lookMs = 100;
/** A copy under way gets the missing part of the log in this time. A full resync instead costs much more. */
const copyMsMax = 30_000;

export class DirectorySource implements Source {
  /** The client URLs of the primary, once a snapshot was read. */
  names: readonly string[];
  hasUrls = false;
  readonly isConfigured = true;
  private readonly snapshots = new SnapshotFinder();
  /** Only a snapshot that was saved later helps: the log after this time is missing. */
  private missingMs: EpochMs = 0;

  constructor(
    private readonly directory: string,
    private readonly clock: Clock,
  ) {
    this.names = [directory];
  }

  async timelines(): Promise<readonly Timeline[]> {
    const segments = (await this.backups()).flatMap((backup) => backup.segments);
    for (const { path } of segments.reverse()) {
      try {
        await using segment = await SegmentReader.open(path);
        return [firstTimelineOf(segment.head.clusterId)];
      } catch (error) {
        if (!isUnfinished(error)) throw error;
      }
    }
    throw new Error(`no backup in ${this.directory}`);
  }

  /** The id of the timeline whose snapshot `take` would read; undefined if it has none, or none can be read. */
  async newestTimelineId(): Promise<string | undefined> {
    const snapshot = await this.backups()
      .then((backups) => this.snapshots.open(backups))
      .catch(() => undefined);
    try {
      return snapshot && positionOf(snapshot.file).timelines.at(-1)?.id;
    } finally {
      snapshot?.file.close();
    }
  }

  async *follow(from: LogPosition, signal: AbortSignal): AsyncGenerator<Followed> {
    const tail = new LogTail(from);
    let missingSinceMs: number | undefined;
    for (; !signal.aborted; await pause(this.clock, lookMs)) {
      const backups = await this.backups();
      try {
        for await (const batch of tail.next(backups)) {
          yield tail.followed(batch);
          missingSinceMs = undefined;
        }
        missingSinceMs = undefined;
      } catch (error) {
        if (!(error instanceof LogGone)) throw error;
        const nowMs = this.clock.monotonicMs();
        missingSinceMs ??= nowMs;
        if (nowMs - missingSinceMs < copyMsMax) continue;
        this.missingMs = tail.timeMs;
        if (!backups.some((files) => files.snapshot !== undefined && this.helps(files)))
          throw new Error(`${error.message}, and no newer snapshot: ${this.directory}`);
        throw error;
      }
    }
  }

  /** A snapshot, always as a whole: its file does not say how it became what it is. */
  async *take(): AsyncGenerator<StandbyTakeResponse> {
    const backups = await this.backups();
    const snapshot = await this.snapshots.open(backups.filter((files) => this.helps(files)));
    if (snapshot === undefined) throw new Error(`no backup in ${this.directory}`);
    try {
      yield* this.answers(snapshot, (await this.timelines())[0]!);
    } finally {
      snapshot.file.close();
    }
  }

  private backups(): Promise<readonly BackupFiles[]> {
    return listBackups(this.directory, this.clock.nowMs());
  }

  private helps({ savedMs, isDatedAhead }: BackupFiles): boolean {
    return this.missingMs === 0 || (savedMs > this.missingMs && !isDatedAhead);
  }

  private async *answers(
    { file, savedMs, checkUnchanged }: WholeSnapshot,
    first: Timeline,
  ): AsyncGenerator<StandbyTakeResponse> {
    const { applied, revision, timelines } = positionOf(file);
    const histories = [{ ...(timelines[0] ?? first), id: first.id }, ...timelines.slice(1)];
    const head: StandbyTakeHead = {
      histories,
      index: BigInt(applied.index),
      term: BigInt(applied.term),
      timeMs: BigInt(savedMs),
      revision: BigInt(revision),
      compactRevision: -1n,
      fromRevision: 0n,
      firstPart: 0n,
      isClosed: false,
      handOverId: "",
      isProvisional: false,
      wholeBytes: 0n,
    };
    // Leases come after the keys in the file, and keys can only be attached to leases that are there.
    const records: StoreRecord[] = [];
    const found = this.read(file, {
      append: () => {},
      setState: (key, value) => records.push({ key, value: value! }),
    });
    const compactRevision = BigInt((await inSteps(found)).scheduledCompaction);
    records.sort((a, b) => (a.key < b.key ? -1 : 1));
    const nothing = { head: undefined, records: [], revisions: [], isLast: false };
    yield { ...nothing, head: { ...head, compactRevision } };
    for (let at = 0; at < records.length; at += standbyLimits.partRecords)
      yield { ...nothing, records: records.slice(at, at + standbyLimits.partRecords) };
    let revisions: StoreRevision[] = [];
    const append: ImportTarget["append"] = (main, sub, tombstone, keyValue) => {
      // Only the snapshot has this record, to carry its revision.
      if (keyValue.length === 0 && histories.some(({ firstRevision }) => firstRevision === BigInt(main)))
        return;
      revisions.push({ main: BigInt(main), sub, tombstone, keyValue });
    };
    // Each step has about standbyLimits.partBytes.
    for (const _step of this.read(file, { append, setState: () => {} })) {
      yield { ...nothing, revisions };
      revisions = [];
    }
    checkUnchanged();
    yield { ...nothing, revisions, isLast: true };
  }

  private read(file: EtcdFile, target: ImportTarget): ReturnType<typeof importSnapshot> {
    const urls: string[] = [];
    return importSnapshot(file, target, {
      keepsEmptyRecords: true,
      importOther: (bucket, pair, into) => {
        importLimits(bucket, pair, into);
        if (bucket !== "members") return;
        urls.push(...decodeMemberJson(utf8Text(pair.value)).clientUrls);
        this.names = urls;
        this.hasUrls = urls.length > 0;
      },
    });
  }
}

/** The first timeline of the primary may have no id in its backups, or get one later. So its standby names it after the cluster. */
function firstTimelineOf(clusterId: ClusterId): Timeline {
  return newTimeline(`cluster ${formatId(clusterId)}`);
}
