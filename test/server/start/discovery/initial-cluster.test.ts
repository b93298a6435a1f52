import { Resolver } from "node:dns/promises";
import { describe, expect, test } from "vitest";
import { silentLogger } from "../../../../src/base/logger.js";
import { loadConfig } from "../../../../src/server/flags/load-config.js";
import type { ServerConfig } from "../../../../src/server/flags/server-config.js";
import { discoverInitialCluster } from "../../../../src/server/start/discovery/dns-discovery.js";
import {
  parseInitialCluster,
  verifyCluster,
  verifyUnique,
} from "../../../../src/server/start/discovery/initial-cluster.js";
import { deferred } from "../../../support/cleanup.js";
import { DnsServer } from "../../../support/network/dns-server.js";

async function configOf(...args: readonly string[]): Promise<ServerConfig> {
  const loaded = await loadConfig({ args, environment: {}, defaultHost: undefined, extensions: [] });
  if (loaded.kind !== "run") throw new Error(JSON.stringify(loaded));
  return loaded.config;
}

const addresses: Readonly<Record<string, readonly string[]>> = {
  localhost: ["127.0.0.1", "::1"],
  "m1.example": ["192.0.2.1"],
};
const resolveHost = async (host: string): Promise<readonly string[]> => addresses[host] ?? [host];

async function founding(...args: readonly string[]): Promise<string> {
  const config = await configOf(...args);
  try {
    await verifyCluster(config, parseInitialCluster(config.bootstrap.initialCluster), resolveHost);
    return "accepted";
  } catch (error) {
    return (error as Error).message;
  }
}

describe("a member forms a cluster only if its flags agree", () => {
  test("the cluster must contain the member with its advertised URLs", async () => {
    const peers = "--initial-advertise-peer-urls=http://127.0.0.1:1,http://localhost:2";
    const cluster = "--initial-cluster=m2=http://127.0.0.1:3,m1=http://localhost:2,m1=http://127.0.0.1:1";
    expect(await founding("--name=m1", peers, cluster)).toBe("accepted");
  });

  test.each(["127.0.0.1", "[::1]"])("a host name equals each address that it has: %s", async (address) => {
    const peers = `--initial-advertise-peer-urls=http://${address}:1`;
    expect(await founding("--name=m1", peers, "--initial-cluster=m1=http://localhost:1")).toBe("accepted");
  });

  test.each([
    ["[::1]", "[0:0:0:0:0:0:0:1]"],
    ["[2001:db8::a]", "[2001:DB8:0::A]"],
    ["192.0.2.1", "[::ffff:192.0.2.1]"],
    ["m1.example", "M1.Example"],
  ])("%s and %s are one address, which needs no DNS", async (short, long) => {
    const args = ["--name=m1", `--initial-advertise-peer-urls=http://${short}:1`];
    const config = await configOf(...args, `--initial-cluster=m1=http://${long}:1`);
    const cluster = parseInitialCluster(config.bootstrap.initialCluster);
    await verifyCluster(config, cluster, () => Promise.reject(new Error("asked DNS")));
    const twice = await founding(...args, `--initial-cluster=m1=http://${short}:1,m2=http://${long}:1`);
    expect(twice).toContain("has duplicate url");
  });

  test.each([
    [
      ["--initial-cluster=a=http://localhost:2380"],
      `couldn't find local name "default" in the initial cluster configuration`,
    ],
    [
      ["--initial-cluster=default=http://127.0.0.1:999"],
      "--initial-cluster has default=http://127.0.0.1:999 but missing from " +
        '--initial-advertise-peer-urls=http://localhost:2380 (resolved urls: "http://127.0.0.1:2380" != "http://127.0.0.1:999")',
    ],
    [
      [
        "--initial-advertise-peer-urls=http://127.0.0.1:1,http://127.0.0.1:2",
        "--initial-cluster=default=http://127.0.0.1:1",
      ],
      "--initial-advertise-peer-urls has http://127.0.0.1:2 but missing from --initial-cluster=default=http://127.0.0.1:1",
    ],
    [
      [
        "--initial-advertise-peer-urls=http://127.0.0.1:1",
        "--initial-cluster=default=http://127.0.0.1:1,b=http://127.0.0.1:1",
      ],
      "initial cluster b=http://127.0.0.1:1,default=http://127.0.0.1:1 has duplicate url",
    ],
  ])("%j", async (args, message) => {
    expect(await founding(...args)).toBe(message);
  });

  test("a joining member need not be in the list, because its cluster may know its URL", async () => {
    const config = await configOf("--name=m3", "--initial-cluster-state=existing");
    const others = parseInitialCluster("m1=http://127.0.0.1:1");
    await expect(verifyCluster(config, others, resolveHost)).resolves.toBeUndefined();
    const all = parseInitialCluster("m1=http://127.0.0.1:1,m3=http://127.0.0.1:3");
    await verifyCluster(config, all, resolveHost);
  });

  test("the list is printed sorted", () => {
    const text = "b=http://127.0.0.1:1,,a=http://127.0.0.1:3,a=http://127.0.0.1:1";
    expect(() => verifyUnique(parseInitialCluster(text), "initial")).toThrow(
      "initial cluster a=http://127.0.0.1:1,a=http://127.0.0.1:3,b=http://127.0.0.1:1 has duplicate url",
    );
  });
});

