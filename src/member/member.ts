/** One running member: the groups of calls that the services use (contract.ts), and its start and stop. */

import type { ClusterId, MemberId, Revision } from "../base/brand.js";
import { isStoreError, StoreError } from "../base/etcd/errors.js";
import { ownServer } from "../core/auth/caller.js";
import type { Watermarks } from "../core/identity/watermarks.js";
import type { MemberCore } from "../core/member/core.js";
import type { ResponseHeader } from "../core/mvcc/codec.js";
import type { WatchHub } from "../core/mvcc/watch/watch-hub.js";
import type { MemberBackups } from "../core/ports/backups.js";
import type { DurableLog } from "../core/ports/durable-log.js";
import type { PeerAnswers } from "../core/ports/peer-rpcs.js";
import type { LoopPort } from "../loop/port.js";
import type { MemoryPort } from "../memory/port.js";
import type { ChangeDecisions } from "./cluster/change-decisions.js";
import type { ClusterControl } from "./cluster/cluster-control.js";
import type { ClusterIdentity } from "./cluster/cluster-identity.js";
import type { ClusterVersions } from "./cluster/cluster-versions.js";
import type { EarlyElection } from "./cluster/early-election.js";
import type { LeaderWatch } from "./cluster/leader-watch.js";
import type { MemberChanges } from "./cluster/member-changes.js";
import type { MemberLinks } from "./cluster/member-links.js";
import type { MemberTimelines } from "./cluster/timelines.js";
import type { MemberPeers } from "./context.js";
import type {
  Access,
  AppliedLog,
  Changes,
  Cluster,
  Gate,
  Health,
  IdentityChecks,
  Keys,
  Leases,
  Member,
  Reachability,
  Requests,
  Stores,
  Timelines,
  Upkeep,
  Versions,
} from "./contract.js";
import type { CorruptionChecks } from "./corruption/corruption-checks.js";
import type { Hashes } from "./corruption/hash.js";
import type { Driver } from "./driver.js";
import type { MemberHealth } from "./health/member-health.js";
import type { MemberReachability } from "./health/reachability.js";
import type { LeaseRouter } from "./leases/lease-router.js";
import type { LocalKeys } from "./local-keys.js";
import type { RaftOutput } from "./raft-output.js";
import type { MemberRequests } from "./requests/requests.js";
import type { SelfManaged } from "./self-managed/contract.js";
import type { SelfManagedPart } from "./self-managed/self-management.js";
import type { DiskIntake } from "./space/disk-intake.js";
import type { QuorumSpace } from "./space/quorum-space.js";
import type { Publisher } from "./start/publisher.js";
import type { ArrivedSnapshots } from "./store/arrived-snapshots.js";
import type { StoreKeeper } from "./store/store-keeper.js";
import type { StoreSwitch } from "./store/switch-store.js";
import type { Compactor } from "./upkeep/compactor.js";
import type { RaftWarnings } from "./upkeep/raft-warnings.js";

/** The process must be gone 1.5 s after SIGTERM. A successor that was asked to campaign by then needs this member no more. */
const handOverMsMax = 1_000;

/** What a member consists of: for metrics, for the transport between members, and for the checks of the simulator. */
export interface MemberParts<Peers extends MemberPeers = MemberPeers> {
  readonly core: MemberCore;
  readonly driver: Driver;
  readonly output: RaftOutput;
  readonly snapshots: ArrivedSnapshots;
  readonly keeper: StoreKeeper;
  readonly space: QuorumSpace;
  readonly intake: DiskIntake;
  readonly compactor: Compactor;
  readonly leaders: LeaderWatch;
  readonly warnings: RaftWarnings;
  readonly hub: WatchHub;
  readonly keys: LocalKeys;
  readonly gate: Gate;
  readonly peers: Peers;
  readonly requests: MemberRequests;
  readonly leases: LeaseRouter;
  readonly cluster: ClusterControl;
  readonly identity: ClusterIdentity;
  readonly watermarks: Watermarks;
  readonly links: MemberLinks;
  readonly health: MemberHealth;
  readonly reachability: MemberReachability;
  readonly election: EarlyElection;
  /** Decides changes of the members while this one leads. */
  readonly decisions: ChangeDecisions;
  readonly changes: MemberChanges;
  readonly selfManaged: SelfManagedPart;
  readonly versions: ClusterVersions;
  /** The handlers for the RPCs of other members. */
  readonly answers: PeerAnswers;
  readonly hashes: Hashes;
  readonly checks: CorruptionChecks;
  readonly backups: MemberBackups;
  readonly stores: StoreSwitch;
  readonly timelines: MemberTimelines;
}

