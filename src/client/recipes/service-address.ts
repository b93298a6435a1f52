/** Names and addresses of services: what is valid, and how an address is written. */
import { isIP, isIPv6 } from "node:net";
import { RecipeError } from "./recipe-error.js";
import { type ServiceAddress, splitAddress } from "./service-entries.js";

/** A label of a DNS name (RFC 1123), or with underscores as in `_http._tcp`. */
const labelPattern = /^[a-z0-9_]([a-z0-9_-]{0,61}[a-z0-9_])?$/i;
/** RFC 1035 section 2.3.4, without the dot at the end. */
const nameCharactersMax = 253;

export function isDnsName(name: string): boolean {
  return name.length <= nameCharactersMax && name.split(".").every((label) => labelPattern.test(label));
}

/**
 * Reads the address of a service that others are to find. Errors: `RecipeError` bad-address, with the reason
 * in words.
 */
export function parseAddress(text: string): ServiceAddress {
  const refuse = (why: string): never => {
    throw new RecipeError("bad-address", `address ${JSON.stringify(text)}: ${why}`);
  };
  if (isIPv6(text)) refuse(`write an IPv6 address with brackets and a port, as in [${text}]:8080`);
  if (!/:[^:\]]*$/.test(text)) refuse("the port is missing, write host:port");
  const portText = text.slice(text.lastIndexOf(":") + 1);
  const hostText = text.slice(0, text.lastIndexOf(":"));
  if (!/^\d{1,5}$/.test(portText) || Number(portText) < 1 || Number(portText) > 65_535) {
    refuse("the port must be a number from 1 to 65535");
  }
  if (hostText === "") refuse("the host is missing: name one that clients can reach");
  const { host, port } = splitAddress(text) ?? refuse("write host:port, with an IPv6 address in brackets");
  if (/^(0\.0\.0\.0|[0:]+)$/.test(host))
    refuse("this is no host that clients can reach, but every address of a machine");
  const isAddress = text.startsWith("[") ? isIPv6(host) : isIP(host) !== 0;
  // A name whose last label is a number would be read as an IPv4 address (WHATWG URL, section 3.5).
  const isName = !text.startsWith("[") && isDnsName(host) && !/(^|\.)\d+$/.test(host);
  if (!isAddress && !isName) refuse("the host is neither an IP address nor a host name");
  return { host, port };
}
