/**
 * The primary as its backups show it, where only files get through: its --backup-dir, or a copy that is kept up to
 * date. The log is read as it grows. A copy may have any file half, and may get a later file before an earlier one.
 */

import { atMost } from "../../base/async/at-most.js";
import { inSteps } from "../../base/async/next-turn.js";
import type { EpochMs } from "../../base/brand.js";
import { utf8Text } from "../../base/bytes.js";
import type { Logger } from "../../base/logger.js";
import { newMessage } from "../../base/protobuf/new-message.js";
import { RequestField, requestFieldOf } from "../../core/apply/raft-request.js";
import type { Clock } from "../../core/ports/clock.js";
import type { LogPosition } from "../../core/timelines/role.js";
import type { Timeline } from "../../core/timelines/timelines.js";
import {
  StandbyTakeHead,
  type StandbyTakeResponse,
  type StoreRecord,
  type StoreRevision,
} from "../../gen/quorate.js";
import { processLoop } from "../../loop/process-loop.js";
import { pause } from "../../member/timers/pause.js";
import type { EtcdFile } from "../../storage/etcd/etcd-file.js";
import { decodeMemberJson } from "../../storage/etcd/etcd-schema.js";
import { type ImportTarget, importSnapshot } from "../../storage/etcd/import-snapshot.js";
import { importLimits } from "../../storage/etcd/restore-store.js";
import { positionOf } from "../../storage/etcd/snapshot-position.js";
import { Catalog } from "../backups/catalog.js";
import {
  type BackupLocation,
  chooseSeries,
  type RestorableSeries,
  restorableSeriesOf,
  timelinesOf,
} from "../backups/choose-series.js";
import { endOfLog, lostEnd } from "../backups/log-end.js";
import { backupsIn, hasSnapshot, isSameSeries, type Series } from "../backups/series.js";
import type { Archive } from "../backups/storage/archive.js";
import { type BackupFiles, hasObjects } from "../backups/storage/backup-files.js";
import { type EndMarker, readEndMarkers } from "../backups/storage/end-markers.js";
import { followedSeries, nextSeries, type StandbyStore, storedTimelines } from "./followed-series.js";
import { standbyLimits } from "./limits.js";
import { LogTail } from "./log-tail.js";
import type { FollowedBackups } from "./ports.js";
import { SnapshotFinder, type WholeSnapshot } from "./snapshot-finder.js";
import { type FollowedBatch, LogGone, type Source } from "./source.js";

/** The archive is written as often. */
const lookMs = 100;
/** Objects come every few seconds, and each look for them takes two requests. */
const objectLookMs = 2_000;
/** A copy under way gets the missing part of the log in this time. A full resync instead costs much more. */
const copyMsMax = 30_000;

export class DirectorySource implements Source {
  /** The client URLs of the primary, once a snapshot was read. */
  names: readonly string[];
  hasUrls = false;
  readonly isConfigured = true;
  private readonly archive: Archive;
  private readonly snapshots: SnapshotFinder;
  /** The time after which the log is missing. Only a snapshot that was saved later helps. */
  private missingMs: EpochMs = 0;
  private markers: readonly EndMarker[] = [];
  private readonly location: BackupLocation;
  private readonly catalog: Catalog;
  /** The store of the last `take`. A full resync reads its log while the standby still has the old one. */
  private taken: StandbyStore | undefined;
  /** A standby that cannot continue asks twice a second, and the ends of the logs are costly to find. */
  private surveyed:
    | { readonly files: string; readonly atMs: number; readonly all: RestorableSeries[] }
    | undefined;

  constructor(
    { archive, choice, scratch }: FollowedBackups,
    private readonly deps: {
      readonly clock: Clock;
      readonly logger: Logger;
      readonly own: () => StandbyStore;
    },
  ) {
    this.names = [choice === undefined ? archive.location : `${archive.location}#${choice}`];
    this.location = { directory: archive.location, choice };
    this.archive = archive;
    this.catalog = new Catalog(archive);
    this.snapshots = new SnapshotFinder(archive, scratch, deps);
  }

  async close(): Promise<void> {
    this.archive[Symbol.dispose]();
  }

  /** The timelines that `take` would bring; none if the directory has only the backups of other clusters. */
  async timelines(): Promise<readonly Timeline[]> {
    return (await this.next())?.timelines ?? [];
  }

