/** A member without --backup-recipients-file saves nothing beside encrypted backups: one forgotten flag would disclose every key. */
import { AdvisedFailure } from "./problem.js";
import { backupsIn, hasSnapshot, type Identity, isSameTimeline, type Series } from "./series.js";
import type { Archive } from "./storage/archive.js";
import { type BackupFiles, newestFirst } from "./storage/backup-files.js";

export class PlaintextRefusal extends AdvisedFailure {}

export function isEncrypted({ summary }: BackupFiles): boolean {
  return summary !== undefined && summary.fingerprint !== "";
}

/**
 * The newest snapshot of the cluster's own timeline decides, so a cluster that already saves plaintext continues. Without one, as after a
 * restore, the newest of any cluster does. Errors: PlaintextRefusal.
 */
export function refusePlaintext(all: readonly Series[], own: Identity, { codec, location }: Archive): void {
  if (codec.fingerprint !== "") return;
  const newest = newestSnapshot(all.filter((series) => isSameTimeline(series, own))) ?? newestSnapshot(all);
  if (newest !== undefined && isEncrypted(newest))
    throw new PlaintextRefusal(
      `the backups in ${location} are encrypted, and this member has no --backup-recipients-file: set it, or use another --backup-dir for unencrypted backups`,
      "Restart it with the --backup-recipients-file of the other members",
    );
}

function newestSnapshot(series: readonly Series[]): BackupFiles | undefined {
  return newestFirst(backupsIn(series)).find(hasSnapshot);
}
