/** Starts a server: the member on its data, then what works beside it, then its ports. A stop closes them in reverse order. */

import { randomBytes } from "node:crypto";
import { atMost } from "../base/async/at-most.js";
import { Later } from "../base/async/later.js";
import { onAbort } from "../base/async/on-abort.js";
import { readOrElse } from "../base/async/one-at-a-time.js";
import { MetricRegistry } from "../base/etcd/metrics.js";
import { limits } from "../base/limits.js";
import type { Logger } from "../base/logger.js";
import { seededRandom } from "../base/prng.js";
import type { Clock } from "../core/ports/clock.js";
import type { Start } from "../core/start/next-step.js";
import { ClientConnections } from "../http2/server/client-connections.js";
import { SharedSessions } from "../member/access/shared-sessions.js";
import { formatId } from "../member/cluster/ids.js";
import type { Member } from "../member/contract.js";
import type { RunningMember } from "../member/member.js";
import { scaledWaitMs } from "../member/settings.js";
import { replayLog } from "../member/start/replay.js";
import type { EtcdLink } from "../net/etcd-peer/etcd-link.js";
import type { PeerLinks } from "../net/peer/peer-links.js";
import { spaceOf } from "../storage/disk-space.js";
import {
  checkData,
  clusterKnownTo,
  type OpenedMember,
  openMember,
  type StartContext,
} from "./compose-member.js";
import { openRouting, type Routing } from "./compose-routing.js";
import { clientPorts, peerServices } from "./compose-services.js";
import { withAdvice } from "./data-dir/damage-advice.js";
import { forgetForce, noteServedWithForce } from "./data-dir/force-note.js";
import { dropDataAside } from "./data-dir/set-aside.js";
import { defragAtStart } from "./data-dir/start-defrag.js";
import { damageStops, errorMapper } from "./error-mapper.js";
import {
  type ExtensionContext,
  type ExtensionHooks,
  type ExtensionInstance,
  requestsThrough,
} from "./extension.js";
import { ownUrlsOf } from "./flags/own-urls.js";
import type { ServerConfig } from "./flags/server-config.js";
import { isLoggedOneOf, isUnix, parseServerUrl, withPort } from "./flags/urls.js";
import type { Host } from "./host.js";
import { KnownAddresses } from "./network/known-addresses.js";
import { Listeners } from "./network/listeners.js";
import { type PeerDialers, peerDialers } from "./network/peer-connector.js";
import { OpenedParts } from "./opened-parts.js";
import { dataSizes } from "./process/member-memory.js";
import { nodeClock } from "./process/node-clock.js";
import { prepareResources } from "./process/resources.js";
import { safeguardsOf } from "./safeguards.js";
import { LoggedRequestTimes, showFeatures } from "./show-metrics.js";
import { afterRemoval, decideStart, type Restart } from "./start/decide-start.js";
import { Bootstrap } from "./start/discovery/bootstrap.js";
import { ownPeerUrls } from "./start/moved.js";
import { CertificateInventory } from "./tls/certificate-inventory.js";
import { watchPeerExposure } from "./tls/peer-exposure.js";
import { linkedPeers, peerTrials } from "./tls/peer-trials.js";
import { readTokenConfig } from "./token-config.js";

export interface RunningServer {
  /** Resolves when there is a leader, and the cluster knows the client URLs of this member. */
  readonly ready: Promise<void>;
  /** Hands leadership over, sends the clients to other members, and closes everything. */
  stop(): Promise<void>;
  /** Resolves with the error if the member cannot continue. Otherwise it never resolves. */
  readonly failed: Promise<Error>;
  /** Resolves only if the member was removed from the cluster: with undefined if it does not come back. */
  readonly removed: Promise<Restart | undefined>;
  /** Resolves if the member must start again in order to force a new cluster. */
  readonly forced: Promise<Restart>;
  /** Closes everything at once. To the other members and the clients it looks like a crash. */
  abort(): Promise<void>;
  /** Ignores clients and other members until `resume`. The timers stop only if the clock of the host does. */
  pause(): void;
  resume(): void;
  /** The URLs of the open client ports. For port 0, they have the port that the system chose. */
  readonly clientUrls: readonly string[];
  readonly member: RunningMember<PeerLinks<EtcdLink>>;
  readonly dialers: PeerDialers;
}

