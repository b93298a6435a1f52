/**
 * Finds the IPv4 address of the interface with the default route. A member advertises it if it listens on all interfaces
 * and no flag gives its address. Works only on Linux; returns undefined on other systems.
 */
import { hostAddresses } from "../../base/host-addresses.js";
import { readOptionalFile } from "../../base/optional-file.js";

export function findDefaultHost(): string | undefined {
  const routes = readOptionalFile("/proc/net/route");
  if (routes === undefined) return undefined;
  const addresses = hostAddresses()[defaultInterface(routes) ?? ""];
  return addresses?.find((address) => address.family === "IPv4")?.address;
}

/**
 * Returns the interface of the default route in a text like /proc/net/route. A VPN that covers it with two routes to the halves of
 * all addresses (0.0.0.0/1 and 128.0.0.0/1) is not the default route.
 */
export function defaultInterface(routes: string): string | undefined {
  const defaults = routes
    .split("\n")
    .map((line) => line.split("\t"))
    .map(([name, destination, , , , , metric, mask]) => ({ name, metric: Number(metric), destination, mask }))
    .filter(({ destination, mask }) => destination === "00000000" && mask === "00000000");
  return defaults.sort((a, b) => a.metric - b.metric)[0]?.name;
}
