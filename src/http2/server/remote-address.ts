/** Formats the address of a client for the log and for the metadata of its calls. */
import { isIPv6 } from "node:net";

interface RemoteEnd {
  readonly remoteAddress?: string | undefined;
  readonly remotePort?: number | undefined;
}

/** Returns "192.0.2.1:2379" or "[2001:db8::1]:2379". Over a unix socket there is no address, and the result is ":0". */
export function formatRemoteAddress({ remoteAddress = "", remotePort = 0 }: RemoteEnd): string {
  // A socket that accepts both IP versions shows IPv4 clients as "::ffff:192.0.2.1".
  const host = remoteAddress.replace(/^::ffff:(?=\d+\.)/, "");
  return `${isIPv6(host) ? `[${host}]` : host}:${remotePort}`;
}
