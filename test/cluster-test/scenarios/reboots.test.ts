/** The short form of the scenario `reboots` of cluster-test/. */
import { expect, test } from "vitest";
import { runReboots } from "../../../cluster-test/scenarios/reboots.js";
import { patienceMs } from "../../support/patience.js";
import { requireOurBinary } from "../../support/processes/server-binary.js";

test("machines reboot through members that are killed: never too many at once, and each has its turn", async () => {
  const report = await runReboots(requireOurBinary(), {
    machines: 10,
    slots: 2,
    rounds: 1,
    rebootMs: 400,
    askMs: 100,
    killEveryMs: 1_500,
    timeoutMs: patienceMs,
    log: () => {},
  });
  expect(report.reboots).toBe(10);
  expect(report.kills).toBeGreaterThan(0);
});
