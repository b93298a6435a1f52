/** If this fails, a trace of an application ends at its call of the store. */
import { join } from "node:path";
import { expect, test } from "vitest";
import { startServer } from "../../../src/embedded/testing.js";
import { TraceCollector } from "../../support/network/trace-collector.js";
import { TestProcess } from "../../support/processes/child-process.js";
import { repositoryRoot } from "../../support/processes/server-binary.js";
import { forEachTest } from "../../support/vitest/fixtures.js";

const collector = forEachTest(() => TraceCollector.start(), "close");

test("the example's trace leads from the application through the client to the member's disk", async () => {
  const member = await startServer({
    enableDistributedTracing: true,
    distributedTracingAddress: collector.address,
  });
  const env = {
    ETCDCTL_ENDPOINTS: member.endpoint,
    OTEL_EXPORTER_OTLP_ENDPOINT: `http://${collector.address}`,
  };
  const program = new TestProcess(process.execPath, [join(repositoryRoot, "examples/traced.ts")], { env });
  expect((await program.exited).code, program.stderr.text).toBe(0);
  await member.stop();
  const [call] = collector.below(collector.spans.find(({ name }) => name === "checkout")!);
  expect(call!.name).toBe("/etcdserverpb.KV/Put");
  const [served] = collector.below(call!);
  expect(collector.below(served!).map(({ name }) => name)).toContain("sync the log");
});
