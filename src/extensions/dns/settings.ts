/** The flags of the DNS server. */
import { isIP } from "node:net";
import { type FlagGroup, listFlag, textFlag } from "../../base/flags/flag-spec.js";
import { ConfigError } from "../../server/flags/config-error.js";
import type { MemberSettings } from "../../server/flags/member-settings.js";
import { isHostName } from "./service-record.js";

export interface DnsSettings {
  /** IP addresses, each for UDP and TCP. */
  readonly listen: readonly { readonly host: string; readonly port: number }[];
  /** Domain names in lower case, without the last dot. */
  readonly zones: readonly string[];
  /** The prefix of the keys that hold the records, without a trailing slash. */
  readonly prefix: string;
}

export const dnsFlags: FlagGroup = {
  title: "DNS server",
  flags: [
    listFlag("dns-listen", "IP:PORT, comma-separated, to answer DNS at, over UDP and TCP. Empty: none."),
    listFlag("dns-zones", "Domains to answer for. Other names are refused.", "skydns.local"),
    textFlag("dns-prefix", "Prefix of the keys with the records, in SkyDNS's schema.", "/skydns"),
  ],
};

/** Returns undefined without --dns-listen. Errors: ConfigError. */
export function readDnsSettings(values: MemberSettings): DnsSettings | undefined {
  const listen = values.list("dns-listen").map(listenAddress);
  const zones = values.list("dns-zones").map((zone) => zone.toLowerCase().replace(/\.$/, ""));
  if (listen.length === 0) return undefined;
  const invalid = zones.find((zone) => !isHostName(zone));
  if (zones.length === 0 || invalid !== undefined) {
    throw new ConfigError(`--dns-zones must be domain names, not ${JSON.stringify(invalid ?? "")}`);
  }
  const prefix = `/${values.text("dns-prefix").replace(/^\/+|(?<!\/)\/+$/g, "")}`;
  if (prefix === "/") throw new ConfigError("--dns-prefix must not be empty");
  return { listen, zones, prefix };
}

function listenAddress(text: string): DnsSettings["listen"][number] {
  const [, ipv6, other, port] = /^(?:\[(.*)\]|([^:]*)):(\d+)$/.exec(text) ?? [];
  const host = ipv6 ?? (other === "localhost" ? "127.0.0.1" : (other ?? ""));
  if (isIP(host) === 0 || Number(port) < 1 || Number(port) > 65_535) {
    throw new ConfigError(`--dns-listen must be "IP:PORT", not ${JSON.stringify(text)}`);
  }
  return { host, port: Number(port) };
}
