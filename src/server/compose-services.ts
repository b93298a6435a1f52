/** Builds the services of a member: the client API, the service for its peers, and the HTTP endpoints. */

import { isTestedEtcd } from "../base/etcd/version.js";
import { limits } from "../base/limits.js";
import type { Logger } from "../base/logger.js";
import type { RequestTimes } from "../core/apply/request-times.js";
import { checkAdmin } from "../core/auth/access.js";
import { anonymous, otherMember } from "../core/auth/caller.js";
import { leaseTtlSecondsMin } from "../core/lease/lease.js";
import { isVersionAbove, readClusterVersion, shortVersion } from "../core/membership/cluster-version.js";
import type { Start } from "../core/start/next-step.js";
import type { CallRegistry } from "../http2/grpc/call-meter.js";
import { GrpcService, noCalls } from "../http2/grpc/grpc-service.js";
import { respondNotFound } from "../http2/http/respond.js";
import { processLoop } from "../loop/process-loop.js";
import type { Member } from "../member/contract.js";
import type { RunningMember } from "../member/member.js";
import type { Memory } from "../memory/memory.js";
import { Identification, identityOf, isKnownToken } from "../net/api/auth/identification.js";
import { Passwords } from "../net/api/auth/passwords.js";
import type { Tokens } from "../net/api/auth/tokens.js";
import { refusalLog } from "../net/api/http/certificate-login.js";
import { gatedEndpoints } from "../net/api/http/gated.js";
import { createBareHandler, createHttpHandler, createMetricsHandler } from "../net/api/http/handler.js";
import { createGateway, rpcPaths } from "../net/api/json/gateway.js";
import { LeaderLoss } from "../net/api/leader-loss.js";
import { apiMethods } from "../net/api/methods.js";
import { reflectionMethods } from "../net/api/reflection.js";
import type { Router } from "../net/api/routing/router.js";
import { type ServiceMethod, withStandardChecks } from "../net/api/service.js";
import { sharingTime } from "../net/api/shared-time.js";
import type { EtcdLink } from "../net/etcd-peer/etcd-link.js";
import { etcdPeerHandler } from "../net/etcd-peer/handler.js";
import { callerKeyMethod } from "../net/peer/member-proof.js";
import type { PeerLinks } from "../net/peer/peer-links.js";
import { PeerMetrics } from "../net/peer/peer-metrics.js";
import { RefusalLog } from "../net/peer/refusal-log.js";
import { withRefusals } from "../net/peer/refusal-status.js";
import { type PeerServiceDeps, peerMethods } from "../net/peer/service.js";
import { admitFromClient, admitFromPeer } from "./compose-routing.js";
import { type SnapshotReceiverDeps, snapshotReceiver } from "./data-dir/snapshot-receiver.js";
import type { Endpoints, ExtensionContext, ExtensionHooks, ExtensionInstance } from "./extension.js";
import type { ServerConfig, TlsConfig } from "./flags/server-config.js";
import type { ServerUrl } from "./flags/urls.js";
import type { ListenOptions } from "./network/listeners.js";
import type { PeerDialers } from "./network/peer-connector.js";
import { passwordHasher } from "./password-hasher.js";
import { rangeDurations } from "./show-metrics.js";
import { withoutClientCertificates } from "./tls/tls.js";

interface Port {
  readonly urls: readonly ServerUrl[];
  readonly tls: TlsConfig;
  readonly options: ListenOptions;
}

interface ClientDeps
  extends Pick<
    ExtensionContext,
    "clock" | "logger" | "registry" | "mapError" | "certificates" | "connections"
  > {
  readonly calls: CallRegistry;
  readonly requestTimes: RequestTimes;
  readonly tokens: Tokens;
  readonly router: Router;
  readonly instances: readonly ExtensionInstance[];
  readonly allHooks: readonly ExtensionHooks[];
  /** The methods of the extensions. */
  readonly methods: readonly ServiceMethod[];
  readonly ignoredForce: Start["warning"];
}

