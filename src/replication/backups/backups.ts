/**
 * Keeps the backups of a cluster: `--backup-dir`. One of the members that have this flag saves snapshots at regular times and
 * archives the log between them (`chooseSaver`). Times and positions are in the names and files of the directory, so a restart changes
 * nothing, and with a shared directory another member continues where the last one ended.
 *
 * Each timeline starts with a snapshot, and a standby archives nothing: its store may come from a full resync, which is in no log.
 */

import { join } from "node:path";
import { atMost } from "../../base/at-most.js";
import type { EpochMs, Index, MemberId } from "../../base/brand.js";
import type { Logger } from "../../base/logger.js";
import type { BackupStatus, MemberBackups } from "../../core/ports/backups.js";
import type { Clock } from "../../core/ports/clock.js";
import type { BackupReport, PeerAsker } from "../../core/ports/peer-rpcs.js";
import { branchPointOf, type Timeline } from "../../core/replication/timelines.js";
import { askOthers, type Heard } from "../../member/ask-others.js";
import type { Cluster, Upkeep } from "../../member/contract.js";
import { type RepeatedTask, repeat } from "../../member/repeat.js";
import { stretched, type Timers } from "../../member/settings.js";
import type { BackupDisk } from "../../storage/backups/backup-disk.js";
import {
  type BackupFiles,
  backupName,
  isDatedAhead,
  snapshotEnding,
} from "../../storage/backups/backup-files.js";
import { type EntryId, isSameEntry } from "../../storage/backups/segment-format.js";
import { openSnapshot } from "../../storage/etcd/snapshot.js";
import { chooseSaver } from "./choose-saver.js";
import { backupsOf, endOfLog, headOf, removeOld, removeUnfinished } from "./cluster-backups.js";
import { archiveLimits } from "./limits.js";
import { type ArchivedLog, LogArchiver } from "./log-archiver.js";

export interface BackupOptions {
  readonly directory: string;
  readonly intervalMs: number;
  /** Number of snapshots. Older ones are deleted. */
  readonly kept: number;
  /** Of the member. */
  readonly name: string;
}

/** The replication role of the cluster, as this member has applied it. */
interface Site {
  readonly follows: boolean;
  readonly timelines: readonly Timeline[];
}

export interface BackupsDeps {
  readonly upkeep: Pick<Upkeep, "openStore">;
  readonly cluster: Pick<Cluster, "leader" | "members">;
  readonly log: ArchivedLog;
  readonly peers: PeerAsker;
  readonly role: () => Site;
  /** How long this member has had a stalled disk, or has lagged; 0 if neither. */
  readonly stalledMs: () => number;
  readonly disk: BackupDisk;
  readonly clock: Pick<Clock, "nowMs" | "monotonicMs" | "every" | "after">;
  readonly logger: Logger;
  readonly timers: Timers;
}

const caller = "server/backups";
/** Another member takes over after one or two of these times. */
const lookMs = 5_000;
/** After a snapshot failed. Each attempt reads the whole store. */
const retryMs = 600_000;
const answerMsMax = 2_000;
/** A member ends in time although its backup disk hangs. */
const stopMsMax = 500;
/** Entries wait as long for a disk that works. */
const behindMsMax = 60_000;
/** After a stall of this length, another member takes over. A shorter one is not worth a snapshot in another directory. */
const stalledMsMax = 15_000;
const noAttempt = { startedMs: Number.NEGATIVE_INFINITY, failed: false };

export class Backups implements MemberBackups {
  private readonly archiver: LogArchiver;
  private readonly looks: RepeatedTask;
  private saves = false;
  private stopped = false;
  private answers: readonly Heard<"describe">[] = [];
  /** The newest snapshot in the directory; 0: none. */
  private savedMs: EpochMs = 0;
  /** The times of attempts, failures and looks are those of the monotonic clock: a correction of the wall clock must not hold backups up. */
  private attempt = noAttempt;
  private failure: { readonly text: string; readonly atMs: number } | undefined;
  /** When this member last knew of a member that archives the log. */
  private archivedMs: number;
  /** Those of the store at the last look. */
  private timelines: readonly Timeline[];

  constructor(
    private readonly options: BackupOptions,
    private readonly deps: BackupsDeps,
  ) {
    const { log, clock, disk } = deps;
    const failed = (error: unknown): void => this.fail(error);
    this.archiver = new LogArchiver(options.directory, { log, clock, disk, failed });
    this.archivedMs = clock.monotonicMs();
    this.timelines = deps.role().timelines;
    const look = async (): Promise<void> => {
      do {
        if (this.hasNewTimeline) this.attempt = noAttempt;
        this.timelines = deps.role().timelines;
        if (deps.role().follows) return this.standDown();
        await this.decide();
        if (this.saves) await this.saveDue();
      } while (this.hasNewTimeline && !this.stopped);
    };
    this.looks = repeat(lookMs, look, { clock, fail: failed });
  }

