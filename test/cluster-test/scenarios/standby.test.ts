/** Short forms of the scenarios `standby`, `standby-crashes` and `standby-line` of cluster-test/. */
import { expect, test } from "vitest";
import { runStandby } from "../../../cluster-test/scenarios/standby/standby.js";
import { runStandbyCrashes } from "../../../cluster-test/scenarios/standby/standby-crashes.js";
import { runStandbyLine } from "../../../cluster-test/scenarios/standby/standby-link.js";
import { requireOurBinary } from "../../support/processes/server-binary.js";
import { longTest } from "../../support/vitest/long-test.js";
import { cases } from "../../support/vitest/runs.js";

const log = (): void => {};

test("a standby takes over when all members of the primary are killed, and the old members come back without a loss", async () => {
  const binary = requireOurBinary();
  const report = await runStandby(binary, { writers: 4, restMs: 5, putsBetween: 300, log });
  expect(report.puts).toBeGreaterThan(1_200);
});

test("a standby that is killed while it takes the store, follows, is promoted or comes back ends with the same store", async () => {
  const saves = cases([3], [9, 41]);
  const report = await runStandbyCrashes(requireOurBinary(), { saves, log });
  const twice = 2 * saves.length;
  expect(report).toEqual({ inImage: 1, later: saves.length - 1, inPromotion: twice, onTheWayBack: twice });
});

longTest(
  "a standby continues by itself after its replication link was broken, also when the primary has dropped its log meanwhile",
  async () => {
    const report = await runStandbyLine(requireOurBinary(), { puts: 300, log });
    expect(report.afterLongMs).toBeGreaterThan(0);
  },
);
