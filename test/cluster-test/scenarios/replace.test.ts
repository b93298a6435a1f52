/** A short form of the scenario `replace-many` of cluster-test/. */
import { expect, test } from "vitest";
import { runReplaceMany } from "../../../cluster-test/scenarios/members/replace-many.js";
import { requireOurBinary } from "../../support/processes/server-binary.js";
import { cases } from "../../support/vitest/runs.js";

const clusters = cases(
  [{ members: 3, replacements: 1, killEvery: 3 }],
  [
    { members: 3, replacements: 3, killEvery: 3 },
    // A lone member that is dead has no successor.
    { members: 1, replacements: 2, killEvery: 3 },
  ],
);

test.for(clusters)(
  "$replacements of $members members are replaced under writes: nothing is lost, and no removed member comes back",
  async (cluster) => {
    const report = await runReplaceMany(requireOurBinary(), { ...cluster, writers: 4, log: () => {} });
    expect(report.acknowledged).toBeGreaterThan(10 * cluster.replacements);
  },
);
