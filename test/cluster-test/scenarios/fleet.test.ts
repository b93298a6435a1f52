/** The short form of the scenario `fleet` of cluster-test/. */
import { expect, test } from "vitest";
import { hostsMin } from "../../../cluster-test/scenarios/fleet/layout.js";
import { runFleet } from "../../../cluster-test/scenarios/fleet/scenario.js";
import { requireOurBinary } from "../../support/processes/server-binary.js";

test("a fleet updates itself without a failed call while members are killed, and a bad update stops at the first host", async () => {
  const options = {
    hosts: hostsMin,
    slots: 3,
    drainMs: 3_000,
    checkIntervalMs: 5_000,
    kills: 2,
    log: () => {},
  };
  const { judged } = await runFleet(requireOurBinary(), options);
  expect(judged.reboots).toBe(hostsMin);
  expect(judged.calls).toBeGreaterThan(0);
});
