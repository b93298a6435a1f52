/** Builds the router of a member, and says who may forward calls to it. */
import type { MetricRegistry } from "../base/etcd/metrics.js";
import type { Logger } from "../base/logger.js";
import { isAdmin } from "../core/auth/access.js";
import type { Clock } from "../core/ports/clock.js";
import { RpcStatus, StatusCode } from "../http2/rpc.js";
import type { Member } from "../member/contract.js";
import type { RunningMember } from "../member/member.js";
import { reportDegradation } from "../net/api/degradation.js";
import { DegradedDetour } from "../net/api/routing/degraded.js";
import { ForwardedCall, namesClient } from "../net/api/routing/forwarded.js";
import { type AdmitForwarded, Router } from "../net/api/routing/router.js";
import { StoppingDetour } from "../net/api/routing/stopping.js";
import { ForwardTarget } from "../net/api/routing/target.js";
import type { EtcdLink } from "../net/etcd-peer/etcd-link.js";
import { type AdmissionDeps, admit } from "../net/peer/admission.js";
import { connectToAny } from "../net/peer/ask.js";
import type { ConnectPeer } from "../net/peer/lane.js";
import { introductionMetadata, readCaller } from "../net/peer/metadata.js";
import type { PeerLinks } from "../net/peer/peer-links.js";
import type { ExtensionInstance } from "./extension.js";
import type { ServerConfig } from "./flags/server-config.js";

interface RoutingDeps {
  readonly clock: Clock;
  readonly logger: Logger;
  readonly registry: MetricRegistry;
  readonly instances: readonly ExtensionInstance[];
  readonly connect: ConnectPeer;
}

export interface Routing {
  readonly router: Router;
  /** From now on, sends all calls that need the cluster to other members, also those that wait and have had no effect. */
  refuseNewCalls(): void;
  close(): void;
}

export function openRouting(
  config: ServerConfig,
  member: RunningMember<PeerLinks<EtcdLink>>,
  deps: RoutingDeps,
): Routing {
  const { clock, logger, instances } = deps;
  const { clusterId, memberId, health } = member;
  const urlsOf = (id: bigint) => member.cluster.members().find((known) => known.id === id)?.peerUrls ?? [];
  // The peer port, because there a member is known as one, and may speak for its clients.
  const target = new ForwardTarget(
    { byCertificate: config.clientTls.clientCertAuth, patienceMs: 0 },
    {
      clock,
      log: logger,
      connect: (id) => connectToAny(urlsOf(BigInt(id)), deps.connect),
      introduction: (id) =>
        introductionMetadata({
          clusterId,
          from: memberId,
          to: BigInt(id),
          urls: urlsOf(memberId),
          lineage: member.parts.peers.lineage,
        }),
    },
  );
  const times = { electionMs: config.electionMs, requestTimeoutMs: config.member.requestTimeoutMs };
  const refusesCalls = (): boolean => member.cluster.isLearner || member.parts.keeper.apart !== undefined;
  const degraded = new DegradedDetour(times, { health, refusesCalls, clock, target });
  const stopReports = reportDegradation(health, deps);
  const stopping = new StoppingDetour();
  return {
    router: new Router([stopping, ...instances.flatMap(({ detour }) => detour ?? []), degraded], deps),
    refuseNewCalls: () => {
      stopping.begin();
      member.refuseNewRequests();
    },
    close: () => {
      stopReports();
      degraded.close();
    },
  };
}

/** At the peer port. A member of the cluster can write anything into the log, so its word about a client adds no privilege. */
export function admitFromPeer(deps: AdmissionDeps): AdmitForwarded {
  return async (call) => {
    await admit(readCaller(call), "member", deps);
    return new ForwardedCall(call, true);
  };
}

/** At the client port, where a standby forwards. Only the certificate of an administrator may speak for other users. */
export function admitFromClient(config: ServerConfig, member: Pick<Member, "access">): AdmitForwarded {
  return (call, { needs }) => {
    const { auth } = member.access;
    const name = config.clientTls.clientCertAuth ? call.certificateCommonName : undefined;
    const isTrusted =
      name !== undefined &&
      auth.enabled &&
      isAdmin(auth, { kind: "user", name, authRevision: auth.revision });
    if (auth.enabled && !isTrusted && needs.caller !== "nothing" && namesClient(call))
      throw new RpcStatus(
        StatusCode.PermissionDenied,
        "etcdserver: a standby cannot forward the call of a user who is known by a certificate, unless the primary has --client-cert-auth and --standby-cert-file names a user with the role root",
      );
    return new ForwardedCall(call, isTrusted);
  };
}
