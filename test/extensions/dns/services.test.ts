/** A service that was registered by name is found by the DNS client of Node.js, and gone when it ends. */
import { Resolver } from "node:dns/promises";
import { expect, test } from "vitest";
import { connect } from "../../../src/client/index.js";
import { Services } from "../../../src/client/recipes/index.js";
import { freePorts } from "../../support/network/ports.js";
import { ProcessCluster } from "../../support/processes/process-cluster.js";
import { requireOurBinary } from "../../support/processes/server-binary.js";

test("DNS finds a registered service while it exists", async () => {
  const [port] = await freePorts(1);
  const extraArgs = [`--dns-listen=127.0.0.1:${port}`];
  await using cluster = await ProcessCluster.start(requireOurBinary(), { count: 1, extraArgs });
  await using client = connect({ endpoints: cluster.endpoints });
  const services = new Services(client);
  const resolver = new Resolver();
  resolver.setServers([`127.0.0.1:${port}`]);
  const first = await services.register("shop", "10.0.0.7:8080", { priority: 5, ttlSeconds: 20 });
  const second = await services.register("shop", "[2001:db8::1]:8081");
  const name = "shop.skydns.local";
  // The DNS server follows the store, a few milliseconds behind.
  const shown = (ask: () => Promise<unknown>) => expect.poll(ask, { interval: 20 });
  await shown(() => resolver.resolve4(name, { ttl: true })).toEqual([{ address: "10.0.0.7", ttl: 20 }]);
  await shown(() => resolver.resolve6(name)).toEqual(["2001:db8::1"]);
  const targets = await resolver.resolveSrv(name);
  expect(targets.map((each) => [each.port, each.priority]).sort()).toEqual([
    [8080, 5],
    [8081, 10],
  ]);
  // The target of each entry leads to its own address.
  const target = targets.find((each) => each.port === 8081)!.name;
  expect(await resolver.resolve6(target)).toEqual(["2001:db8::1"]);
  await first.close();
  await second.close();
  await shown(() => resolver.resolve4(name).catch((error) => error.code)).toBe("ENOTFOUND");
});
