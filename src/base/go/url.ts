/**
 * Reads the URLs of members and of client ports: the rules of etcd's `types.NewURLs`, with its errors.
 *
 * It is the one check of such URLs, wherever they come from. Members of etcd trust the list of members: a URL that Go cannot read ends
 * each of them, again at each start. So every release of Go reads `text`. Some URLs that etcd accepts are refused, because nobody
 * could connect to them: those with a port above 65,535, a user, a query, or characters that no name of a host has. The rules for a
 * host also apply to the name of a socket after "unix://", although etcd can serve there; "unix:" takes other names.
 */
import { GoValueError } from "./values.js";

type UrlScheme = "http" | "https" | "unix" | "unixs";

export interface AddressUrl {
  readonly scheme: UrlScheme;
  /** Host name or IP address, IPv6 without brackets and with "%" before its zone; the path of the socket for unix. "" if there is none. */
  readonly host: string;
  /** 0 for unix, and if nothing follows the colon. */
  readonly port: number;
  /** The URL as Go prints it: the scheme in lower case, and %XX for what is not ASCII. */
  readonly text: string;
}

const portMax = 65_535;

/** Spaces around the URL do not count. Errors: GoValueError. */
export function parseAddressUrl(given: string): AddressUrl {
  const url = given.trim();
  const [, givenScheme, rest = ""] = /^([a-z][a-z\d+.-]*):(.*)$/is.exec(url) ?? [];
  // biome-ignore lint/suspicious/noControlCharactersInRegex: Go refuses them.
  if (/[\0-\x1f\x7f]/.test(url)) throw unreadable(url, "net/url: invalid control character in URL");
  if (givenScheme === undefined && /^[^/?#]*:/.test(url))
    throw unreadable(url, "first path segment in URL cannot contain colon");
  const scheme = givenScheme?.toLowerCase();
  switch (scheme) {
    case "http":
    case "https":
      return { scheme, ...readAuthority(scheme, rest, url) };
    case "unix":
    case "unixs":
      return { scheme, ...readPath(scheme, rest, url) };
    default:
      throw new GoValueError(`URL scheme must be http, https, unix, or unixs: ${url}`);
  }
}

function readAuthority(scheme: string, rest: string, url: string): Omit<AddressUrl, "scheme"> {
  const [, authority = "", path = ""] = /^\/\/([^/?#]*)(.*)$/s.exec(rest) ?? [];
  const [, inBrackets, name = "", end = ""] = /^(?:\[(.*)\]|([^:[\]]*))(.*)$/s.exec(authority)!;
  if (end !== "" && !/^:\d*$/.test(end))
    throw unreadable(url, `invalid port ${JSON.stringify(end)} after host`);
  const host = parseHost(inBrackets === undefined ? name : `[${inBrackets}]`, url);
  if (end === "") throw new GoValueError(`URL address does not have the form "host:port": ${url}`);
  if (path !== "") throw new GoValueError(`URL must not contain a path: ${url}`);
  const port = Number(end.slice(1));
  if (port > portMax) throw unreadable(url, `invalid port ${JSON.stringify(end)} after host`);
  const shown = inBrackets === undefined ? encodeURI(host) : `[${host.replace("%", "%25")}]`;
  return { host, port, text: `${scheme}://${shown}${end}` };
}

/** Reads the host of `url`: a name or an IPv4 address, or an IPv6 address in brackets. Errors: GoValueError. */
export function parseHost(text: string, url: string): string {
  return text.startsWith("[") ? readLiteral(text.slice(1, -1), url) : readName(text, url);
}

/** Allows letters of all languages: the resolver translates them. Their pattern takes 1 ms to compile, so ASCII does without it. */
function isHostName(text: string): boolean {
  return /^[\w.-]*$/.test(text) || /^[\p{L}\p{M}\p{N}._-]*$/u.test(text);
}

function readName(name: string, url: string): string {
  // Only what is not ASCII may be written so.
  const [ascii] = /%(?![89a-f][\da-f]).{0,2}/i.exec(name) ?? [];
  if (ascii !== undefined) throw unreadable(url, `invalid URL escape ${JSON.stringify(ascii)}`);
  const host = decoded(name, url);
  if (isHostName(host)) return host;
  const invalid = [...host].find((character) => !isHostName(character));
  throw unreadable(url, `invalid character ${JSON.stringify(invalid)} in host name`);
}

/** An IPv6 address, with its zone after "%25" (RFC 6874). */
function readLiteral(literal: string, url: string): string {
  const [, address = "", zone] = /^([^%]*)(?:%25([\w.~-]+))?$/.exec(literal) ?? [];
  if (!isIpv6(address))
    throw unreadable(url, `invalid host: ParseAddr(${JSON.stringify(literal)}): no IPv6 address`);
  return zone === undefined ? address : `${address}%${zone}`;
}

const ipv4Tail = /(?<=:)(?:(?:25[0-5]|2[0-4]\d|1\d\d|[1-9]?\d)(?:\.(?=\d)|$)){4}$/;

/** Replaces `isIPv6` of node:net, because this file is also used in the core and in a browser. */
function isIpv6(address: string): boolean {
  const halves = address.replace(ipv4Tail, "0:0").split("::");
  const fields = halves.flatMap((half) => (half === "" ? [] : half.split(":")));
  if (!fields.every((field) => /^[\da-f]{1,4}$/i.test(field))) return false;
  return halves.length === 1 ? fields.length === 8 : halves.length === 2 && fields.length < 8;
}

/** "unix:///run/m1.sock", and also "unix:/run/m1.sock", "unix:m1.sock" and "unix://m1.sock". */
function readPath(scheme: string, rest: string, url: string): Omit<AddressUrl, "scheme"> {
  const [, slashes = "", authority = "", path = ""] = /^(?:(\/\/)([^/]*))?(.*)$/s.exec(rest)!;
  const [port = ""] = /:.*/s.exec(authority) ?? [];
  if (!/^(?::\d*)?$/.test(port)) throw unreadable(url, `invalid port ${JSON.stringify(port)} after host`);
  if (/[?#]/.test(path)) throw new GoValueError(`URL must not contain a query: ${url}`);
  const host = `${readName(authority.slice(0, authority.length - port.length), url)}${port}${decoded(path, url)}`;
  const shown = encodeURI(host).replaceAll("?", "%3F").replaceAll("#", "%23");
  return { host, port: 0, text: `${scheme}:${slashes}${shown}` };
}

function decoded(text: string, url: string): string {
  try {
    // Also refuses half of a surrogate pair, which cannot be encoded again.
    encodeURI(text);
    return decodeURIComponent(text);
  } catch {
    throw unreadable(url, `invalid URL escape in ${JSON.stringify(text)}`);
  }
}

function unreadable(url: string, reason: string): GoValueError {
  return new GoValueError(`parse ${JSON.stringify(url)}: ${reason}`);
}
