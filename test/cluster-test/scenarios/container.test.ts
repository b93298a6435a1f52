/** The short form of `npm run cluster-test -- container`. If it fails, a full member is killed by its own data, or cannot start again. */
import { expect, test } from "vitest";
import { runInContainer } from "../../../cluster-test/scenarios/container/scenario.js";
import { workloads } from "../../../cluster-test/scenarios/container/workloads.js";
import { requireOurBinary } from "../../support/processes/server-binary.js";
import { isLeftOut } from "../../support/vitest/leave-out.js";
import { cases } from "../../support/vitest/runs.js";

const fillings = cases<readonly [workload: string, itemsMin: number]>(
  [
    ["long-keys", 15_000],
    ["long-permissions", 250],
  ],
  [
    ["large-values", 100],
    ["longest-keys", 56],
    ["longest-leased-keys", 48],
    ["longest-names", 8],
    ["users-with-roles", 600],
  ],
);

test.for(fillings)(
  "a member in 256 MiB that is filled with %s restarts, saves a snapshot, deletes them and compacts",
  async ([name, itemsMin], { skip }) => {
    const run = await runInContainer(requireOurBinary(), workloads[name]!, 256);
    if ("missing" in run) return skip(isLeftOut(run.missing));
    expect(run.failure).toBeUndefined();
    expect(run.items).toBeGreaterThan(itemsMin);
  },
);
