/** The IP addresses for a listen URL. If these fail, a listener misses clients, or flags that worked are refused. */
import { expect, test } from "vitest";
import { parseServerUrl } from "../../../src/server/flags/urls.js";
import { type HostNetwork, listenHosts } from "../../../src/server/network/listeners.js";

/** A machine whose hosts file gives these addresses to localhost. */
function machine(localhost: readonly string[], missing: readonly string[] = []): HostNetwork {
  return {
    lookup: async () => localhost,
    hasAddress: async (address) => !missing.includes(address),
  };
}

const usual = machine(["::1", "127.0.0.1", "127.0.0.1"]);
const withoutIpv6 = machine(["::1", "127.0.0.1"], ["::", "::1"]);

test.each([
  ["an address is taken as it is", ["192.0.2.1"], usual, ["192.0.2.1"]],
  ["0.0.0.0 means all addresses of both IP versions", ["0.0.0.0"], usual, ["::"]],
  ["without IPv6, 0.0.0.0 means IPv4", ["0.0.0.0"], withoutIpv6, ["0.0.0.0"]],
  ["localhost has an address of each IP version", ["localhost"], usual, ["127.0.0.1", "::1"]],
  [
    "localhost is 127.0.0.1 if the hosts file has only ::1",
    ["localhost"],
    machine(["::1"]),
    ["127.0.0.1", "::1"],
  ],
  ["localhost is 127.0.0.1 if no file or server knows it", ["localhost"], machine([]), ["127.0.0.1"]],
  ["an address that the machine lacks is left out", ["localhost"], withoutIpv6, ["127.0.0.1"]],
  ["an address of another URL is left to that URL", ["localhost", "127.0.0.1"], usual, ["::1"]],
  ["0.0.0.0 leaves IPv6 to a URL with an IPv6 address", ["0.0.0.0", "[::1]"], usual, ["0.0.0.0"]],
  ["0.0.0.0 leaves IPv6 to localhost", ["0.0.0.0", "localhost"], usual, ["0.0.0.0"]],
  ["localhost leaves IPv4 to 0.0.0.0", ["localhost", "0.0.0.0"], usual, ["::1"]],
  [
    "an address that is listed twice is opened twice, so that the system refuses it",
    ["localhost", "127.0.0.1"],
    withoutIpv6,
    ["127.0.0.1"],
  ],
] as const)("%s", async (_title, hosts, on, expected) => {
  const urls = hosts.map((host) => parseServerUrl(`http://${host}:2379`));
  expect(await listenHosts(urls[0]!, urls, on)).toEqual(expected);
});

test("a URL with another port changes nothing", async () => {
  const urls = ["http://localhost:1", "http://127.0.0.1:2", "unix://127.0.0.1:1"].map(parseServerUrl);
  expect(await listenHosts(urls[0]!, urls, usual)).toEqual(["127.0.0.1", "::1"]);
});
