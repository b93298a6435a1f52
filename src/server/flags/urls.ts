/** The URLs to listen on and to advertise, and what a process does with them. */
import { SocketAddress as IpAddress, isIP, isIPv4, isIPv6 } from "node:net";
import { basename } from "node:path";
import { type AddressUrl, parseAddressUrl } from "../../base/go/url.js";
import { GoValueError } from "../../base/go/values.js";
import { withoutCredentials } from "../../base/text/shown-arguments.js";
import type { SocketAddress } from "../../http2/server/server-contract.js";
import { ConfigError } from "./config-error.js";

/** The host is in its one form, for comparisons. */
export type ServerUrl = AddressUrl;

/** Parses all texts and sorts the URLs by text. Errors: ConfigError. */
export function parseServerUrls(texts: readonly string[]): readonly ServerUrl[] {
  return texts.map(parseServerUrl).sort((a, b) => (a.text < b.text ? -1 : a.text > b.text ? 1 : 0));
}

/** Errors: ConfigError. */
export function parseServerUrl(text: string): ServerUrl {
  try {
    const url = parseAddressUrl(text);
    return isUnix(url) ? url : { ...url, host: normalHost(url.host) };
  } catch (error) {
    if (!(error instanceof GoValueError)) throw error;
    // Go's message repeats the URL.
    throw new ConfigError(
      withoutCredentials(text) === text ? error.message : "remove the credentials from the URL",
    );
  }
}

/** An endpoint as Go's clients take it: a URL, or "host:port" with the zone of an address as it is. Errors: ConfigError. */
export function parseEndpointUrl(endpoint: string, scheme: "http" | "https"): ServerUrl {
  if (/^(https?|unixs?):/i.test(endpoint)) return parseServerUrl(endpoint);
  return parseServerUrl(`${scheme}://${endpoint.replace("%", "%25")}`);
}

/**
 * The URLs of members in a log. An earlier release may have written some that are refused today: nobody can connect to these, so they are
 * left out.
 */
export function loggedUrls(texts: readonly string[]): readonly ServerUrl[] {
  return texts.flatMap((text) => {
    try {
      return [parseServerUrl(text)];
    } catch {
      return [];
    }
  });
}

/**
 * Returns the one form of a host that is used for comparisons: a name in lower case, an IPv6 address in its shortest form,
 * and an IPv4 address without the prefix "::ffff:".
 */
function normalHost(host: string): string {
  if (!isIPv6(host)) return host.toLowerCase();
  const { address } = new IpAddress({ address: host, family: "ipv6" });
  const mapped = address.replace(/^::ffff:/, "");
  // IpAddress drops the zone of an address such as "fe80::1%eth0".
  return isIPv4(mapped) ? mapped : `${address}${/%.*/.exec(host)?.[0] ?? ""}`;
}

/** The URL as it was given, with another port. */
export function withPort(url: ServerUrl, port: number): string {
  return url.text.replace(/:\d*$/, `:${port}`);
}

export function isUnix(url: ServerUrl): boolean {
  return url.scheme === "unix" || url.scheme === "unixs";
}

export function usesTls(url: ServerUrl): boolean {
  return url.scheme === "https" || url.scheme === "unixs";
}

/** Returns the address to listen on or to connect to. */
export function socketAddress(url: ServerUrl): SocketAddress {
  return isUnix(url) ? { path: url.host } : { host: url.host, port: url.port };
}

/**
 * Returns the name that the certificate must be valid for: the host without the zone of its address, or for a unix socket the file
 * name up to the first colon, as etcd's clients expect.
 */
export function certifiedName(url: ServerUrl): string {
  return isUnix(url) ? basename(url.host).replace(/:.*/, "") : url.host.replace(/%.*/, "");
}

/**
 * Checks that each URL names an IP address or localhost, because a process can only listen on addresses of
 * its own machine. Errors: ConfigError.
 */
export function checkListenUrls(urls: readonly ServerUrl[]): void {
  for (const url of urls) {
    if (isUnix(url) || url.host === "localhost") continue;
    if (isIP(url.host) === 0) throw new ConfigError(`expected IP in URL for binding (${url.text})`);
  }
}

/** Returns one text for all spellings of a URL. Two URLs are the same address exactly if these texts are equal. */
export function normalText(url: ServerUrl): string {
  if (isUnix(url)) return `${url.scheme}://${url.host}`;
  return `${url.scheme}://${isIPv6(url.host) ? `[${url.host}]` : url.host}:${url.port}`;
}

/** Returns a test whether a URL is among `urls`, in any spelling. */
export function isOneOf(urls: readonly ServerUrl[]): (url: ServerUrl) => boolean {
  const texts = new Set(urls.map(normalText));
  return (url) => texts.has(normalText(url));
}

/** The same for a URL in a log. */
export function isLoggedOneOf(urls: readonly ServerUrl[]): (text: string) => boolean {
  return (text) => loggedUrls([text]).some(isOneOf(urls));
}

/** Returns the texts of the URLs, for log lines and other members. */
export function urlTexts(urls: readonly ServerUrl[]): readonly string[] {
  return urls.map((url) => url.text);
}