/**
 * Clients have this time, from the beginning of the stop, to get their answers and leave. The rest of `stopMsMax`
 * (process-life.ts) is for closing the files.
 */
const servedMsMax = 1_000;
/** After this time, calls that are not in the log yet are redirected, if their clients repeat them. */
const redirectAfterMs = 500;
/** The other calls wait until their connections are about to close. Those that have had no effect are then refused. */
const refuseAfterMs = servedMsMax - 100;
/** Time to send the errors of the requests that could not be finished. */
const closeGraceMs = 100;

/**
 * `restart`: how the last member of this process has ended. Rejects with ConfigError, DamageError, RefusalError, or an error
 * of a socket or file. Everything opened before is closed then.
 */
export async function startServer(
  config: ServerConfig,
  host: Host,
  logger: Logger,
  restart?: Restart,
): Promise<RunningServer> {
  prepareResources(logger, host.memory.readings);
  const opened = new OpenedParts();
  try {
    return await openAll(config, opened, { host, logger }, restart);
  } catch (error) {
    // The first error is the cause.
    await opened.close().catch(() => {});
    throw error;
  }
}

/** One step after the other. Each adds what it has opened to `opened`. */
async function openAll(
  config: ServerConfig,
  opened: OpenedParts,
  { host, logger }: Pick<StartContext, "host" | "logger">,
  restart: Restart | undefined,
): Promise<RunningServer> {
  const { clock, memory } = host;
  const tenant = opened.add(memory.join());
  const failure = new Later<unknown>();
  const removal = new Later<void>();
  const forcing = new Later<Restart>();
  const registry = new MetricRegistry();
  showFeatures(registry, config.features);
  const requestTimes = new LoggedRequestTimes({ slowMs: config.warningUnaryRequestMs }, { registry, logger });
  const fail = (error: unknown): void => failure.resolve(error);
  const removed = (): void => removal.resolve();
  const restartForced: StartContext["restartForced"] = (peerUrls) =>
    forcing.resolve({ kind: "forced", peerUrls });
  const mapError = damageStops(errorMapper(logger), fail);
  const instances: ExtensionInstance[] = [];
  const context = {
    clock,
    memory,
    // The seed comes from the system's random source. A start time could repeat after the clock was set back.
    random: seededRandom(randomBytes(8).readBigUInt64LE()),
    logger,
    registry,
    timers: config.member,
    ownUrls: ownUrlsOf(config),
    measured: requestTimes,
    disk: diskOf(config.dataDir),
    peerExposure: watchPeerExposure(config, logger),
    // TLS checks dates by the system's clock, also where a test gives the member another one.
    certificates: new CertificateInventory({ registry, logger, nowMs: Date.now }),
    connections: new ClientConnections(),
    safeguards: () => safeguardsOf(config, instances),
    mapError,
    fail,
  };

  const tokensOf = readTokenConfig(config.auth.token, context);
  for (const open of config.extensions) instances.push(opened.add(await open(context)));
  const addresses = new KnownAddresses(config, { log: logger });
  const dialers = peerDialers(config, host, { logger, addresses });
  context.certificates.add(dialers.certificateSource);
  const bootstrap = new Bootstrap(config, { ...dialers, stopSignal: host.stopSignal, logger });
  const newListeners = (graceMs: number): Listeners => {
    const made = new Listeners(config.tlsPolicy, { ...host, log: logger, resolver: addresses });
    opened.add({ close: () => made.close({ graceMs }) });
    return made;
  };
  const network = { dialers, bootstrap, waitingPorts: newListeners(0) };
  const common = { ...context, ...network, host, requestTimes, removed, restartForced, instances };
  // After the extensions, so that a wrong flag ends the process before a cluster has admitted it.
  const start = await decideStart(config, common, restart);
  if (!config.member.forceNewCluster) await forgetForce(config);
  const calls = { registry, withDurations: config.metrics === "extensive" };
  // Their ports open last. They close after the member, because its last answers are errors for the requests that it gave up.
  const listeners = newListeners(closeGraceMs);
  const { member, storeDeps, knownPeers } = opened.add(await openMember(config, start, common));
  tenant.onShortage(() => member.parts.keeper.store.emptyCache());
  tenant.holds(() => dataSizes(member.parts.core, member.parts.keeper.store));
  await checkData(config, member, logger);

  const tokens = instances.reduce(
    (inner, instance) => instance.wrapTokens?.(inner, member) ?? inner,
    tokensOf(member, () => new SharedSessions(config.member, { ...context, member })),
  );
  const routing = opened.add(openRouting(config, member, { ...common, ...dialers, tokens }));
  const { router } = routing;
  const peers = peerServices(config, member, { ...context, storeDeps, dialers, tokens, router });
  context.certificates.addTrials(
    peerTrials(config.peerTls, { ...dialers, linked: () => linkedPeers(member), nowMs: Date.now }),
  );
  const failed = failure.then((error) => asError(withAdvice(error, clusterKnownTo(member))));
  // A failure or a stop ends a wait; the caller handles both.
  const stopped = new Promise<void>((resolve) => onAbort(host.stopSignal, resolve));
  // Its first answer must tell the others, which may have the same flag, that they are removed.
  if (start.isForced && restart?.kind !== "forced" && config.bootstrap.state === "auto")
    await Promise.race([replayLog(member.parts.core, member.requests, true), failed, stopped]);
  await network.waitingPorts.close({ graceMs: 0 });
  await listeners.open(config.listenPeerUrls, config.peerTls, peers);
  opened.add({ close: dropDataAside(config, { clock, logger, ...asSuccessor(member) }) });
  const requests = instances.reduce(requestsThrough, member.requests);
  const seen: Member = { ...member, requests, header: (revision) => member.header(revision) };
  const joined = { ...context, member: seen };
  const allHooks: ExtensionHooks[] = [];
  for (const instance of instances) allHooks.push(opened.add((await instance.join?.(joined)) ?? {}));
  const methods = instances.flatMap((instance) => instance.methods?.(joined) ?? []);
  await Promise.race([replayLog(member.parts.core, member.requests), failed, stopped]);
  // Nobody rolls out the members of a test, and their clock may stand still.
  if (host.holdsProcess) opened.add({ close: member.parts.reachability.start(fitsPeerFlags(config)) });
  const opening: (readonly string[])[] = [];
  for (const { urls, tls, options } of clientPorts(config, seen, {
    ...common,
    calls,
    tokens,
    router,
    allHooks,
    methods,
    ignoredForce: start.warning,
  }))
    opening.push(await listeners.open(urls, tls, options));
  const clientUrls = opening[0]!;

  for (const cluster of start.clusters ?? []) member.parts.identity.readRemoval(cluster);
  knownPeers.notePublished(member.parts.core.state.membership.member(member.memberId)?.clientUrls ?? []);
  const published = member.publish(advertisedUrls(config, clientUrls));
  logger.info("server/compose", "started member", {
    "local-member-id": formatId(member.memberId),
    "cluster-id": formatId(member.clusterId),
    "applied-index": member.parts.core.applied,
  });
  defragAtStart(config.startDefragBytes, { upkeep: member.upkeep, logger }).catch(fail);
  // A client that asks for the members at once finds the URLs of this one.
  const ready = published.then(() => becomeReady(config, start, { member, knownPeers }, allHooks));
  ready.catch(() => {}); // The caller handles it.
  return {
    ready,
    failed,
    forced: forcing.then((restart) => restart),
    removed: removal.then(() => {
      listeners.drainClients({ graceMs: servedMsMax }).catch(fail);
      // No write can reach the log from here any more. Other members take those that come now.
      routing.redirectCalls();
      member.refuseNewRequests();
      // The others have sent the last answers, and end their links.
      clock.after(scaledWaitMs(limits.peerFarewellMs, config.member), () => member.giveUpRequests());
      return afterRemoval(config, member, common);
    }),
    stop: async () => {
      await sendClientsAway(member, { listeners, clock, routing });
      await opened.close();
    },
    abort: async () => {
      await listeners.close({ graceMs: 0 });
      await opened.close();
    },
    pause: () => listeners.pause(),
    resume: () => listeners.resume(),
    clientUrls,
    member,
    dialers,
  };
}