describe("initial members from DNS", () => {
  const lookups = (records: Readonly<Record<string, readonly string[]>>) => ({
    resolveHost,
    resolveSrv: async (name: string) => {
      const found = records[name];
      if (found === undefined) throw new Error(`querySrv ENOTFOUND ${name}`);
      return found.map((target) => {
        const [host, port] = target.split(":") as [string, string];
        return { name: host, port: Number(port), priority: 0, weight: 0 };
      });
    },
  });
  const args = ["--name=me", "--discovery-srv=example", "--discovery-srv-name=blue"];

  test("this member recognises itself by its address, and the others get numbers as names", async () => {
    const config = await configOf(...args, "--initial-advertise-peer-urls=http://192.0.2.1:2380");
    const dns = lookups({ "_etcd-server-blue._tcp.example": ["m1.example.:2380", "m2.example:2380"] });
    expect(await discoverInitialCluster(config, { ...dns, resolveHost: stripDot }, silentLogger)).toBe(
      "me=http://m1.example:2380,0=http://m2.example:2380",
    );
  });

  test("it is an error if there are no records or this member is not among them", async () => {
    const config = await configOf(...args);
    await expect(discoverInitialCluster(config, lookups({}), silentLogger)).rejects.toThrow("ENOTFOUND");
    const others = lookups({ "_etcd-server-ssl-blue._tcp.example": ["m2.example:2380"] });
    await expect(discoverInitialCluster(config, others, silentLogger)).rejects.toThrow(
      'cannot find local etcd member "me" in SRV records',
    );
  });

  test("both kinds of records are asked for, and their members form one cluster", async () => {
    const server = await DnsServer.start({
      "_etcd-server-ssl._tcp.example": [{ host: "m2.example", port: 2380 }],
      "_etcd-server._tcp.example": [{ host: "m1.example", port: 2381 }],
    });
    const resolver = new Resolver();
    resolver.setServers([server.address]);
    await using _server = deferred(() => server.close());
    const config = await configOf(
      ...["--name=me", "--discovery-srv=example"],
      "--initial-advertise-peer-urls=http://192.0.2.1:2381",
    );
    const dns = { resolveHost, resolveSrv: (name: string) => resolver.resolveSrv(name) };
    expect(await discoverInitialCluster(config, dns, silentLogger)).toBe(
      "0=https://m2.example:2380,me=http://m1.example:2381",
    );
    expect(server.asked).toEqual(["_etcd-server-ssl._tcp.example", "_etcd-server._tcp.example"]);
  });

  const stripDot = (host: string): Promise<readonly string[]> => resolveHost(host.replace(/\.$/, ""));
});