  /** The id of the timeline whose snapshot `take` would read; undefined if none can be read. */
  async newestTimelineId(): Promise<string | undefined> {
    const next = await this.next().catch(() => undefined);
    if (next === undefined) return undefined;
    const { id } = timelinesOf(next.series).at(-1)!;
    // An object appears whole, and is not worth a download here.
    if (next.series.backups.some(({ summary }) => summary !== undefined)) return id;
    const snapshot = await this.snapshots.open(next.series.backups).catch(() => undefined);
    snapshot?.file.close();
    return snapshot && id;
  }

  async *follow(from: LogPosition, signal: AbortSignal): AsyncGenerator<FollowedBatch> {
    const { clock, own } = this.deps;
    const { taken } = this;
    const store =
      taken?.logPosition.index === from.index && taken.logPosition.timeMs === from.timeMs ? taken : own();
    let series: Series | undefined;
    const tail = new LogTail(from, this.archive);
    let missingSinceMs: number | undefined;
    let quietSinceMs = clock.monotonicMs();
    for (let pauseMs = lookMs; !signal.aborted; await pause(clock, pauseMs)) {
      const all = await this.list();
      const before = series ?? this.seriesOf(store, await this.survey(all));
      series = before && all.find((other) => isLaterListing(other, before));
      pauseMs =
        this.archive.disk === undefined || series?.backups.slice(-1).some(hasObjects) ? objectLookMs : lookMs;
      try {
        for await (const batch of tail.next(series?.backups ?? [])) {
          yield tail.followed(batch);
          missingSinceMs = undefined;
          quietSinceMs = clock.monotonicMs();
        }
        if (series !== undefined && clock.monotonicMs() - quietSinceMs >= copyMsMax) {
          missingSinceMs = quietSinceMs;
          if (pauseMs === lookMs) await this.checkDamage(series, tail);
          await this.checkEnd(series, tail);
          quietSinceMs = clock.monotonicMs();
        }
        // A primary that still runs beside the other cluster soon says so in its log.
        const younger = all.slice(all.indexOf(series!) + 1);
        if (younger.some(({ backups }) => backups.at(-1)!.savedMs >= tail.timeMs))
          throw new LogGone("the backups that this standby has followed have ended, and others have begun");
        missingSinceMs = undefined;
      } catch (error) {
        if (!(error instanceof LogGone)) throw error;
        const nowMs = clock.monotonicMs();
        missingSinceMs ??= nowMs;
        if (nowMs - missingSinceMs < copyMsMax) continue;
        this.missingMs = tail.timeMs;
        await this.checkResync(error);
        throw error;
      }
    }
  }

  async enablesAuth(): Promise<boolean> {
    const { clock, own } = this.deps;
    const store = own();
    let [batches, isFound] = [0, false];
    const read = async (): Promise<void> => {
      const series = this.seriesOf(store, await this.survey(await this.list()));
      const tail = new LogTail(store.logPosition, this.archive);
      for await (const batch of tail.next(series?.backups ?? [])) {
        batches++;
        isFound = tail
          .followed(batch)
          .entries.some(({ data }) => requestFieldOf(data) === RequestField.AuthEnable);
        if (isFound) return;
      }
    };
    // The replicator reports why the log cannot be read.
    const reading = read().catch(() => {});
    for (let before = -1; before < batches;) {
      before = batches;
      await atMost(standbyLimits.fenceMsMax, reading, clock);
    }
    return isFound;
  }

  /** A snapshot, always as a whole: its file does not say how it became what it is. */
  async *take(): AsyncGenerator<StandbyTakeResponse> {
    const next = await this.next();
    if (next === undefined) throw this.otherCluster();
    const snapshot = await this.snapshots.open(next.helping);
    if (snapshot === undefined) throw new Error(`no backup in ${this.location.directory}`);
    try {
      yield* this.answers(snapshot, next.timelines);
    } finally {
      snapshot.file.close();
    }
  }

  /** The series that a store follows; undefined if its log is missing, or the operator has chosen another series. */
  private seriesOf(store: StandbyStore, all: readonly RestorableSeries[]): Series | undefined {
    const { location } = this;
    const followed = followedSeries(store, all, location);
    return location.choice === undefined || chooseSeries(all, location) === followed ? followed : undefined;
  }

