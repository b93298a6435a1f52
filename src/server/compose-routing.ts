/** Builds the router of a member, and says who may forward calls to it. */
import type { MetricRegistry } from "../base/etcd/metrics.js";
import type { Logger } from "../base/logger.js";
import { isAdmin } from "../core/auth/access.js";
import { ownServer } from "../core/auth/caller.js";
import type { Clock } from "../core/ports/clock.js";
import { noMember } from "../core/raft/message.js";
import type { CallContext } from "../http2/rpc.js";
import type { Member } from "../member/contract.js";
import type { RunningMember } from "../member/member.js";
import type { Memory } from "../memory/memory.js";
import { tokenOf, useToken } from "../net/api/auth/identification.js";
import type { Tokens } from "../net/api/auth/tokens.js";
import { reportDegradation } from "../net/api/maintenance/degradation.js";
import { DegradedPolicy } from "../net/api/routing/degraded.js";
import { ForwardedCall, namesClient, unvouchedError } from "../net/api/routing/forwarded.js";
import { Forwarder } from "../net/api/routing/forwarder.js";
import { handBackError, handBackUnlessServing } from "../net/api/routing/hand-back.js";
import { type AdmitForwarded, Router } from "../net/api/routing/router.js";
import { StoppingPolicy } from "../net/api/routing/stopping.js";
import { refusesAsLearner, type ServiceMethod } from "../net/api/service.js";
import type { EtcdLink } from "../net/etcd-peer/etcd-link.js";
import { connectToAny } from "../net/peer/ask.js";
import type { ConnectPeer } from "../net/peer/lane.js";
import { MemberProof } from "../net/peer/member-proof.js";
import { introductionMetadata, readCaller } from "../net/peer/metadata.js";
import { checkPeer, type PeerCheckDeps } from "../net/peer/peer-check.js";
import type { PeerLinks } from "../net/peer/peer-links.js";
import type { ExtensionInstance } from "./extension.js";
import type { ServerConfig } from "./flags/server-config.js";
import type { PeerDialers } from "./network/peer-connector.js";
import { requiresCertificates } from "./tls/tls.js";

interface RoutingDeps {
  readonly clock: Clock;
  readonly logger: Logger;
  readonly registry: MetricRegistry;
  readonly instances: readonly ExtensionInstance[];
  readonly connect: ConnectPeer;
  readonly tokens: Tokens;
}

export interface Routing {
  readonly router: Router;
  /** From now on, this redirects the calls whose clients repeat them, also those that wait and have had no effect. */
  redirectCalls(): void;
  close(): void;
}

export function openRouting(
  config: ServerConfig,
  member: RunningMember<PeerLinks<EtcdLink>>,
  deps: RoutingDeps,
): Routing {
  const { clock, logger, instances } = deps;
  const { clusterId, memberId, health, gate } = member;
  const urlsOf = (id: bigint) => peerUrlsOf(member, id);
  // The peer port, because there a member is known as one, and may speak for its clients.
  const forwarder = new Forwarder(
    { byCertificate: config.clientTls.clientCertAuth, patienceMs: 0, timers: config.member },
    {
      clock,
      log: logger,
      tokens: {
        use: (call) => useToken(call, deps.tokens),
        catchUp: async () => void (await member.requests.linearize(ownServer)),
      },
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
  const refusesCalls = (): boolean =>
    refusesAsLearner(member.cluster) || member.parts.keeper.apart !== undefined;
  const isJoining = (): boolean =>
    health.mitigates &&
    !gate.admits("stored") &&
    (urlsOf(memberId).length === 0 || member.cluster.awaitsPromotion);
  const degraded = new DegradedPolicy(config.member, {
    health,
    gate,
    refusesCalls,
    isJoining,
    clock,
    forwarder,
  });
  const stopReports = reportDegradation(health, deps);
  const stopping = new StoppingPolicy(health);
  return {
    router: new Router(
      [stopping, ...instances.flatMap(({ routingPolicy }) => routingPolicy ?? []), degraded],
      deps,
    ),
    redirectCalls: () => stopping.begin(),
    close: () => {
      stopReports();
      degraded.close();
    },
  };
}

/**
 * Admits forwarded calls at the peer port. A member can write anything into the log, so its word about a client adds no privilege. Any other
 * caller gets no more than at the client port: if that requires a certificate, nothing. It is told so at its greeting, before it forwards a
 * client's call.
 */
export function admitFromPeer(
  config: ServerConfig,
  member: Pick<Member, "access" | "cluster">,
  deps: PeerCheckDeps &
    Pick<PeerDialers, "connect" | "certificateAt"> & { readonly memory: Pick<Memory, "budget"> },
): AdmitForwarded {
  const proof = new MemberProof({ ...deps, timers: config.member, urlsOf: (id) => peerUrlsOf(member, id) });
  const needsProof = requiresCertificates(config.clientTls);
  // For all calls that other members forward. Their connections have no account, and must stay open.
  const account = deps.memory.budget.openPermanent();
  return async (call, row) => {
    const caller = readCaller(call);
    await checkPeer(caller, "member", deps);
    if (needsProof && !(await proof.proves(call.certificate, caller.from ?? noMember)))
      throw unvouchedError(
        "member",
        "it calls over mutual TLS, with a key that the server at its peer URL confirms",
      );
    if (!config.clientTls.clientCertAuth && dependsOnName(call, row, member))
      throw unvouchedError("member", "the called member has --client-cert-auth");
    return new ForwardedCall(call, needsProof || !namesClient(call), account);
  };
}

/** Admits forwarded calls at the client port, where a standby forwards. Only the certificate of an administrator may speak for other users. */
export function admitFromClient(
  config: ServerConfig,
  member: Pick<Member, "access" | "gate" | "cluster" | "identity">,
): AdmitForwarded {
  return (call, row) => {
    // Not the greeting: after a refusal of that, the standby would take the member for unreachable.
    if (row.needs.permissions !== "none") {
      if (refusesAsLearner(member.cluster)) throw handBackError();
      handBackUnlessServing(member);
    }
    const { auth } = member.access;
    const name = config.clientTls.clientCertAuth ? call.certificateCommonName : undefined;
    const isTrusted =
      name !== undefined &&
      auth.enabled &&
      isAdmin(auth, { kind: "user", name, authRevision: auth.revision });
    if (!isTrusted && dependsOnName(call, row, member))
      throw unvouchedError(
        "standby",
        "the primary has --client-cert-auth and --standby-cert-file names a user with the role root",
      );
    return new ForwardedCall(call, isTrusted);
  };
}

/** True if the forwarded name would decide who the caller is. A token comes first. */
function dependsOnName(
  call: CallContext,
  { needs }: ServiceMethod,
  { access }: Pick<Member, "access">,
): boolean {
  return (
    access.auth.enabled && needs.caller !== "nothing" && namesClient(call) && tokenOf(call) === undefined
  );
}

function peerUrlsOf({ cluster }: Pick<Member, "cluster">, id: bigint): readonly string[] {
  return cluster.members().find((known) => known.id === id)?.peerUrls ?? [];
}
