/**
 * Opens a snapshot in a directory of backups. The directory may be a copy, and a part of the newest snapshot may still be missing there. So
 * its checksum is compared before anything in it is used.
 */
import type { EpochMs } from "../../base/brand.js";
import { inSteps } from "../../base/next-turn.js";
import { type BackupFiles, newestFirst } from "../../storage/backups/backup-files.js";
import { EtcdFile } from "../../storage/etcd/etcd-file.js";
import { SnapshotError } from "../../storage/etcd/snapshot-error.js";

export interface WholeSnapshot {
  readonly file: EtcdFile;
  readonly savedMs: EpochMs;
  /** Errors: if the file was written to since it was compared. */
  checkUnchanged(): void;
}

export class SnapshotFinder {
  /** The stamp of each file that was not whole, by path. It is read again when it has changed. */
  private readonly broken = new Map<string, string>();

  /**
   * The newest that is whole, or undefined without any snapshot. Its file is to be closed. Errors: those of the system, and one that names the
   * newest file if none is whole.
   */
  async open(backups: readonly BackupFiles[]): Promise<WholeSnapshot | undefined> {
    const snapshots = newestFirst(backups).flatMap(({ snapshot, savedMs }) =>
      snapshot === undefined ? [] : [{ path: snapshot, savedMs }],
    );
    for (const { path, savedMs } of snapshots) {
      const file = new EtcdFile(path);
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
    throw new Error(`${newest.path} is not complete yet, or damaged: it does not match its checksum`);
  }
}

async function isWhole(file: EtcdFile): Promise<boolean> {
  try {
    await inSteps(file.sha256Check());
    return true;
  } catch (error) {
    if (error instanceof SnapshotError) return false;
    file.close();
    throw error;
  }
}
