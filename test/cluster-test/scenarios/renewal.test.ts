/** A short form of the scenario `renewal` of cluster-test/. */
import { expect, test } from "vitest";
import { runRenewal } from "../../../cluster-test/scenarios/members/renewal.js";
import { requireOurBinary } from "../../support/processes/server-binary.js";
import { widenLimits } from "./wide-limits.js";

test("a client does not notice that certificates, authority and token keys are replaced", async () => {
  const options = { ...widenLimits(), rounds: 1, putsPerSecond: 25, log: () => {} };
  const { puts } = await runRenewal(requireOurBinary(), options);
  expect(puts).toBeGreaterThan(50);
});
