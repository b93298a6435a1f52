/** If this fails, `cluster-test overload` blames the cluster for the pauses of its own load generator. */
import { execFileSync } from "node:child_process";
import { join } from "node:path";
import { expect, test } from "vitest";
import { BystanderProcess } from "../../../cluster-test/scenarios/overload/bystander-process.js";
import { patienceMs } from "../../support/patience.js";
import { ProcessCluster } from "../../support/processes/process-cluster.js";
import { repositoryRoot, requireOurBinary } from "../../support/processes/server-binary.js";

test("the bystander writes while the event loop of the generator is blocked", async () => {
  await using bystanders = new BystanderProcess();
  await using cluster = await ProcessCluster.start(requireOurBinary(), { count: 1, tls: "renewable" });
  const tls = cluster.certificates!.forUser("root");
  const { caPem: ca, certPem: cert, keyPem: key } = tls;
  const port = cluster.plan(0).clientPort;
  await bystanders.call("start", { ports: [port], tls: { ca, cert, key }, hosts: 1, ttlSeconds: 600 });
  await bystanders.call("startWrites", 0);
  // It exits after so many new events, and this process does nothing until then.
  const writes = 10;
  const watcher = `
      const { connect } = await import(${JSON.stringify(join(repositoryRoot, "dist/client/index.js"))});
      const access = JSON.parse(process.argv[1], (_, value) => (value.type === "Buffer" ? Buffer.from(value) : value));
      let left = ${writes};
      for await (const { events } of connect(access).watch("/services/", { prefix: true }))
        if ((left -= events.length) <= 0) process.exit();`;
  const access = JSON.stringify({ endpoints: cluster.endpoints, tls });
  const args = ["--input-type=module", "-e", watcher, access];
  expect(() => execFileSync(process.execPath, args, { timeout: patienceMs })).not.toThrow();
});

test("a call fails if the process has exited", async () => {
  await using bystanders = new BystanderProcess();
  process.kill(bystanders.pid, "SIGKILL");
  await expect(bystanders.call("losses")).rejects.toThrow(
    "the process of the bystanders has exited (SIGKILL)",
  );
});
