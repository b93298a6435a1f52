/** What a bootstrap needs of the backups. */
import type { ClusterId, EpochMs, Revision } from "../../base/brand.js";
import type { Logger } from "../../base/logger.js";

/** The methods reject if the backups cannot be read. */
export interface StoredBackups {
  /** True if --backup-dir has any. */
  exist(): Promise<boolean>;
  /** The data ids of the members of all clusters that have saved there. None if a series does not show them. */
  savers(): Promise<readonly string[]>;
  /** The words with which `snapshot restore` reads --backup-dir, for a shell. "" without that flag. */
  readonly restoreArguments: string;
  /** Also rejects if `location` has no state to restore, or those of several clusters. */
  newest(location: string, logger: Logger, settings: RestoreSettings): Promise<RestorableState>;
}

export interface RestoreSettings {
  /** Undefined: that of --backup-identity-file. */
  readonly identityFile: string | undefined;
  /** The value of --restore-accept-revision. */
  readonly acceptedRevision?: string | undefined;
}

export interface RestorableState {
  /** Equal at all members that would restore the same. */
  readonly id: string;
  readonly revision: Revision;
  readonly timeMs: EpochMs;
  restore(flags: RestoreFlags): Promise<unknown>;
}

/** The flags of `etcdutl snapshot restore`. */
export interface RestoreFlags {
  readonly name: string;
  readonly dataDir: string;
  /** Undefined: in the data directory. */
  readonly walDir: string | undefined;
  readonly initialCluster: string;
  readonly initialClusterToken: string;
  readonly advertisePeerUrls: readonly string[];
  /** Added to the revision; 0: the revision stays, with its history. Without it, the restored cluster chooses the revision. */
  readonly revisionBump?: number | undefined;
  /** The highest revision in the backups. Absent for a snapshot file. */
  readonly highestRevision?: Revision;
  readonly skipHashCheck: boolean;
  /** Both ids are given for members that have agreed on their ids. */
  readonly clusterId?: ClusterId;
  readonly dataId?: string;
  /** Gets the standbys and primaries that the restored state names. It throws to abandon the restore. */
  readonly checkSites?: (sites: readonly string[]) => void;
}
