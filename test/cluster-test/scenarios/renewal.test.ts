/** A short form of the scenario `renewal` of cluster-test/. */
import { expect, test } from "vitest";
import { answeredMsMax, untilInTime } from "../../../cluster-test/cluster/clean-restart.js";
import { runRenewal } from "../../../cluster-test/scenarios/members/renewal.js";
import { requireOurBinary } from "../../support/processes/server-binary.js";

test("a client does not notice that certificates, authority and token keys are replaced", async () => {
  const scenario = () =>
    runRenewal(requireOurBinary(), {
      rounds: 1,
      putsPerSecond: 25,
      exitMsMax: answeredMsMax,
      // Wide, because other tests run at the same time. The long form has the promised ones.
      putMsMax: 60_000,
      leaseSeconds: 60,
      log: () => {},
    });
  const { puts } = await untilInTime(scenario);
  expect(puts).toBeGreaterThan(50);
});