/** What a member serves to clients. The first port is that of --listen-client-urls. `member`: as the extensions have wrapped it. */
export function clientPorts(config: ServerConfig, member: Member, deps: ClientDeps): readonly Port[] {
  const { calls, logger, registry, mapError, allHooks, instances, certificates, connections } = deps;
  const receiveBytesMax = clientRequestBytesMax(config);
  const { corsOrigins, hostWhitelist, certificateLogin } = config.http;
  const refusedName = refusalLog(logger);
  const { methods, jsonPaths } = clientMethods(config, member, { ...deps, receiveBytesMax, refusedName });
  const refreshMetrics = (): void => {
    for (const hooks of allHooks) hooks.refreshMetrics?.();
  };
  const prepareMetrics = async (): Promise<void> => {
    await Promise.all([certificates.refreshMetrics(), ...allHooks.map((hooks) => hooks.prepareMetrics?.())]);
  };
  const monitoring = { log: logger, prepareMetrics, refreshMetrics, refusal: refusalOf(instances, member) };
  const admit = admitFromClient(config, member);
  const otherMethod = (path: string) => deps.router.forwarded(path, admit, receiveBytesMax);
  const service = new GrpcService({ methods, otherMethod, mapError, receiveBytesMax }, calls);
  const sites = {
    corsOrigins,
    hostWhitelist,
    hasPages: allHooks.some(({ hasPages }) => hasPages),
    memberOrigins: () => member.cluster.members().flatMap(({ clientUrls }) => clientUrls),
    isValidToken: (token: string) => member.access.auth.enabled && isKnownToken(token, deps.tokens),
  };
  const handler = createHttpHandler(member, registry, {
    ...monitoring,
    gateway: config.http.gateway
      ? createGateway(jsonPaths, service, {
          pool: member.memory.pool,
          requestTimeoutMs: config.member.requestTimeoutMs,
          refusedName,
        })
      : undefined,
    sites,
    certificateLogin,
    endpoints: new Map(allHooks.flatMap(({ endpoints = [] }) => [...gatedEndpoints(endpoints, member.gate)])),
  });
  const httpAlone = (endpoints: Endpoints): ListenOptions["http"] =>
    createMetricsHandler(member, registry, { ...monitoring, endpoints });
  const common = {
    ...connectionOptions(config),
    endpoint: "client" as const,
    certificates,
    connections,
    sites,
  };
  const port = (urls: Port["urls"], http: ListenOptions["http"], tls = config.clientTls): Port => {
    return { urls, tls, options: { ...common, service: noCalls, http } };
  };
  // The flag --listen-client-http-urls takes HTTP away from the client URLs.
  const http = config.listenClientHttpUrls.length > 0 ? noHttp : handler;
  return [
    { urls: config.listenClientUrls, tls: config.clientTls, options: { ...common, service, http } },
    port(config.listenClientHttpUrls, handler),
    port(config.listenMetricsUrls, httpAlone(new Map())),
    ...allHooks
      .flatMap(({ ownPort }) => ownPort ?? [])
      .map(({ urls, endpoints, isPublic }) => {
        const gated = gatedEndpoints(endpoints, member.gate);
        if (!isPublic) return port(urls, httpAlone(gated));
        return port(urls, createBareHandler(gated, logger), withoutClientCertificates(config.clientTls));
      }),
  ];
}

/** Why this member accepts no writes; undefined if it does. */
function refusalOf(instances: readonly ExtensionInstance[], { gate }: Member): () => string | undefined {
  const asked = instances.filter(({ refusal }) => refusal !== undefined);
  return () => {
    for (const instance of asked) {
      const refusal = instance.refusal!();
      if (refusal !== undefined) return refusal;
    }
    return gate.refusal;
  };
}

/** All calls, as the extensions have wrapped them. */
function clientMethods(
  config: ServerConfig,
  member: Member,
  deps: ClientDeps & {
    readonly receiveBytesMax: number;
    readonly refusedName: ReturnType<typeof refusalLog>;
  },
) {
  const { clock, registry, requestTimes, tokens, instances, refusedName } = deps;
  const options = {
    txnOpsMax: config.txnOpsMax,
    progressNotifyMs: config.watchProgressNotifyMs,
    fragmentBytes: deps.receiveBytesMax,
    ttlSecondsMin: leaseTtlSecondsMin(config.member),
    stopsOnDefrag: config.features.StopGRPCServiceOnDefrag,
    ignoredForce: deps.ignoredForce,
  };
  const passwords = new Passwords({ cost: config.auth.bcryptCost }, { hasher: passwordHasher, clock });
  const times = { times: requestTimes, rangeTimes: rangeDurations(registry) };
  const declared = [
    ...apiMethods(member, options, {
      ...deps,
      ...times,
      passwords,
      random: Math.random,
      refusal: refusalOf(instances, member),
    }),
    ...deps.methods,
  ];
  const wrapped = declared.map((method) =>
    instances.reduce(
      (inner, instance) => instance.wrapMethod?.(inner, member) ?? inner,
      sharingTime(method, processLoop),
    ),
  );
  const byCertificate = config.clientTls.clientCertAuth;
  const services = withStandardChecks(wrapped, {
    member,
    identification: new Identification({ byCertificate }, { member, tokens, refusedName }),
    clock,
    registry,
    leaderLoss: new LeaderLoss({ electionMs: config.electionMs }, { member, clock }),
  });
  return {
    methods: [...deps.router.routed(wrapped, services), ...reflectionMethods(services)],
    jsonPaths: rpcPaths(declared),
  };
}

function clientRequestBytesMax(config: ServerConfig): number {
  return config.member.requestBytesMax + limits.requestOverheadBytesMax;
}

const noHttp: ListenOptions["http"] = (_request, response) => respondNotFound(response);

