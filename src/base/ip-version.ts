import { isIP, isIPv4 } from "node:net";

/**
 * Returns what `isIP` of Node.js does: 4, 6, or 0 for other text. Its pattern for IPv6 takes 4 ms to compile, so it only gets text with two
 * colons, which every IPv6 address has.
 */
export function ipVersion(text: string): number {
  if (text.indexOf(":") !== text.lastIndexOf(":")) return isIP(text);
  return isIPv4(text) ? 4 : 0;
}
