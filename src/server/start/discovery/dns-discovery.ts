/**
 * Finds the members of a new cluster in DNS (`--discovery-srv`): SRV records of
 * `_etcd-server-ssl._tcp.<domain>` (https) and `_etcd-server._tcp.<domain>` (http).
 */
import type { SrvRecord } from "node:dns";
import type { Logger } from "../../../base/logger.js";
import { ConfigError } from "../../flags/config-error.js";
import type { ServerConfig } from "../../flags/server-config.js";
import { isUnix, parseServerUrl, type ServerUrl } from "../../flags/urls.js";
import type { ResolveHost } from "./host-resolver.js";

export interface DnsLookups {
  readonly resolveSrv: (name: string) => Promise<readonly SrvRecord[]>;
  readonly resolveHost: ResolveHost;
}

/**
 * Returns all members as "name=url,name=url". This member gets its own name; it recognises itself by its
 * advertised URLs. The others get numbers as names. Errors: ConfigError if there are no records or this
 * member is not among them.
 */
export async function discoverInitialCluster(
  config: ServerConfig,
  dns: DnsLookups,
  log: Logger,
): Promise<string> {
  const { discoverySrv: domain, discoverySrvName: name } = config.bootstrap;
  const found = await srvUrls({ service: "etcd-server", domain, name }, dns, log);
  const names = await nameMembers(config, found, dns.resolveHost);
  if (!names.includes(config.name)) {
    throw new ConfigError(`cannot find local etcd member ${JSON.stringify(config.name)} in SRV records`);
  }
  return found.map((url, at) => `${names[at]}=${url}`).join(",");
}

/**
 * Returns the URLs of a service: https from the records of `_<service>-ssl._tcp.<domain>`, and http from those of
 * `_<service>._tcp.<domain>`. A `name` follows the service in both. Errors: ConfigError if there are no records.
 */
export async function srvUrls(
  wanted: { readonly service: string; readonly domain: string; readonly name: string },
  { resolveSrv }: Pick<DnsLookups, "resolveSrv">,
  log: Logger,
): Promise<readonly string[]> {
  const suffix = wanted.name === "" ? "" : `-${wanted.name}`;
  const found: string[] = [];
  const failures: string[] = [];
  for (const [scheme, service] of [
    ["https", `${wanted.service}-ssl${suffix}`],
    ["http", `${wanted.service}${suffix}`],
  ] as const) {
    const query = `_${service}._tcp.${wanted.domain}`;
    try {
      const records = await resolveSrv(query);
      found.push(...records.map((record) => `${scheme}://${record.name.replace(/\.$/, "")}:${record.port}`));
    } catch (error) {
      failures.push((error as Error).message);
      log.info("server/bootstrap", "no SRV records", { query, error });
    }
  }
  if (found.length === 0) throw new ConfigError(`error querying DNS SRV records: ${failures.join("; ")}`);
  return found;
}

async function nameMembers(
  config: ServerConfig,
  found: readonly string[],
  resolveHost: ResolveHost,
): Promise<readonly string[]> {
  const own = new Set<string>();
  for (const url of config.advertisePeerUrls) {
    for (const address of await socketAddresses(url, resolveHost)) own.add(address);
  }
  let others = 0;
  const names: string[] = [];
  for (const url of found) {
    const isOwn = (await socketAddresses(parseServerUrl(url), resolveHost)).some((address) =>
      own.has(address),
    );
    names.push(isOwn ? config.name : String(others++));
  }
  return names;
}

async function socketAddresses(url: ServerUrl, resolveHost: ResolveHost): Promise<readonly string[]> {
  if (isUnix(url)) return [];
  return (await resolveHost(url.host)).map((address) => `${address} ${url.port}`);
}