  look(): Promise<void> {
    return this.looks.now();
  }

  /** A snapshot that is being written is abandoned. */
  async stop(): Promise<void> {
    this.stopped = true;
    this.looks.stop();
    await atMost(stopMsMax, this.archiver.stop(), this.deps.clock);
  }

  report(): BackupReport {
    const { saves, savedMs, archiver } = this;
    return { saves, isAble: this.isAble, savedMs, archivedIndex: archiver.archivedIndex };
  }

  status(): BackupStatus {
    const nowMs = this.deps.clock.nowMs();
    const times = [this.savedMs, ...this.reports().map(({ savedMs }) => savedMs)];
    const newestMs = Math.max(0, ...times.filter((savedMs) => !isDatedAhead(savedMs, nowMs)));
    const { behindMs } = this.archiver;
    const problem =
      behindMs > behindMsMax ? `the backup disk is ${Math.round(behindMs / 1_000)} s behind` : undefined;
    return {
      ageSeconds: newestMs === 0 ? undefined : Math.max(0, Math.floor((nowMs - newestMs) / 1_000)),
      problem: problem ?? this.failure?.text,
    };
  }

  get archivedIndex(): Index {
    if (this.archiver.isActive) return this.archiver.archivedIndex;
    // Later, another snapshot is needed anyway.
    if (this.deps.clock.monotonicMs() - this.archivedMs > retryMs) return Number.POSITIVE_INFINITY;
    return Math.max(0, ...this.reports().map((report) => report.archivedIndex));
  }

  applied(): void {
    this.archiver.applied();
    if (!this.deps.role().follows) {
      if (this.hasNewTimeline) void this.looks.now();
    } else if (this.saves) this.standDown();
  }

  beforeLogCompaction(index: Index): Promise<void> {
    return this.archiver.beforeLogCompaction(index);
  }

  private get hasNewTimeline(): boolean {
    const { timelines } = this.deps.role();
    return timelines !== this.timelines && branchPointOf(timelines) !== branchPointOf(this.timelines);
  }

  /** The cluster is a standby. The primary has its own backups. */
  private standDown(): void {
    this.saves = false;
    this.archiver.leaveTo(0);
  }

  /** Asks the log of the backup, because reads of a snapshot block the process. Errors: those of the system. */
  private async isOnThisTimeline(backup: BackupFiles): Promise<boolean> {
    const head = await headOf(backup, this.deps.disk);
    return (head?.branchPoint ?? "") === branchPointOf(this.timelines);
  }

  private get isAble(): boolean {
    if (this.deps.stalledMs() > stalledMsMax || this.archiver.behindMs > behindMsMax) return false;
    return this.failure === undefined || this.deps.clock.monotonicMs() - this.failure.atMs > retryMs;
  }

  private reports(): BackupReport[] {
    return this.others().map(({ report }) => report);
  }

  /** Those that have --backup-dir and answered. */
  private others(): { readonly id: MemberId; readonly report: BackupReport }[] {
    return this.answers.flatMap(({ id, answer }) => {
      const report = answer === "silent" ? undefined : answer.backups;
      return report === undefined ? [] : [{ id, report }];
    });
  }

  private async decide(): Promise<void> {
    const { cluster, log, clock } = this.deps;
    const before = this.answers;
    const own = { memberId: log.memberId, members: cluster.members(), peers: this.deps.peers };
    this.answers = await askOthers("describe", undefined, stretched(answerMsMax, this.deps.timers), own);
    const others = this.others().map(({ id, report }) => ({ id, ...report }));
    const saver = chooseSaver([{ id: log.memberId, ...this.report() }, ...others], cluster.leader);
    const isNew = saver === log.memberId && !this.saves;
    // The member that saves may be silent for a moment.
    const isUnsure = this.answers.some(
      ({ id, answer }) => answer === "silent" && before.find((one) => one.id === id)?.answer !== "silent",
    );
    // Without a leader nothing is written, and members could choose differently.
    if (isNew && (isUnsure || cluster.leader === 0n)) return;
    this.saves = saver === log.memberId;
    const archivedIndex = Math.max(0, ...others.map((other) => other.archivedIndex));
    if (!this.saves) this.archiver.leaveTo(archivedIndex);
    if (archivedIndex > 0 || this.archiver.isActive) this.archivedMs = clock.monotonicMs();
    if (!this.saves && this.isAble) this.failure = undefined;
  }

