/**
 * Addresses and host names of a whole member, in a network of its own. If these fail, clients or members of one IP version
 * cannot connect, or a member does not start because another machine starts later.
 */
import { existsSync } from "node:fs";
import { join } from "node:path";
import { afterEach, beforeEach, expect, test } from "vitest";
import { missingNetworks, NetworkProcess, writeHosts } from "../../support/network/network-namespace.js";
import { requireOurBinary } from "../../support/processes/server-binary.js";
import { logMessage } from "../../support/processes/server-log.js";
import { tempDirForEachTest } from "../../support/vitest/fixtures.js";
import { leaveOut } from "../../support/vitest/leave-out.js";

let hostsFile: string;
let member: NetworkProcess;
const directory = tempDirForEachTest("addresses");
beforeEach(() => {
  hostsFile = join(directory.path, "hosts");
});
afterEach(() => member.kill());

function start(flags: readonly string[], { ipv6 } = { ipv6: true }): void {
  const args = [
    `--data-dir=${directory.path}/data`,
    "--advertise-client-urls=http://localhost:2379",
    ...flags,
  ];
  member = new NetworkProcess({ hostsFile, ipv6 }, requireOurBinary().path, args);
}

async function logged(message: string): Promise<string> {
  return member.stderr.waitFor(`the message "${message}"`, (line) => logMessage(line) === message);
}

const ready = (): Promise<string> => logged("ready to serve client requests");

/** One listener of each kind. */
const listenerFlags = [
  "--listen-peer-urls=http://localhost:2380",
  "--listen-client-urls=http://0.0.0.0:2379",
  "--listen-client-http-urls=http://localhost:2381",
  "--listen-metrics-urls=http://0.0.0.0:2382",
];
const served = { 2379: 404, 2380: 404, 2381: 200, 2382: 200 };

function answers(
  host: string,
  expected: (status: number) => number | string,
): Record<string, number | string> {
  return Object.fromEntries(
    Object.entries(served).map(([port, status]) => [`http://${host}:${port}/health`, expected(status)]),
  );
}

type Scenarios = Readonly<Record<string, () => Promise<void>>>;

const withIpv6: Scenarios = {
  "clients and members reach each listener over IPv4 and IPv6, also if localhost is only ::1 in the hosts file":
    async () => {
      writeHosts(hostsFile, "::1 localhost");
      start(listenerFlags);
      await ready();
      const expected = {
        ...answers("127.0.0.1", (status) => status),
        ...answers("[::1]", (status) => status),
      };
      expect(await member.reach(Object.keys(expected))).toEqual(expected);
    },

  "port 0 is one port for both IP versions": async () => {
    writeHosts(hostsFile, "::1 localhost", "127.0.0.1 localhost");
    start(["--listen-client-urls=http://localhost:0"]);
    await ready();
    const ports = member.openPorts("tcp");
    expect(ports).toHaveLength(2);
    expect(member.openPorts("tcp6")).toEqual(ports);
  },

  "a port that is in use over IPv6 alone is an error": async () => {
    writeHosts(hostsFile, "::1 localhost", "127.0.0.1 localhost");
    const peers = ["--listen-peer-urls=http://[::1]:2379"];
    start([...peers, "--listen-client-urls=http://localhost:2379"]);
    expect(await logged("failed to start")).toContain("listen tcp [::1]:2379: bind: address already in use");
    await member.exited;
    start([...peers, "--listen-client-urls=http://0.0.0.0:2379"]);
    expect(await logged("failed to start")).toContain(
      "listen tcp 0.0.0.0:2379: bind: address already in use",
    );
  },
};

const withIpv4: Scenarios = {
  "a machine without IPv6 serves IPv4, also if its hosts file has ::1": async () => {
    writeHosts(hostsFile, "::1 localhost", "127.0.0.1 localhost");
    start(listenerFlags, { ipv6: false });
    await ready();
    const expected = answers("127.0.0.1", (status) => status);
    expect(await member.reach(Object.keys(expected))).toEqual(expected);
  },

  "a member waits for a host name of the cluster that is not known yet": async () => {
    writeHosts(hostsFile, "127.0.0.1 localhost");
    start(["--initial-cluster=default=http://m1.test:2380"]);
    await logged("failed to resolve URL Host");
    writeHosts(hostsFile, "127.0.0.1 localhost m1.test");
    await ready();
  },

  "a signal ends this wait at once": async () => {
    writeHosts(hostsFile, "127.0.0.1 localhost");
    start(["--initial-cluster=default=http://m1.test:2380"]);
    await logged("failed to resolve URL Host");
    member.signal("SIGTERM");
    expect(await member.exited).toEqual({ code: null, signal: "SIGTERM" });
    expect(member.stderr.lines.map(logMessage)).not.toContain("shutdown takes too long; exiting");
  },
};

function register(scenarios: Scenarios, missing: string | undefined): void {
  if (missing === undefined) for (const [title, run] of Object.entries(scenarios)) test(title, run);
  else leaveOut(Object.keys(scenarios), missing);
}

const missing = missingNetworks();
register(withIpv4, missing);
register(withIpv6, missing ?? (existsSync("/proc/net/if_inet6") ? undefined : "the machine has no IPv6"));
