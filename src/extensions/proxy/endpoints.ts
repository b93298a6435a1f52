/** Finds the members that the proxy begins with. */

import type { FlagValues } from "../../base/flags/flag-values.js";
import type { Logger } from "../../base/logger.js";
import { ConfigError } from "../../server/flags/config-error.js";
import { type DnsLookups, srvUrls } from "../../server/start/discovery/dns-discovery.js";

interface EndpointConfig {
  /** "host:port" or a URL. */
  readonly endpoints: readonly string[];
  /** The SRV records that name the members. Undefined: `endpoints` are used. */
  readonly discovery:
    | {
        readonly domain: string;
        readonly name: string;
        /** True if the records of members without TLS are used too. */
        readonly allowsPlain: boolean;
      }
    | undefined;
}

export function endpointsOf(flags: FlagValues): EndpointConfig {
  const endpoints = flags.list("endpoints").filter((address) => address !== "");
  const domain = flags.text("discovery-srv");
  if (domain === "") return { endpoints, discovery: undefined };
  const [name, allowsPlain] = [flags.text("discovery-srv-name"), flags.bool("insecure-discovery")];
  return { endpoints, discovery: { domain, name, allowsPlain } };
}

/** Errors: ConfigError if DNS names no member that the proxy may use. */
export async function findEndpoints(
  { endpoints, discovery }: EndpointConfig,
  dns: Pick<DnsLookups, "resolveSrv">,
  log: Logger,
): Promise<readonly string[]> {
  if (discovery === undefined) return endpoints;
  const { domain, name, allowsPlain } = discovery;
  const found = await srvUrls({ service: "etcd-client", domain, name }, dns, log);
  const usable = allowsPlain ? found : found.filter((url) => url.startsWith("https:"));
  if (usable.length > 0) return usable;
  throw new ConfigError(
    `DNS names only members without TLS for ${domain}: use them with --insecure-discovery`,
  );
}
