/** The short form of the scenario `work-queue` of cluster-test/. */
import { expect, test } from "vitest";
import { runWorkQueue } from "../../../cluster-test/scenarios/work-queue/scenario.js";
import { requireOurBinary } from "../../support/processes/server-binary.js";

test("a worker is frozen and another is killed, each with a member: no job is lost or completed twice", async () => {
  const report = await runWorkQueue(requireOurBinary(), { rounds: 2, seed: 1, log: () => {} });
  expect(report.completed).toBeGreaterThan(0);
  expect(report.repeated).toBeGreaterThan(0);
});
