/** The feature gate `SetMemberLocalAddr`, for hosts with several addresses: peers check a certificate against the source address. */
import { BlockList, isIP } from "node:net";
import type { Logger } from "../../base/logger.js";
import type { ServerConfig } from "../flags/server-config.js";

/**
 * The source address of connections to peers; undefined if the system chooses it. As in etcd, it is the first IP address among the
 * advertised peer URLs that is neither loopback nor unspecified. The log messages are etcd's.
 */
export function memberLocalAddress(
  { features, advertisePeerUrls }: Pick<ServerConfig, "features" | "advertisePeerUrls">,
  log: Logger,
): string | undefined {
  if (!features.SetMemberLocalAddr) return undefined;
  const address = advertisePeerUrls.map(({ host }) => host).find(isSuitable);
  if (address !== undefined)
    log.info("server/network", "setting member local address", { LocalAddr: address });
  else
    log.warn(
      "server/network",
      "unable to set a member local address due to lack of suitable local addresses",
    );
  return address;
}

function isSuitable(host: string): boolean {
  const unsuitable = new BlockList();
  unsuitable.addSubnet("127.0.0.0", 8);
  unsuitable.addAddress("0.0.0.0");
  unsuitable.addRange("::", "::1", "ipv6");
  return isIP(host) !== 0 && !unsuitable.check(host, isIP(host) === 4 ? "ipv4" : "ipv6");
}
