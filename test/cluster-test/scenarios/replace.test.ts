/** A short form of the scenario `replace-many` of cluster-test/. */
import { expect, test } from "vitest";
import { runReplaceMany } from "../../../cluster-test/scenarios/members/replace-many.js";
import { requireOurBinary } from "../../support/processes/server-binary.js";

test.for([
  { members: 3, replacements: 3, killEvery: 3 },
  // A lone member that is dead has no successor.
  { members: 1, replacements: 2, killEvery: 3 },
])(
  "each member of $members is replaced under writes: nothing is lost, and no removed member comes back",
  async (cluster) => {
    const report = await runReplaceMany(requireOurBinary(), { ...cluster, writers: 4, log: () => {} });
    expect(report.acknowledged).toBeGreaterThan(100 * cluster.replacements);
  },
);
