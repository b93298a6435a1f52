/** Short forms of the fault scenarios of cluster-test/. */
import { describe, expect, test } from "vitest";
import { runRepairs } from "../../../cluster-test/scenarios/members/repair.js";
import { runDamages } from "../../../cluster-test/scenarios/storage/damage.js";
import { runFailpointLoop } from "../../../cluster-test/scenarios/storage/failpoint-loop.js";
import type { FailpointName } from "../../../src/base/etcd/failpoint.js";
import { requireOurBinary } from "../../support/processes/server-binary.js";
import { longTest } from "../../support/vitest/long-test.js";
import { cases, runs } from "../../support/vitest/runs.js";

const log = (): void => {};

describe("a cluster of real processes", () => {
  test("a member with a damaged disk refuses to start or has lost nothing", async () => {
    const rounds = runs(4);
    const report = await runDamages(requireOurBinary(), { rounds, log });
    expect(report.refused + report.recovered).toBe(rounds);
  });

  longTest("a member with damaged files is rebuilt by the command that its log names", async () => {
    const report = await runRepairs(requireOurBinary(), {
      members: 3,
      ailments: ["damaged files"],
      putsBetween: 50,
      valueBytes: 256,
      log,
    });
    expect(report.acknowledged).toBeGreaterThan(90);
  });

  test("a member that dies at a failpoint has lost nothing", async () => {
    const names = cases<FailpointName>(["raftBeforeApplySnap"], ["walBeforeSync", "compactAfterCommitBatch"]);
    const report = await runFailpointLoop(requireOurBinary(), { names, log });
    expect(report.died).toEqual(names);
  });
});
