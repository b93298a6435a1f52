/** Answers the RPCs of other members (ports/peer-rpcs.ts). */

import type { KnownPeers } from "../../core/identity/lineage.js";
import type { Watermarks } from "../../core/identity/watermarks.js";
import { offeredVersion } from "../../core/membership/cluster-version.js";
import type { MemberBackups } from "../../core/ports/backups.js";
import type { PeerAnswers } from "../../core/ports/peer-rpcs.js";
import { sessionsAnswer } from "../access/shared-sessions.js";
import type { PartContext } from "../context.js";
import type { Access, Requests } from "../contract.js";
import type { Hashes } from "../corruption/hash.js";
import type { HealthMonitor } from "../health/health-monitor.js";
import type { LeaseRouter } from "../leases/lease-router.js";
import type { LeaseTiming } from "../leases/lease-timing.js";
import type { SelfManagedPart } from "../self-managed/self-management.js";
import type { Settings } from "../settings.js";
import type { QuorumSpace } from "../space/quorum-space.js";
import type { StoreSwitch } from "../store/switch-store.js";
import type { ChangeDecisions } from "./change-decisions.js";
import type { ClusterControl } from "./cluster-control.js";
import type { ClusterIdentity } from "./cluster-identity.js";

export function peerAnswers(
  { clusterId, clusterVersion }: Settings<"clusterId" | "clusterVersion">,
  {
    core,
    cluster,
    leases,
    leaseTiming,
    decisions,
    hashes,
    backups,
    stores,
    monitor,
    space,
    identity,
    knownPeers,
    watermarks,
    selfManaged,
    access,
    requests,
    clock,
    logger,
  }: PartContext<"core" | "clock" | "logger"> & {
    readonly cluster: ClusterControl;
    readonly leases: LeaseRouter;
    readonly leaseTiming: LeaseTiming;
    readonly decisions: ChangeDecisions;
    readonly hashes: Hashes;
    readonly backups: MemberBackups;
    readonly stores: StoreSwitch;
    readonly monitor: HealthMonitor;
    readonly space: QuorumSpace;
    readonly identity: ClusterIdentity;
    readonly knownPeers: KnownPeers;
    readonly watermarks: Watermarks;
    readonly selfManaged: SelfManagedPart;
    readonly access: Access;
    readonly requests: Pick<Requests, "linearize">;
  },
): PeerAnswers {
  return {
    renewLeases: (asked) => Promise.all(asked.map((lease) => leases.renewHere(lease))),
    leaseTimes: ({ lease, keys }) => leases.timesHere(lease, { keys }),
    delayExpiry: (delayMs) => void leaseTiming.hearBacklog(delayMs),
    changeMembers: (request, timeoutMs) => decisions.decide(request, timeoutMs),
    hash: (request) => hashes.answer(request),
    describe: () => {
      const { membership } = core.state;
      return {
        clusterId,
        clusterVersion: membership.clusterVersion,
        members: membership.members(),
        removed: membership.removedIds(),
        release: offeredVersion(clusterVersion, membership),
        hasAuth: core.state.auth.enabled,
        isSettled: core.state.replication.isSettled,
        switchedTo: core.state.replication.switchedTo,
        backups: backups.report(),
        origin: identity.origin,
        isOutdated: identity.isOutdated,
        isRolledBack: watermarks.lacked !== undefined,
      };
    },
    knows: (id) => core.state.membership.member(id) !== undefined,
    nextStore: ({ id, member }) => stores.sendSoon(id, member),
    vitals: () => ({ ...monitor.vitals(), brokenLinks: cluster.unusableLinks() }),
    space: (report) => void space.hear(report),
    watermark: (watermark) => void knownPeers.noteWatermark(watermark),
    clock: () => clock.nowMs(),
    sessions: sessionsAnswer({ access, requests, logger }),
    ...selfManaged.answers,
    confirmJoin: () => false,
  };
}
