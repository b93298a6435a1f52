/** Finds and checks the initial members of a cluster, from flags, DNS or a discovery service. */
import type { Logger } from "../../../base/logger.js";
import { memberIdOf } from "../../../member/cluster/ids.js";
import { ConfigError } from "../../flags/config-error.js";
import type { DiscoveryConfig, ServerConfig } from "../../flags/server-config.js";
import { urlTexts } from "../../flags/urls.js";
import { resolveSrv } from "../../network/resolve-srv.js";
import { EtcdDiscoveryService } from "./discovery-service.js";
import { discoverInitialCluster } from "./dns-discovery.js";
import type { ResolveHost } from "./host-resolver.js";
import { type InitialCluster, parseInitialCluster, verifyCluster, verifyUnique } from "./initial-cluster.js";
import { joinDiscovery } from "./token-discovery.js";

/** Errors: ConfigError with etcd's message if the flags of this member do not match the cluster. */
export async function findInitialCluster(
  config: ServerConfig,
  resolveHost: ResolveHost,
  log: Logger,
): Promise<InitialCluster> {
  const { initialCluster, discoverySrv, discovery, state } = config.bootstrap;
  if (discovery !== undefined) {
    if (state === "new") return findByToken(config, discovery, log);
    throw new ConfigError("discovery URL should not be set when joining existing initial cluster");
  }
  const text =
    discoverySrv === ""
      ? initialCluster
      : await discoverInitialCluster(config, { resolveSrv, resolveHost }, log);
  if (text === "") throw new ConfigError("initial cluster unset and no discovery endpoints found");
  const cluster = parseInitialCluster(text);
  await verifyCluster(config, cluster, resolveHost);
  return cluster;
}

async function findByToken(
  config: ServerConfig,
  discovery: DiscoveryConfig,
  log: Logger,
): Promise<InitialCluster> {
  const { name, tlsPolicy } = config;
  const ownUrls = urlTexts(config.advertisePeerUrls);
  const service = new EtcdDiscoveryService(discovery, tlsPolicy);
  try {
    const memberId = memberIdOf(ownUrls, discovery.token);
    const urls = ownUrls.map((url) => `${name}=${url}`).join(",");
    const text = await joinDiscovery({ token: discovery.token, memberId, urls }, service, log);
    const cluster = parseInitialCluster(text);
    verifyUnique(cluster, "discovery");
    return cluster;
  } finally {
    service.close();
  }
}
