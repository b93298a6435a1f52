/**
 * Opens a snapshot in a directory of backups. The directory may be a copy, and a part of the newest snapshot may still be missing there. So
 * its checksum is compared before anything in it is used.
 */

import { inSteps } from "../../base/async/next-turn.js";
import type { EpochMs } from "../../base/brand.js";
import type { Logger } from "../../base/logger.js";
import type { Clock } from "../../core/ports/clock.js";
import { processLoop } from "../../loop/process-loop.js";
import type { EtcdFile } from "../../storage/etcd/etcd-file.js";
import { SnapshotError } from "../../storage/etcd/snapshot-error.js";
import { transferProgress } from "../backups/progress.js";
import { hasSnapshot } from "../backups/series.js";
import type { Archive } from "../backups/storage/archive.js";
import { type BackupFiles, newestFirst } from "../backups/storage/backup-files.js";

export interface WholeSnapshot {
  readonly file: EtcdFile;
  readonly savedMs: EpochMs;
  /** Errors: if the file was written to since it was compared. */
  checkUnchanged(): void;
}

/** A damaged object may be half of a copy, so it is fetched again after this time. */
const refetchMs = 60_000;

export class SnapshotFinder {
  /** The stamp of each file that was not whole, by path. It is read again when it has changed. */
  private readonly broken = new Map<string, string>();
  /** When each damaged object was fetched, by path. */
  private readonly fetchedMs = new Map<string, number>();

  constructor(
    private readonly archive: Archive,
    private readonly scratch: string,
    private readonly deps: { readonly clock: Clock; readonly logger: Logger },
  ) {}

  /**
   * The newest that is whole, or undefined without any snapshot. Its file is to be closed. Errors: those of the system, and one that names the
   * newest file if none is whole.
   */
  async open(backups: readonly BackupFiles[]): Promise<WholeSnapshot | undefined> {
    const snapshots = newestFirst(backups).filter(hasSnapshot);
    for (const files of snapshots) {
      const { snapshot: path = "", savedMs } = files;
      const file = await this.fetch(files, path);
      if (file === undefined) continue;
      const { stamp } = file;
      const checkUnchanged = (): void => {
        if (file.stamp !== stamp) throw new Error(`${path} was written to while the standby read it`);
      };
      if (this.broken.get(path) !== stamp && (await isWhole(file))) {
        this.broken.clear();
        return { file, savedMs, checkUnchanged };
      }
      file.close();
      this.broken.set(path, stamp);
    }
    const [newest] = snapshots;
    if (newest === undefined) return undefined;
    throw new Error(`${newest.snapshot} is not complete yet, or damaged: it does not match its checksum`);
  }

  /** Undefined for a damaged object. */
  private async fetch(files: BackupFiles, path: string): Promise<EtcdFile | undefined> {
    const { clock } = this.deps;
    if (clock.monotonicMs() - (this.fetchedMs.get(path) ?? Number.NEGATIVE_INFINITY) < refetchMs)
      return undefined;
    try {
      return await this.archive.openSnapshot(
        files,
        this.scratch,
        transferProgress("fetching the snapshot", this.deps),
      );
    } catch (error) {
      if (!(error instanceof SnapshotError)) throw error;
      this.fetchedMs.set(path, clock.monotonicMs());
      return undefined;
    }
  }
}

async function isWhole(file: EtcdFile): Promise<boolean> {
  try {
    await inSteps(file.sha256Check(), processLoop.nextStep);
    return true;
  } catch (error) {
    if (error instanceof SnapshotError) return false;
    file.close();
    throw error;
  }
}
