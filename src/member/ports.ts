/** What a member needs around it. A server gives it disks, sockets and clocks; the simulator gives it its own. */

import type { MemberId } from "../base/brand.js";
import type { RouteTimers } from "../core/health/peer-route.js";
import type { KnownPeers } from "../core/identity/lineage.js";
import type { Watermarks } from "../core/identity/watermarks.js";
import type { Effects } from "../core/member/events.js";
import type { ReplicatedState } from "../core/member/replicated-state.js";
import type { MemberRecord } from "../core/membership/member-record.js";
import type { MemberBackups } from "../core/ports/backups.js";
import type { DurableLog, RecoveredLog } from "../core/ports/durable-log.js";
import type { PeerEvents } from "../core/ports/peer-transport.js";
import type { RevisionStore } from "../core/ports/revision-store.js";
import type { SelfManagedPort } from "../core/ports/self-managed.js";
import type { MemberPeers, Meters, SharedPorts } from "./context.js";
import type { MemberParts } from "./member.js";
import type { MemberIdentity } from "./settings.js";
import type { InitialMember } from "./start/bootstrap.js";

/** The Raft log after it was opened, with what it held. */
export interface OpenedLog {
  readonly log: DurableLog;
  readonly recovered: RecoveredLog;
  readonly identity: MemberIdentity;
  /** Whose data this member has met. */
  readonly knownPeers: KnownPeers;
  /** Resolves when the last change of `knownPeers` is written, which happens in the background. */
  readonly lineageSaved: () => Promise<void>;
}

/** What the links report to this member, and what they ask it. */
export interface PeerDeps {
  readonly timers: RouteTimers;
  readonly events: Omit<PeerEvents, "snapshot">;
  readonly isRemoved: (member: MemberId) => boolean;
  /** What the log says about a member. */
  readonly member: (member: MemberId) => MemberRecord | undefined;
  readonly knownPeers: KnownPeers;
  readonly watermarks: Pick<Watermarks, "check" | "reported" | "hear">;
  /** The feature version that a peer needs (apply/own-requests.ts). */
  readonly logFeatureVersion: () => number;
  /** True while this member follows or is a leader. */
  readonly hasQuorum: () => boolean;
  /** True if an etcd member may get this member's log. */
  readonly feedsEtcd: (member: MemberId) => boolean;
}

/** What the backups read of their member. */
export interface SavedMember
  extends MemberIdentity,
    Pick<
      MemberParts,
      "core" | "keeper" | "requests" | "cluster" | "peers" | "health" | "timelines" | "hashes" | "identity"
    >,
    Pick<SharedPorts, "random">,
    Pick<OpenedLog, "knownPeers"> {}

/** Sees what a member does and changes nothing: metrics of a server, checks of the simulator. */
export interface MemberObserver extends Meters {
  /** The state in memory was built over `store`: at start, or after a snapshot was installed. */
  restored(store: RevisionStore, state: ReplicatedState): Promise<void> | undefined;
  /** The member is assembled, and has done nothing yet. */
  assembled(parts: MemberParts): void;
  /** A turn is over, and its answers were sent. */
  turned(effects: Effects): void;
}

/** `Peers`: the links may offer more than a member uses. */
export interface MemberPorts<Peers extends MemberPeers = MemberPeers> extends SharedPorts {
  /** Open. */
  readonly store: RevisionStore;
  /** May still be opening: the keys are loaded meanwhile. */
  readonly log: Promise<OpenedLog>;
  /** Called once, before the member does anything. */
  readonly backups: (member: SavedMember) => MemberBackups;
  /** Asked if the log and the store are empty. Undefined: the member joins a cluster that exists. */
  readonly initialMembers: (identity: MemberIdentity) => Promise<readonly InitialMember[] | undefined>;
  readonly peers: (identity: MemberIdentity, deps: PeerDeps) => Peers;
  /** Present only with --initial-cluster-state=auto. */
  readonly selfManaged?: SelfManagedPort | undefined;
  /** See AppliedFlags. */
  readonly hashPassword: (password: string) => string;
  readonly observer: MemberObserver;
  /** This member was removed from the cluster: the process must end. May be called several times. */
  readonly removed: () => void;
}

/** The backups of a member without --backup-dir. */
export const noBackups: MemberBackups = {
  look: async () => {},
  stop: async () => {},
  applied: () => {},
  archivedIndex: Number.POSITIVE_INFINITY,
  beforeLogCompaction: async () => {},
  report: () => undefined,
  status: () => undefined,
};