interface PeerServicesDeps extends SnapshotReceiverDeps {
  readonly memory: Pick<Memory, "budget">;
  readonly logger: Logger;
  readonly tokens: Tokens;
  readonly router: Router;
  readonly dialers: PeerDialers;
  readonly mapError: ExtensionContext["mapError"];
  readonly certificates: ExtensionContext["certificates"];
}

/** What other members call on the peer URLs. */
export function peerServices(
  config: ServerConfig,
  member: RunningMember<PeerLinks<EtcdLink>>,
  deps: PeerServicesDeps,
): ListenOptions {
  const { logger } = deps;
  const { core, driver, peers } = member.parts;
  const { clusterId, memberId } = member;
  const common = {
    clusterId,
    memberId,
    lineage: peers.lineage,
    meet: (peer, lineage, featureVersion) =>
      member.parts.identity.isTwin
        ? "the called process is a copy of the member"
        : peers.meet(peer, lineage, featureVersion),
    directory: {
      get isEmpty() {
        return core.state.membership.members().length === 0;
      },
      isMember: (id) => core.state.membership.member(id) !== undefined,
      isRemoved: (id) => core.state.membership.isRemoved(id),
      isKnownElsewhere: (id) => peers.isKnown(id),
      noteCaller: (caller, authority) => {
        const { identity, links, reachability } = member.parts;
        identity.noteCaller(caller);
        links.admit();
        if (authority !== undefined) reachability.noteCall(authority);
      },
    },
    events: {
      message: (message) => driver.push({ type: "message", message }),
      snapshot: (message, snapshot) => member.parts.snapshots.take(message, snapshot),
    },
    snapshots: snapshotReceiver(config, member, deps),
    answers: member.parts.answers,
    logger,
    refusals: new RefusalLog(logger),
    metrics: new PeerMetrics(memberId, deps.registry),
  } satisfies Partial<PeerServiceDeps>;
  const http = etcdPeerHandler({
    ...common,
    links: peers,
    hashKv: (revision, asker) => member.upkeep.hashKv(revision, asker),
    revision: () => core.state.mvcc.revision,
    storedBytes: () => member.upkeep.status().storeBytes,
    downgradeTarget: async () => {
      await member.requests.linearize(otherMember);
      return core.state.membership.downgradeTarget;
    },
    acceptsEtcd: etcdGate(config, core, logger),
    promote: async (id, token) => {
      await member.gate.pass("current", otherMember);
      const { auth } = member.access;
      const identity = auth.enabled && token !== undefined ? identityOf(token, deps.tokens) : anonymous;
      checkAdmin(auth, identity);
      const caller = { identity, untilMs: Number.POSITIVE_INFINITY, way: "peer" } as const;
      return (await member.changes.change({ kind: "promote", id }, caller)).members;
    },
  });
  const admit = admitFromPeer(config, member, { ...common, ...deps.dialers, memory: deps.memory });
  return {
    ...connectionOptions(config),
    endpoint: "peer",
    certificates: deps.certificates,
    // 0 means no limit: only clients are limited in how often they may ping.
    keepaliveMinTimeMs: 0,
    keepaliveIntervalMs: limits.peerPingMs,
    // Longer than the caller's, which connects again early. What it wrote before that is still taken if the network only delayed it.
    keepaliveTimeoutMs: limits.peerSilentMsMax,
    // Without a registry: members do not count as clients in the metrics.
    service: new GrpcService(
      {
        methods: [
          ...peerMethods({
            ...common,
            pool: member.memory.pool,
            links: peers,
            watermarks: member.parts.watermarks,
          }),
          callerKeyMethod(deps.dialers.ownCertificate),
        ],
        otherMethod: (path) => deps.router.forwarded(path, admit, clientRequestBytesMax(config)),
        mapError: withRefusals(deps.mapError),
        receiveBytesMax: limits.peerFrameBytesMax,
      },
      undefined,
    ),
    http,
  };
}

/**
 * Returns `acceptsEtcd`. An etcd below the cluster version ends by itself when it has the log. Its own last line does not say what
 * helps, so this member does.
 */
function etcdGate(
  config: ServerConfig,
  core: RunningMember["parts"]["core"],
  logger: Logger,
): (version: string) => boolean {
  let warned = false;
  return (version) => {
    const [release, { clusterVersion }] = [readClusterVersion(version), core.state.membership];
    if (
      !warned &&
      release !== undefined &&
      clusterVersion !== undefined &&
      isVersionAbove(clusterVersion, release)
    ) {
      warned = true;
      const advice = `run etcd ${shortVersion(clusterVersion)} there, or found the cluster with --cluster-version-max=${shortVersion(release)}`;
      logger.warn("server/compose", "an etcd member is too old for the cluster version, and will end", {
        "server-version": version,
        "cluster-version": clusterVersion,
        advice,
      });
    }
    return config.untestedEtcd || isTestedEtcd(version);
  };
}

export function connectionOptions({ grpc, listenClientHttpUrls }: ServerConfig) {
  return { ...grpc, limitsPingsOverTls: listenClientHttpUrls.length > 0 };
}
