/** Services of `quorate/recipes` and those of Go's clientv3/naming find each other, through a member of ours. */
import { afterAll, beforeAll, describe, expect, test } from "vitest";
import { connect, type QuorateClient } from "../../src/client/index.js";
import { Services } from "../../src/client/recipes/index.js";
import { TestProcess } from "../support/processes/child-process.js";
import { ProcessCluster } from "../support/processes/process-cluster.js";
import { findProgram, requireOurBinary } from "../support/processes/server-binary.js";
import { goProgram } from "../support/tools/interop-clients.js";
import { leaveOut } from "../support/vitest/leave-out.js";

const titles = {
  resolver: "Go's resolver finds a service that we registered",
  changes: "Go's endpoints manager sees our services come and go",
  theirs: "we find a service that Go registered, until its lease ends",
};

if (findProgram("go") === undefined) leaveOut(Object.values(titles), "go is not in PATH");
else
  describe("Go's clientv3/naming", () => {
    let cluster: ProcessCluster;
    let client: QuorateClient;
    let services: Services;
    let program: string;

    beforeAll(async () => {
      program = await goProgram("naming");
      cluster = await ProcessCluster.start(requireOurBinary(), { count: 1 });
      client = connect({ endpoints: cluster.endpoints });
      services = new Services(client, { formats: ["grpc"] });
    });
    afterAll(async () => {
      await client?.close();
      await cluster?.destroy();
    });

    const go = (...args: readonly string[]): TestProcess =>
      new TestProcess(program, [cluster.endpoints[0]!, ...args]);

    test(titles.resolver, async () => {
      // The member itself is the service, so that Go has something to call.
      await using _ = await services.register("member", cluster.endpoints[0]!);
      const calling = go("call", "member");
      expect([(await calling.exited).code, calling.stderr.text]).toEqual([0, ""]);
      expect(calling.stdout.text).toMatch(/^3\.\d+\.\d+$/);
    });

    test(titles.changes, async () => {
      const first = await services.register("teams/shop", "10.0.0.7:80");
      const watching = go("watch", "teams/shop");
      const prints = (line: string): Promise<string> =>
        watching.stdout.waitFor(JSON.stringify(line), (printed) => printed === line);
      await prints("10.0.0.7:80");
      const second = await services.register("teams/shop", "[fe80::1]:80");
      await prints("10.0.0.7:80 [fe80::1]:80");
      await first.close();
      await prints("[fe80::1]:80");
      await second.close();
      await prints("");
      await watching.kill();
    });

    test(titles.theirs, async () => {
      const changes = services.watch("teams/bank");
      expect((await changes.next()).value).toEqual([]);
      const registered = go("register", "teams/bank", "10.0.0.9:90");
      const found = { host: "10.0.0.9", port: 90, address: "10.0.0.9:90", metadata: { zone: "a" } };
      expect((await changes.next()).value).toEqual([found]);
      expect(await services.resolve("teams/bank")).toEqual([found]);
      expect(await services.list("teams/b")).toEqual([{ name: "teams/bank", instances: [found] }]);
      registered.signal("SIGTERM");
      expect((await changes.next()).value).toEqual([]);
      await changes.return();
      expect((await registered.exited).code).toBe(0);
    });
  });