async function becomeReady(
  config: ServerConfig,
  { isForced = false }: Start,
  { member, knownPeers }: Pick<OpenedMember, "member" | "knownPeers">,
  allHooks: readonly ExtensionHooks[],
): Promise<void> {
  await member.ready();
  knownPeers.noteServedAt(ownPeerUrls(config));
  if (config.member.forceNewCluster) await noteServedWithForce(config, isForced);
  void member.parts.backups.look();
  for (const hooks of allHooks) await hooks.ready?.();
}

/** The clients still get the answers of their open requests, also those of members that forward calls to this one, or use it as a relay. */
async function sendClientsAway(
  member: RunningServer["member"],
  {
    listeners,
    clock,
    routing,
  }: { readonly listeners: Listeners; readonly clock: Clock; readonly routing: Routing },
): Promise<void> {
  const cancelRefusal = clock.after(refuseAfterMs, () => member.refuseNewRequests());
  // At the same time, so that the other members get the requests that come during the leadership transfer.
  const ownLeft = Promise.all([member.handOver(), listeners.drainClients({ graceMs: servedMsMax })]);
  const othersLeft = atMost(redirectAfterMs, ownLeft, clock).then(() => {
    routing.redirectCalls();
    return Promise.all([routing.router.forwardedCalls.drain(), member.parts.peers.relayedStreams.drain()]);
  });
  // In real time, as for the own clients: the clock of a test may stand still.
  await Promise.all([ownLeft, atMost(servedMsMax, othersLeft, nodeClock)]);
  cancelRefusal();
}

