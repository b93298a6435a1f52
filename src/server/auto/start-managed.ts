/** Starts a member with --initial-cluster-state=auto: on its data if they are usable, and otherwise once it can bootstrap or join. */
import { join } from "node:path";
import { DamageError, isStoreError } from "../../base/etcd/errors.js";
import type { Logger } from "../../base/logger.js";
import { storedOrigin } from "../../core/identity/lineage.js";
import type { OldData } from "../../core/lifecycle/waiting.js";
import { RolledBackError } from "../../core/raft/follower-log.js";
import { formatId } from "../../member/ids.js";
import { type Place, PlaceFinder } from "../../member/start/find-place.js";
import { watchSoleVoter } from "../../member/start/sole-voter.js";
import { watchForRemoval } from "../../member/start/survey.js";
import { NoIdentity } from "../bootstrap/bootstrap.js";
import { type RunningServer, startServer } from "../compose.js";
import { knownTo } from "../compose-member.js";
import { loadAgreement, storeAgreement } from "../data-dir/agreement-file.js";
import { clusterInLog, withAdvice, withoutAdvice } from "../data-dir/damage-advice.js";
import { intactLineage, newDataId } from "../data-dir/lineage-file.js";
import { removeEmptyMember, setDataAside } from "../data-dir/set-aside.js";
import type { ServerConfig } from "../flags/server-config.js";
import { urlTexts } from "../flags/urls.js";
import type { Host } from "../host.js";
import { KnownAddresses } from "../network/known-addresses.js";
import { Listeners } from "../network/listeners.js";
import { peerDialers } from "../network/peer-connector.js";
import { initialState } from "./initial-state.js";
import { peerCalls, surveyOptions } from "./peer-calls.js";
import { openWaitingPorts } from "./waiting-ports.js";

const caller = "server/auto";

/** Why no member can run on the data directory. "empty": it has nothing of a cluster. */
export type Unusable = DamageError | "removed" | "empty";

const placeTexts = {
  bootstrapped: "bootstrapping a new cluster, because all initial members are empty",
  restored: "restored the agreed backup, because all initial members are empty",
  admitted: "joining the cluster as a new member",
} as const;

/** `known`: what the last member of this process has found out. Rejects as `startServer` does, but not for damage. */
export async function startManaged(
  config: ServerConfig,
  host: Host,
  logger: Logger,
  known: Unusable | undefined,
): Promise<RunningServer> {
  const options = surveyOptions(config);
  if (options.initialMembers.length % 2 === 0)
    logger.warn(caller, "--initial-cluster has an even size, which tolerates no more failures than one less");
  const outcome = known ?? (await startServer(config, host, logger).catch(asUnusable));
  const isUnusable = typeof outcome === "string" || outcome instanceof DamageError;
  const server = isUnusable ? await startAnew(config, host, logger, outcome) : outcome;
  const ports = { ...peerCalls(config, server.dialers), clock: host.clock };
  const stopWatching = watchForRemoval(server.member, options, ports);
  server.ready.then(stopWatching, stopWatching);
  const outgrown = server.ready.then(() => watchSoleVoter(server.member, options, ports));
  const failed = new Promise<Error>((resolve) => {
    void server.failed.then(resolve);
    outgrown.catch((error: Error) => {
      if (!isStoreError(error, "Stopped")) resolve(withAdvice(error, knownTo(server.member)) as Error);
    });
  });
  return { ...server, failed };
}

function asUnusable(error: unknown): Unusable {
  if (error instanceof NoIdentity) return "empty";
  if (error instanceof DamageError) return error;
  throw error;
}

async function startAnew(
  config: ServerConfig,
  host: Host,
  logger: Logger,
  unusable: Unusable,
): Promise<RunningServer> {
  if (unusable instanceof DamageError)
    logger.error(caller, "cannot run on these data", { error: withoutAdvice(unusable) });
  if (unusable === "empty") await removeEmptyMember(config);
  const old = unusable === "empty" ? undefined : await oldDataOf(config, unusable);
  const { kind, identity, oldData } = await waitForPlace(config, host, logger, old);
  logger.info(caller, placeTexts[kind], {
    "cluster-id": formatId(identity.clusterId),
    "local-member-id": formatId(identity.memberId),
  });
  if (oldData !== undefined) await setDataAside(config, oldData, logger);
  // The flag was meant for other data.
  const member = { ...config.member, forceNewCluster: false };
  return startServer({ ...config, member }, host, logger, identity);
}

async function oldDataOf(config: ServerConfig, cause: DamageError | "removed"): Promise<OldData> {
  const { own } = await clusterInLog(config.walDir);
  const lineage = intactLineage(join(config.dataDir, "member"));
  const damage =
    cause !== "removed" && withoutAdvice(cause) instanceof RolledBackError ? "rolledBack" : "damaged";
  return {
    kind: cause === "removed" ? cause : damage,
    clusterId: own?.clusterId,
    origin: lineage && storedOrigin(lineage, own?.memberId),
    dataId: lineage?.dataId,
  };
}

async function waitForPlace(
  config: ServerConfig,
  host: Host,
  logger: Logger,
  oldData: OldData | undefined,
): Promise<Place> {
  const { clock, stopSignal, holdsProcess } = host;
  const addresses = new KnownAddresses(config, { log: logger });
  const finder = new PlaceFinder(
    {
      ...surveyOptions(config),
      name: config.name,
      token: config.bootstrap.token,
      peerUrls: urlTexts(config.advertisePeerUrls),
      oldData,
      stored: await loadAgreement(config),
    },
    {
      ...peerCalls(config, peerDialers(config, host, { logger, addresses })),
      ...initialState(config, { clock, logger }),
      store: (record) => storeAgreement(config, record),
      newDataId,
      clock,
      logger,
      stopSignal,
    },
  );
  const listeners = new Listeners(config.tlsPolicy, {
    log: logger,
    holdsProcess,
    memory: host.memory,
    resolver: addresses,
  });
  try {
    await openWaitingPorts(config, finder, { listeners, logger });
    return await finder.find();
  } finally {
    await listeners.close({ graceMs: 0 });
  }
}
