/** If this fails, other members and clients are sent to the address of a VPN. */
import { syncBuiltinESMExports } from "node:module";
import os from "node:os";
import { expect, onTestFinished, test, vi } from "vitest";
import { defaultInterface, findDefaultHost } from "../../../src/server/network/default-host.js";

const head = "Iface\tDestination\tGateway \tFlags\tRefCnt\tUse\tMetric\tMask\t\tMTU\tWindow\tIRTT";
const route = (name: string, destination: string, metric: number, mask: string): string =>
  `${name}\t${destination}\t0101A8C0\t0003\t0\t0\t${metric}\t${mask}\t0\t0\t0`;

test("the default route counts, not the two halves with which a VPN covers it", () => {
  const vpn = [route("tun0", "00000000", 0, "00000080"), route("tun0", "00000080", 0, "00000080")];
  const plain = route("eth0", "00000000", 100, "00000000");
  expect(defaultInterface([head, ...vpn, plain, ""].join("\n"))).toBe("eth0");
  expect(defaultInterface([head, ...vpn, ""].join("\n"))).toBeUndefined();
});

test("of two default routes, the one with the lower metric counts", () => {
  const routes = [route("wlan0", "00000000", 600, "00000000"), route("eth0", "00000000", 100, "00000000")];
  expect(defaultInterface([head, ...routes].join("\n"))).toBe("eth0");
});

test("a process that may open no netlink socket has no default host, and does not crash", () => {
  const listing = vi.spyOn(os, "networkInterfaces").mockImplementation(() => {
    throw new Error("uv_interface_addresses returned Unknown system error 97");
  });
  syncBuiltinESMExports();
  onTestFinished(() => {
    listing.mockRestore();
    syncBuiltinESMExports();
  });
  expect(findDefaultHost()).toBeUndefined();
  expect(listing).toHaveBeenCalled();
});