function asSuccessor({ cluster, memberId, parts }: RunningMember) {
  return {
    isVoter: () => cluster.members().some(({ id, isLearner }) => id === memberId && !isLearner),
    origin: () => parts.identity.origin,
  };
}

/** Says how much free space the file system of a directory has. */
function diskOf(directory: string): ExtensionContext["disk"] {
  let last = { sizeBytes: 0, freeBytes: 0 };
  const read = async () => {
    const { totalBytes, freeBytes } = await spaceOf(directory);
    last = { sizeBytes: totalBytes, freeBytes };
    return last;
  };
  return readOrElse(read, () => last);
}

function asError(error: unknown): Error {
  return error instanceof Error ? error : new Error(String(error));
}

/** Returns a test whether the flags agree with a stored peer URL. A restart may leave the flag out, and its default is no move. */
export function fitsPeerFlags(config: ServerConfig): (url: string) => boolean {
  return config.hasPeerUrlFlag ? isLoggedOneOf(config.advertisePeerUrls) : () => true;
}

/** The client URLs that this member publishes. Port 0 is replaced by the port that the system chose. */
function advertisedUrls(config: ServerConfig, clientUrls: readonly string[]): readonly string[] {
  const given = clientUrls[config.listenClientUrls.findIndex(({ port }) => port === 0)];
  return config.advertiseClientUrls.map((url) =>
    url.port === 0 && !isUnix(url) && given !== undefined
      ? withPort(url, parseServerUrl(given).port)
      : url.text,
  );
}
