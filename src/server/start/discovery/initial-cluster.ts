/**
 * Parses `--initial-cluster` and checks it before a member forms or joins a cluster. This happens only for a
 * member without data; later the log contains the members.
 */

import { goList } from "../../../base/go/format.js";
import { splitOnce } from "../../../base/go/values.js";
import { clusterIdOf, memberIdOf } from "../../../member/cluster/ids.js";
import type { InitialMember } from "../../../member/start/bootstrap.js";
import { ConfigError } from "../../flags/config-error.js";
import type { ServerConfig } from "../../flags/server-config.js";
import { isOneOf, isUnix, normalText, parseServerUrls, type ServerUrl, urlTexts } from "../../flags/urls.js";
import type { ResolveHost } from "./host-resolver.js";

/** The peer URLs of each member by name. Names and URLs are sorted. */
export type InitialCluster = ReadonlyMap<string, readonly ServerUrl[]>;

/** Parses "name=url,name=url". A name may occur several times. Errors: ConfigError. */
export function parseInitialCluster(text: string): InitialCluster {
  const texts = new Map<string, string[]>();
  for (const item of text.split(",")) {
    if (item === "") continue;
    const [name, url] = splitOnce(item, "=");
    texts.getOrInsert(name, []).push(url ?? "");
  }
  const sorted = [...texts].sort(([a], [b]) => (a < b ? -1 : 1));
  const cluster = new Map(sorted.map(([name, urls]) => [name, parseServerUrls(urls)]));
  for (const [name, urls] of cluster)
    if (urls.some(({ host }) => host === "")) throw new ConfigError(`a URL of ${name} has no host: ${text}`);
  return cluster;
}

/** A member with data starts with any text in `--initial-cluster`. Returns an empty map for one that is not valid. */
export function readableCluster(text: string): InitialCluster {
  try {
    return parseInitialCluster(text);
  } catch (error) {
    if (error instanceof ConfigError) return new Map();
    throw error;
  }
}

/** The members of a new cluster, and its id, as etcd computes them. */
export function newClusterOf(cluster: InitialCluster, token: string) {
  const initialMembers = [...cluster].map(([name, urls]): InitialMember => {
    const peerUrls = [...urlTexts(urls)].sort();
    return { id: memberIdOf(peerUrls, token), name, peerUrls };
  });
  return { initialMembers, clusterId: clusterIdOf(initialMembers.map(({ id }) => id)) };
}

/** Formats the cluster as "name=url,name=url", sorted. */
function formatInitialCluster(cluster: InitialCluster): string {
  const pairs = [...cluster].flatMap(([name, urls]) => urls.map((url) => `${name}=${url.text}`));
  return pairs.sort().join(",");
}

/** The flags of a member without data that must agree with each other. */
interface FirstFlags {
  readonly name: string;
  readonly advertisePeerUrls: readonly ServerUrl[];
  readonly bootstrap: Pick<ServerConfig["bootstrap"], "initialCluster" | "state">;
}

/**
 * Checks that this member is in the cluster. A founding member must be there with the URLs that it advertises. Those of a
 * joining one were registered when it was added. Errors: ConfigError.
 */
export async function verifyCluster(
  config: FirstFlags,
  cluster: InitialCluster,
  resolveHost: ResolveHost,
): Promise<void> {
  // With the state existing, the cluster may know this member by its URL.
  if (config.bootstrap.state !== "existing") {
    const own = cluster.get(config.name);
    if (own === undefined) throw new ConfigError(missingNameText(config.name));
    if (config.bootstrap.state === "new") await verifyAdvertised(config, own, resolveHost);
  }
  verifyUnique(cluster, "initial");
}

export function missingNameText(name: string): string {
  return `couldn't find local name ${JSON.stringify(name)} in the initial cluster configuration`;
}

/** `what`: how etcd's message calls the list. Errors: ConfigError if two members have the same URL. */
export function verifyUnique(cluster: InitialCluster, what: "initial" | "discovery"): void {
  const texts = [...cluster.values()].flat().map(normalText);
  if (new Set(texts).size === texts.length) return;
  throw new ConfigError(`${what} cluster ${formatInitialCluster(cluster)} has duplicate url`);
}

async function verifyAdvertised(
  config: FirstFlags,
  own: readonly ServerUrl[],
  resolveHost: ResolveHost,
): Promise<void> {
  const reason = await differenceOf(config.advertisePeerUrls, own, resolveHost);
  if (reason === undefined) return;
  const advertised = urlTexts(config.advertisePeerUrls).join(",");
  const notAdvertised = missingFrom(config.advertisePeerUrls, own);
  if (notAdvertised.length > 0) {
    const missing = notAdvertised.map((text) => `${config.name}=${text}`).join(",");
    throw new ConfigError(
      `--initial-cluster has ${missing} but missing from --initial-advertise-peer-urls=${advertised} (${reason})`,
    );
  }
  const missing = missingFrom(own, config.advertisePeerUrls).join(",");
  throw new ConfigError(
    `--initial-advertise-peer-urls has ${missing} but missing from --initial-cluster=${config.bootstrap.initialCluster}`,
  );
}

function missingFrom(list: readonly ServerUrl[], urls: readonly ServerUrl[]): readonly string[] {
  const isKnown = isOneOf(list);
  return urlTexts(urls.filter((url) => !isKnown(url)));
}

/**
 * Compares two lists of URLs. Host names are resolved if the lists differ. Returns undefined if each URL of one list has an
 * address of a URL of the other, else the difference.
 */
export async function differenceOf(
  advertised: readonly ServerUrl[],
  own: readonly ServerUrl[],
  resolveHost: ResolveHost,
): Promise<string | undefined> {
  if (advertised.length !== own.length) {
    return `len(${goList(urlTexts(advertised))}) != len(${goList(urlTexts(own))})`;
  }
  if (sortedTexts(advertised) === sortedTexts(own)) return undefined;
  const left = await Promise.all(own.map((url) => resolvedTexts(url, resolveHost)));
  for (const url of advertised) {
    const texts = await resolvedTexts(url, resolveHost);
    const at = left.findIndex((others) => others.some((text) => texts.includes(text)));
    if (at < 0) return `resolved urls: ${JSON.stringify(texts[0])} != ${JSON.stringify(left[0]![0])}`;
    left.splice(at, 1);
  }
  return undefined;
}

export function sortedTexts(urls: readonly ServerUrl[]): string {
  return urls.map(normalText).sort().join();
}

/** Returns the URL with each of the IP addresses of its host. */
async function resolvedTexts(url: ServerUrl, resolveHost: ResolveHost): Promise<readonly string[]> {
  if (isUnix(url)) return [normalText(url)];
  return (await resolveHost(url.host)).map((host) => normalText({ ...url, host }));
}