  /** The tail waits at damage in a plain file as at a torn end. Errors: LogGone if entries follow it. */
  private async checkDamage(series: Series, tail: LogTail): Promise<void> {
    const { savedMs } = series.backups.at(-1)!;
    const headless = (await this.catalog.list(this.deps.clock.nowMs())).filter(
      ({ clusterId, sinceMs }) => clusterId === undefined && sinceMs > savedMs,
    );
    const end = await endOfLog(backupsIn([series, ...headless]), this.archive);
    if (end?.damage !== undefined && end.last.index > tail.lastIndex) throw new LogGone(end.damage);
  }

  /** A copy may get a marker before its log, so only those of the last check count. Errors: LogGone if the log has lost its end. */
  private async checkEnd(series: Series, tail: LogTail): Promise<void> {
    const lost = lostEnd(series, tail.lastIndex, this.markers);
    this.markers = await readEndMarkers(this.archive);
    if (lost !== undefined) throw new LogGone(lost);
  }

  /** Errors: why no snapshot makes up for the log. */
  private async checkResync(gone: LogGone): Promise<void> {
    const next = await this.next();
    if (next?.helping.some(hasSnapshot)) return;
    if (next === undefined || !next.isNewest) throw this.otherCluster();
    throw new Error(`${gone.message}, and no newer snapshot: ${this.location.directory}`);
  }

  private otherCluster(): Error {
    const text = `the backups that this standby has followed have ended, and ${this.location.directory} has those of another cluster or copy`;
    const ways = `to serve them: quorate standby promote; to follow the other one, start the standby with empty data directories`;
    return new Error(`${text}; the standby keeps its data; ${ways}`);
  }

  /** What a resync would read. Errors: those of `nextSeries` and of the system. */
  private async next() {
    const all = await this.survey(await this.list());
    const own = this.deps.own();
    const series = nextSeries(own, all, this.location);
    if (series === undefined) return undefined;
    const followed = followedSeries(own, all, this.location);
    const helping = series.backups.filter((files) => series !== followed || this.helps(files));
    return {
      series,
      helping,
      timelines: storedTimelines(series, own, followed),
      isNewest: series === all.at(-1),
    };
  }

  /** A snapshot whose log has not arrived yet does not say whose it is. */
  private async list(): Promise<Series[]> {
    const all = await this.catalog.list(this.deps.clock.nowMs());
    const unreadable = all.at(-1)?.unreadable;
    if (unreadable !== undefined) throw unreadable;
    return all.filter(({ clusterId }) => clusterId !== undefined);
  }

  private async survey(listed: readonly Series[]): Promise<RestorableSeries[]> {
    const files = JSON.stringify(listed.map(({ ids, backups }) => [ids, backups]));
    const atMs = this.deps.clock.monotonicMs();
    if (this.surveyed?.files !== files || atMs - this.surveyed.atMs >= copyMsMax)
      this.surveyed = { files, atMs, all: await restorableSeriesOf(listed, this.archive) };
    return this.surveyed.all;
  }

  private helps({ savedMs, isDatedAhead }: BackupFiles): boolean {
    return this.missingMs === 0 || (savedMs > this.missingMs && !isDatedAhead);
  }

  private async *answers(
    { file, savedMs, checkUnchanged }: WholeSnapshot,
    histories: Timeline[],
  ): AsyncGenerator<StandbyTakeResponse> {
    const { applied, revision } = positionOf(file);
    this.taken = { timelines: histories, revision, logPosition: { ...applied, timeMs: savedMs } };
    const head = newMessage(StandbyTakeHead, {
      histories,
      index: BigInt(applied.index),
      term: BigInt(applied.term),
      timeMs: BigInt(savedMs),
      revision: BigInt(revision),
    });
    // Leases come after the keys in the file, and keys can only be attached to leases that are there.
    const records: StoreRecord[] = [];
    const found = this.read(file, {
      append: () => {},
      setState: (key, value) => records.push({ key, value: value! }),
    });
    const compactRevision = BigInt((await inSteps(found, processLoop.nextStep)).scheduledCompaction);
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

/** A series without an id is known by its files. */
function isLaterListing(series: Series, before: Series): boolean {
  const isListed = ({ name }: BackupFiles): boolean => before.backups.some((files) => files.name === name);
  return isSameSeries(series, before) || series.backups.some(isListed);
}
