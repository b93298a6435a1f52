/** Answers the RPCs of other members (ports/peer-rpcs.ts). */

import type { KnownPeers } from "../../core/identity/lineage.js";
import { offeredVersion } from "../../core/membership/cluster-version.js";
import type { PeerAnswers } from "../../core/ports/peer-rpcs.js";
import { sessionsAnswer } from "../access/shared-sessions.js";
import type { PartContext } from "../context.js";
import type { Access } from "../contract.js";
import type { HealthMonitor } from "../health/health-monitor.js";
import type { LeaseTiming } from "../leases/lease-timing.js";
import type { MemberParts } from "../member.js";
import type { Settings } from "../settings.js";

interface PeerAnswersDeps extends Omit<MemberParts, "answers">, PartContext<"clock" | "logger"> {
  readonly leaseTiming: LeaseTiming;
  readonly monitor: HealthMonitor;
  readonly knownPeers: KnownPeers;
  readonly access: Access;
}

export function peerAnswers(
  { clusterId, clusterVersion }: Settings<"clusterId" | "clusterVersion">,
  deps: PeerAnswersDeps,
): PeerAnswers {
  const { core, cluster, leases, identity } = deps;
  return {
    renewLeases: (asked) => Promise.all(asked.map((lease) => leases.renewHere(lease))),
    leaseTimes: ({ lease, keys }) => leases.timesHere(lease, { keys }),
    delayExpiry: (delayMs) => void deps.leaseTiming.hearBacklog(delayMs),
    changeMembers: (request, timeoutMs) => deps.decisions.decide(request, timeoutMs),
    hash: (request) => deps.hashes.answer(request),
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
        backups: deps.backups.report(),
        origin: identity.origin,
        isOutdated: identity.isOutdated,
        isRolledBack: deps.watermarks.lacked !== undefined,
        watermarks: deps.knownPeers.peerWatermarks,
      };
    },
    knows: (id) => core.state.membership.member(id) !== undefined,
    nextStore: ({ id, member }) => deps.stores.sendSoon(id, member),
    vitals: () => ({ ...deps.monitor.vitals(), brokenLinks: cluster.unusableLinks() }),
    space: (report) => void deps.space.hear(report),
    clock: (watermark) => {
      deps.watermarks.hear(watermark);
      return { nowMs: deps.clock.nowMs(), watermark: deps.watermarks.reported };
    },
    sessions: sessionsAnswer(deps),
    ...deps.selfManaged.answers,
    confirmJoin: () => false,
  };
}
