/**
 * Chooses the endpoints that a client may add from a member list. An advertised URL is a claim of the members: behind a proxy, a port forward
 * or NAT it leads nowhere, around the proxy, or to another server. So the client believes a cluster only once it has found one of its own
 * endpoints in the list.
 */
import { BlockList, isIP } from "node:net";
import { isDeepStrictEqual } from "node:util";
import type { Member, MemberListResponse } from "../../gen/etcdserver.js";
import { type ParsedEndpoint, parseEndpoint } from "./endpoint.js";

interface DirectCluster {
  /** The configured endpoint whose member the client reaches directly. Learned ones must be as secure, and as remote. */
  readonly anchor: ParsedEndpoint;
  readonly learned: readonly ParsedEndpoint[];
}

export class LearnedEndpoints {
  /** The clusters that the client believes, by their IDs. A client of a standby has endpoints at two sites. */
  private readonly clusters = new Map<bigint, DirectCluster>();

  constructor(private readonly configured: readonly ParsedEndpoint[]) {}

  get all(): readonly ParsedEndpoint[] {
    return [...this.clusters.values()].flatMap(({ learned }) => learned);
  }

  believes(clusterId: bigint): boolean {
    return this.clusters.has(clusterId);
  }

  /** Returns false if the client does not believe the cluster. */
  update({ header, members }: MemberListResponse): boolean {
    // A proxy lists proxies, and has no ID.
    if (!header?.memberId) return false;
    const advertised = ownUrlsOf(members.filter(({ isLearner }) => !isLearner));
    const isAdvertised = (endpoint: ParsedEndpoint): boolean => includes(advertised.flat(), endpoint);
    // The anchor stays when its host has moved.
    const anchor = this.clusters.get(header.clusterId)?.anchor ?? this.configured.find(isAdvertised);
    if (anchor === undefined) return false;
    // A restore gives a cluster a new ID.
    for (const [id, former] of this.clusters)
      if ([former.anchor, ...former.learned].some(isAdvertised)) this.clusters.delete(id);
    const learned = advertised
      .filter((urls) => !urls.some((url) => includes(this.configured, url)))
      .flatMap((urls) => urls.find((url) => isLike(url, anchor)) ?? []);
    this.clusters.set(header.clusterId, { anchor, learned });
    return true;
  }

  /** Returns the endpoints that are left. */
  forget({ name }: ParsedEndpoint): readonly ParsedEndpoint[] {
    for (const [id, { anchor, learned }] of this.clusters)
      this.clusters.set(id, { anchor, learned: learned.filter((endpoint) => endpoint.name !== name) });
    return this.all;
  }
}

/** The URLs of each member. One that several members advertise, such as that of localhost or of a load balancer, names none of them. */
function ownUrlsOf(members: readonly Member[]): readonly (readonly ParsedEndpoint[])[] {
  const all = members.map(({ clientURLs }) => clientURLs.flatMap(parsedOrNone));
  return all.map((urls) =>
    urls.filter((url) => all.every((others) => others === urls || !includes(others, url))),
  );
}

function parsedOrNone(url: string): readonly ParsedEndpoint[] {
  try {
    return [parseEndpoint(url)];
  } catch {
    return [];
  }
}

function includes(endpoints: readonly ParsedEndpoint[], { address }: ParsedEndpoint): boolean {
  return endpoints.some((other) => isDeepStrictEqual(other.address, address));
}

/** A client with TLS must not send its password without, and a client of remote members must not call its own host. */
function isLike(url: ParsedEndpoint, anchor: ParsedEndpoint): boolean {
  return url.tls === anchor.tls && isLocal(url) === isLocal(anchor);
}

/** True if the endpoint means the host of whoever dials it. */
function isLocal({ address }: ParsedEndpoint): boolean {
  if ("path" in address || address.host === "localhost") return true;
  const family = isIP(address.host);
  if (family === 0) return false;
  const local = new BlockList();
  local.addSubnet("127.0.0.0", 8);
  local.addAddress("0.0.0.0");
  local.addRange("::", "::1", "ipv6");
  return local.check(address.host, family === 4 ? "ipv4" : "ipv6");
}
