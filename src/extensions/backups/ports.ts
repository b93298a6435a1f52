/** What `Backups` needs of its member. */
import type { NextStep } from "../../base/async/steps.js";
import type { Clock } from "../../core/ports/clock.js";
import type { PeerAsker } from "../../core/ports/peer-rpcs.js";
import type { Timeline } from "../../core/timelines/timelines.js";
import type { Cluster, Upkeep } from "../../member/contract.js";
import type { Timers } from "../../member/settings.js";
import type { ClusterBackupsDeps, Retention } from "./cluster-backups.js";
import type { HashScheduleDeps } from "./hash-schedule.js";
import type { ReplacementCheck } from "./replacement.js";
import type { ArchiveWriter } from "./storage/archive-writer.js";

export interface BackupOptions extends Retention {
  readonly intervalMs: number;
  /** The member's name. */
  readonly name: string;
}

/** The replication role of the cluster, as this member has applied it. */
interface Site {
  readonly follows: boolean;
  readonly timelines: readonly Timeline[];
}

export interface BackupsDeps extends ClusterBackupsDeps, Pick<HashScheduleDeps, "hashKeys"> {
  readonly writer: ArchiveWriter;
  /** The random id of this member's data directory. */
  readonly dataId: string;
  /** Gives the current timeline its id, if the cluster can. A restore of any later snapshot then shows where it comes from. */
  readonly nameTimeline: () => Promise<void>;
  readonly upkeep: Pick<Upkeep, "openStore">;
  readonly cluster: Pick<Cluster, "leader" | "members">;
  readonly peers: PeerAsker;
  readonly replacement: Pick<ReplacementCheck, "isFound" | "admitsBackups" | "report">;
  readonly role: () => Site;
  /** How long this member has had a stalled disk, or has lagged; 0 if neither. */
  readonly stalledMs: () => number;
  readonly clock: Pick<Clock, "nowMs" | "monotonicMs" | "every" | "after">;
  readonly timers: Timers;
  readonly nextStep: NextStep;
}
