/** If this fails, a proxy that lists a learner among its endpoints refuses all writes once it has chosen that one. */
import { expect, onTestFinished, test, vi } from "vitest";
import { connect } from "../../../src/client/index.js";
import { startCluster } from "../../../src/embedded/testing.js";
import { serverOf } from "../../net/api/routing/degrade.js";
import { startProxy } from "./start-proxy.js";

test("a write that a learner refuses goes to another member", async () => {
  const cluster = await startCluster({ members: 2 });
  onTestFinished(() => cluster.stop());
  const proxy = await startProxy([`--endpoints=${cluster.members.map(({ endpoint }) => endpoint).join()}`]);
  onTestFinished(async () => void (await proxy.process.kill()));
  const client = connect({ endpoints: [proxy.endpoint] });
  onTestFinished(() => client.close());
  // The proxy begins with any of the two.
  for (const member of cluster.members) {
    const learner = vi.spyOn(serverOf(member).member.cluster, "isLearner", "get").mockReturnValue(true);
    await client.kv.put("a", "");
    learner.mockRestore();
  }
  expect((await cluster.client().kv.get("a")).kvs[0]!.version).toBe(2n);
});
