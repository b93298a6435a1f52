/** Decides which member saves the backups of a cluster. */
import type { MemberId } from "../../base/brand.js";
import type { BackupReport } from "../../core/ports/peer-rpcs.js";

/** A member that could save the backups of the cluster. */
interface Candidate extends Pick<BackupReport, "saves" | "isAble"> {
  readonly id: MemberId;
}

/**
 * The member that saves continues, whoever leads, so that one directory has all backups. If there is none, the leader begins.
 * If there are two after a partition, the one with the lower id continues. A member that failed or stalls continues only if all have failed.
 * `candidates`: all members with --backup-dir that answer, at least one.
 */
export function chooseSaver(candidates: readonly Candidate[], leader: MemberId): MemberId {
  const able = candidates.filter(({ isAble }) => isAble);
  const usable = able.length > 0 ? able : candidates;
  const saving = usable.filter(({ saves }) => saves);
  if (saving.length === 0 && usable.some(({ id }) => id === leader)) return leader;
  const ids = (saving.length > 0 ? saving : usable).map(({ id }) => id);
  return ids.reduce((lowest, id) => (id < lowest ? id : lowest));
}