export interface RunningMemberDeps<Peers extends MemberPeers> {
  readonly memory: MemoryPort;
  readonly parts: MemberParts<Peers>;
  readonly upkeep: Upkeep;
  readonly access: Access;
  readonly publisher: Publisher;
  readonly log: DurableLog;
  readonly loop: LoopPort;
  /** Stops the tasks that repeat by the clock. */
  readonly stopTimers: () => void;
  readonly fail: (error: unknown) => void;
}

export class RunningMember<Peers extends MemberPeers = MemberPeers> implements Member {
  readonly clusterId: ClusterId;
  readonly memberId: MemberId;
  readonly requests: Requests;
  readonly keys: Keys;
  readonly leases: Leases;
  readonly cluster: Cluster;
  readonly identity: IdentityChecks;
  readonly health: Health;
  readonly reachability: Reachability;
  readonly changes: Changes;
  readonly selfManaged: SelfManaged;
  readonly versions: Versions;
  readonly upkeep: Upkeep;
  readonly access: Access;
  readonly gate: Gate;
  readonly stores: Stores;
  readonly timelines: Timelines;
  readonly log: AppliedLog;
  readonly memory: MemoryPort;
  readonly parts: MemberParts<Peers>;
  /** Most answers of a turn have the same header. */
  private lastHeader: ResponseHeader | undefined;
  private stopped: Promise<void> | undefined;

  constructor(
    identity: { readonly clusterId: ClusterId; readonly memberId: MemberId },
    private readonly deps: RunningMemberDeps<Peers>,
  ) {
    const { parts, upkeep, access } = deps;
    this.clusterId = identity.clusterId;
    this.memberId = identity.memberId;
    this.requests = parts.requests;
    this.keys = parts.keys;
    this.leases = parts.leases;
    this.cluster = parts.cluster;
    this.identity = parts.identity;
    this.health = parts.health;
    this.reachability = parts.reachability;
    this.changes = parts.changes;
    this.selfManaged = parts.selfManaged;
    this.versions = parts.versions;
    this.upkeep = upkeep;
    this.access = access;
    this.gate = parts.gate;
    this.stores = parts.stores;
    this.timelines = parts.timelines;
    this.log = parts.core;
    this.memory = deps.memory;
    this.parts = parts;
  }

  header(revision: Revision = this.parts.core.state.mvcc.revision): ResponseHeader {
    const raftTerm = this.parts.core.raft.state.term;
    if (this.lastHeader?.revision !== revision || this.lastHeader.raftTerm !== raftTerm) {
      this.lastHeader = { clusterId: this.clusterId, memberId: this.memberId, revision, raftTerm };
    }
    return this.lastHeader;
  }

  /**
   * Writes the member's name and client URLs into the log, once clients are served there. Resolves when the log has them, or after
   * `handOver`. Never rejects.
   */
  async publish(clientUrls: readonly string[]): Promise<void> {
    const { publisher, fail } = this.deps;
    await publisher.run(clientUrls).catch(fail);
    publisher.runForVersion().catch(fail);
    this.parts.timelines.nameIfRestored().catch(fail);
  }

  /** Resolves when a leader is known and the first read would be answered. */
  async ready(): Promise<void> {
    while (true) {
      try {
        return await this.requests.linearize(ownServer);
      } catch (error) {
        // Without a quorum there is no limit to the wait: the member is just not ready yet.
        if (!(error instanceof StoreError) || isStoreError(error, "Stopped")) throw error;
        // If too many requests wait, the next attempt fails at once. Without a pause, this loop would block the
        // process.
        await this.deps.loop.nextStep();
      }
    }
  }

  /** Hands leadership over if this member has it. It still serves requests, as a follower, until `stop`. */
  async handOver(): Promise<void> {
    this.deps.publisher.stop();
    await this.parts.cluster.handOver(undefined, handOverMsMax);
  }

  /** See `MemberRequests.refuseNew`. */
  refuseNewRequests(): void {
    this.parts.requests.refuseNew();
  }

  /** Gives up the requests that are under way: this member will not hear what became of them. */
  giveUpRequests(): void {
    this.parts.requests.stop();
    this.parts.leases.stop();
    this.parts.changes.stop();
  }

  /** Gives up the requests that are under way, makes everything durable, and closes the files. */
  stop(): Promise<void> {
    this.stopped ??= this.close();
    return this.stopped;
  }

  private async close(): Promise<void> {
    const { parts, publisher, log, stopTimers } = this.deps;
    await parts.backups.stop();
    publisher.stop();
    stopTimers();
    this.giveUpRequests();
    parts.leaders.stop();
    parts.compactor.stop();
    parts.driver.stop();
    await parts.output.finished();
    await parts.snapshots.discardAll();
    try {
      await parts.keeper.close();
    } finally {
      // The process may outlive a damaged store.
      await parts.peers.close();
      await log.close();
    }
  }
}
