/** The snapshots from which a restore may begin. They are few, however many are kept. */
import type { EpochMs, Revision } from "../../base/brand.js";
import type { SnapshotPosition } from "../../storage/etcd/snapshot-position.js";
import { type RestorableSeries, readablePosition } from "./choose-series.js";
import { inLogOrder, LaterWriters, lastPlaintextBackup } from "./log-order.js";
import { backupsIn, hasSnapshot, type Series, sharesMembers } from "./series.js";
import type { Archive } from "./storage/archive.js";
import type { BackupFiles } from "./storage/backup-files.js";

export type RestoreTarget =
  | { readonly kind: "newest" }
  /** Everything that was done before the next revision. */
  | { readonly kind: "revision"; readonly revision: Revision }
  | { readonly kind: "time"; readonly timeMs: EpochMs };

export interface Candidate {
  readonly files: BackupFiles;
  readonly snapshot: string;
  readonly position: SnapshotPosition;
  /** The backups whose segments may continue its log, its own first. */
  readonly backups: readonly BackupFiles[];
}

/** The backups of a series in the order of the log, split after the last snapshot that is not after the target. */
interface SplitSeries {
  readonly series: RestorableSeries;
  readonly before: readonly BackupFiles[];
  readonly after: readonly BackupFiles[];
}

/** All methods fail with a SnapshotError for a damaged snapshot, and with the errors of the system. */
export class Candidates {
  private readonly splits: readonly SplitSeries[];

  /** `line`: the series to restore from, the oldest first. */
  constructor(
    line: readonly RestorableSeries[],
    private readonly all: readonly Series[],
    private readonly target: RestoreTarget,
    private readonly archive: Archive,
  ) {
    this.splits = line.map((series) => {
      const isEarlyEnough = (files: BackupFiles): boolean => {
        if (target.kind !== "revision") return target.kind === "newest" || files.savedMs <= target.timeMs;
        const position = readablePosition(files, series, archive);
        return position !== undefined && position.revision <= target.revision;
      };
      const ordered = inLogOrder(series.backups);
      const count = ordered.findLastIndex((files) => hasSnapshot(files) && isEarlyEnough(files)) + 1;
      return { series, before: ordered.slice(0, count), after: ordered.slice(count) };
    });
  }

  /** Usually the first is right. After a restore, a higher revision may be on the timeline before it. */
  *newestFirst(): Generator<Candidate> {
    const { target } = this;
    for (const split of this.splits.toReversed()) {
      const later = new LaterWriters();
      let mayPass = false;
      for (const files of split.before.toReversed()) {
        mayPass ||= later.mayBePassedBy(files);
        later.add(files);
        if (!mayPass || !hasSnapshot(files)) continue;
        mayPass = false;
        if (target.kind !== "time" || files.savedMs <= target.timeMs) yield this.candidate(files, split);
        // Its backups include the end of the log. An earlier snapshot would hide a gap before that.
        if (target.kind === "newest") return;
      }
    }
  }

  /** The oldest snapshot after the target. */
  next(): Candidate | undefined {
    const split = this.splits.find(({ after }) => after.some(hasSnapshot));
    return split && this.candidate(split.after.find(hasSnapshot)!, split);
  }

  private candidate(files: BackupFiles, { series, before, after }: SplitSeries): Candidate {
    const own = [...before, ...after];
    const at = own.indexOf(files);
    // The first snapshot of a new timeline may have failed, while its log was archived.
    const others = [
      ...this.splits.map((split) => split.series),
      ...this.all.filter(({ backups }) => !backups.some(hasSnapshot)),
    ].filter((other) => other !== series && mayShareLog(series, other));
    const later = [
      ...own.slice(at + 1),
      ...backupsIn(others).filter(({ savedMs }) => savedMs >= files.savedMs),
    ];
    // The log after such a snapshot is followed from there, or from a later one.
    const nearer = new Set(this.splits.flatMap((split) => split.before.filter(hasSnapshot)));
    const count = later.findIndex((other) => nearer.has(other));
    const earlier = own.slice(0, at);
    // Its own snapshot would not do: release 0.3 archives the writes of the encrypted backups again, with late times.
    const plain = this.target.kind !== "newest" && files.series !== undefined && lastPlaintextBackup(earlier);
    const passing = earlier.filter((other) => other === plain || other.name === series.endBackup);
    return {
      files,
      snapshot: files.snapshot!,
      position: this.archive.positionOf(files, series),
      backups: [files, ...passing, ...(count < 0 ? later : later.slice(0, count))],
    };
  }
}

function mayShareLog(series: Series, other: Series): boolean {
  const isUnknown = series.ids.length === 0 && other.ids.length === 0;
  return isUnknown || (sharesMembers(series, other) && !other.isFork);
}