  private async saveDue(): Promise<void> {
    const { directory, intervalMs, name } = this.options;
    const { clock, log, logger, disk } = this.deps;
    await disk.makeDirectory(directory);
    try {
      await checkSpace(directory, 0, disk);
    } catch (error) {
      this.archiver.leaveTo(0);
      throw error;
    }
    const backups = await backupsOf(directory, { clusterId: log.clusterId, name }, clock.nowMs(), disk);
    const newest = backups.findLast(({ snapshot }) => snapshot !== undefined);
    this.savedMs = newest?.savedMs ?? 0;
    const needsBase = newest !== undefined && !(await this.isOnThisTimeline(newest));
    if (!this.archiver.isActive && !needsBase) {
      const end = await endOfLog(backups, disk);
      if (end !== undefined && this.knows(end.last))
        await this.archiver.begin(end.backup, end.last, branchPointOf(this.timelines));
    }
    // After a correction of the clock, the log may go to a backup that is not the newest by its time. A restore would miss its end.
    const following = newest === undefined ? [] : backups.slice(backups.indexOf(newest));
    const isAstray =
      this.archiver.isActive && !following.some((files) => files.name === this.archiver.backup);
    const isScheduled = needsBase || isAstray || clock.nowMs() - this.savedMs >= intervalMs;
    const waitMs = this.attempt.failed || !isScheduled ? retryMs : 0;
    const mayTry = clock.monotonicMs() - this.attempt.startedMs >= waitMs;
    if (needsBase && mayTry)
      logger.info(caller, "the newest snapshot is not of this timeline; saving a new one");
    if ((isScheduled || !this.archiver.isActive) && mayTry) await this.saveSnapshot();
    if (this.failure === undefined || this.attempt.failed || !this.archiver.isActive) return;
    this.failure = undefined;
    logger.info(caller, "backups resumed", { "backup-dir": directory });
  }

  /** True if the log in memory has this entry, and all after it. */
  private knows(last: EntryId): boolean {
    const { log } = this.deps;
    const known = log.idOf(last.index);
    return known !== undefined && isSameEntry(known, last);
  }

  private async saveSnapshot(): Promise<void> {
    const { directory, kept, name } = this.options;
    const { clock, logger, upkeep, log, disk } = this.deps;
    const startedMs = clock.monotonicMs();
    this.attempt = { startedMs, failed: true };
    await removeUnfinished(directory, name, disk);
    const view = await upkeep.openStore();
    const savedMs = clock.nowMs();
    const backup = backupName(name, savedMs);
    const path = join(directory, backup + snapshotEnding);
    try {
      if (!(await this.savesStill(startedMs))) {
        this.attempt = noAttempt;
        return;
      }
      await this.archiver.begin(
        backup,
        log.idOf(view.applied.index) ?? { ...view.applied, checksum: undefined },
        branchPointOf(this.timelines),
      );
      const { sizeBytes, chunks } = await openSnapshot(view);
      await checkSpace(directory, sizeBytes, disk);
      await disk.replace(path, this.untilStop(chunks()));
      logger.info(caller, "saved a backup", {
        path,
        bytes: sizeBytes,
        "took-ms": Math.round(clock.monotonicMs() - startedMs),
      });
    } finally {
      await view.close();
    }
    this.attempt = { startedMs, failed: false };
    this.savedMs = savedMs;
    if (!(await this.savesStill(startedMs))) return;
    await removeOld(
      await backupsOf(directory, { clusterId: log.clusterId, name }, clock.nowMs(), disk),
      kept,
      disk,
    );
  }

  /** A disk may have held this member up since `sinceMs`. If another one has taken over, its files must stay. */
  private async savesStill(sinceMs: number): Promise<boolean> {
    if (this.deps.clock.monotonicMs() - sinceMs > stalledMsMax) await this.decide();
    return this.saves;
  }

  private async *untilStop(chunks: AsyncIterable<Uint8Array>): AsyncGenerator<Uint8Array> {
    for await (const chunk of chunks) {
      if (this.stopped) throw new Error("the member stops");
      yield chunk;
    }
  }

  /** Logs a failure once, and again while it lasts. */
  private fail(error: unknown): void {
    if (this.stopped) return;
    const atMs = this.deps.clock.monotonicMs();
    const text = error instanceof Error ? error.message : String(error);
    const isKnown = this.failure?.text === text && atMs - this.failure.atMs < retryMs;
    if (isKnown) return;
    this.failure = { text, atMs };
    this.deps.logger.error(caller, "backup failed", { error, "backup-dir": this.options.directory });
  }
}

/**
 * A backup must not fill the disk: it may be the one that the member needs. `sizeBytes`: of the next snapshot. Errors: those of
 * the system, and one that says how much free space is needed.
 */
async function checkSpace(directory: string, sizeBytes: number, disk: BackupDisk): Promise<void> {
  const { freeBytes, totalBytes } = await disk.space(directory);
  const neededBytes = 2 * sizeBytes + Math.ceil(totalBytes * archiveLimits.sparePart);
  if (freeBytes >= neededBytes) return;
  throw new Error(`the backup disk has ${freeBytes} free bytes, and the next backup needs ${neededBytes}`);
}
