/** The simulator must find each planted way to lose data. If not, it would miss real ones too. */
import { beforeAll, expect, test } from "vitest";
import { search, searchedBugs } from "../search.js";
import { workerOfFile } from "../workers/worker-of-file.js";
import { type LifecycleOverrides, lifecycleOptionsOf } from "./options.js";
import { type PlantedLifecycleBug, plantedLifecycleBugs } from "./planted-bugs.js";
import type { LifecycleResult } from "./simulate-lifecycle.js";
import { bundleProduct } from "./system/product.js";
import type { LifecycleJob } from "./worker.js";

/** Naming the accidents saves time. */
const expected: Readonly<Record<PlantedLifecycleBug, LifecycleOverrides & { readonly foundBy: string }>> = {
  "ignored-survivor": { members: 3, setup: "plain", faults: ["wipeTwo"], foundBy: "one cluster" },
  "trusted-cluster-id": { members: 3, setup: "plain", faults: ["wipeTwo"], foundBy: "last copy" },
  "ignored-divergence": { members: 3, setup: "plain", faults: ["rollBackTwo"], foundBy: "one log" },
  "old-volume-votes": { members: 3, setup: "plain", faults: ["revertOne"], foundBy: "kept writes" },
  "watermarks-in-memory": { auto: true, setup: "plain", faults: ["revertOne"], foundBy: "kept writes" },
  "old-volume-not-rebuilt": { members: 3, setup: "plain", faults: ["revertOne"], foundBy: "rebuild" },
  "standby-follows-any": {
    members: 1,
    setup: "directoryStandby",
    faults: ["wipeAll"],
    foundBy: "standby's copy",
  },
  "prunes-any": { members: 1, setup: "backups", faults: ["restoredTwin", "restore"], foundBy: "last copy" },
  "restores-any": { members: 1, setup: "backups", faults: ["emptyTwin", "restore"], foundBy: "right backup" },
  "second-cluster": { members: 1, setup: "plain", faults: ["longerList"], foundBy: "one cluster" },
  "ignored-service": { auto: true, setup: "plain", faults: ["wipeInitial"], foundBy: "no new cluster" },
  "ignored-backups": { auto: true, setup: "backups", faults: ["wipeAll"], foundBy: "no new cluster" },
  "deletes-damaged": { auto: true, setup: "plain", faults: ["corruptAll"], foundBy: "last copy" },
  "trusted-sole-voter": { auto: true, setup: "plain", faults: ["oldSoleVoter"], foundBy: "one cluster" },
  "trusted-old-minority": { auto: true, setup: "plain", faults: ["oldMinority"], foundBy: "one cluster" },
  "forces-all": { auto: true, setup: "plain", faults: ["forceFlagOnAll"], foundBy: "one cluster" },
  "unforced-copy": { auto: true, setup: "plain", faults: ["forcedCopy"], foundBy: "copy" },
  "ignored-twin": { auto: true, setup: "plain", faults: ["unforcedCopy"], foundBy: "copy" },
  "unchecked-replace": { auto: true, setup: "plain", faults: ["replaceTwo"], foundBy: "one cluster" },
  "printed-existing": { auto: true, setup: "plain", faults: ["replaceTwo"], foundBy: "advice" },
  "ignored-caller": { members: 1, setup: "plain", faults: ["wipeFirst"], foundBy: "advice" },
  "advises-same-flags": { members: 1, setup: "plain", faults: ["wipeFirst"], foundBy: "advice" },
  "kept-learner": { auto: true, setup: "plain", faults: ["wipeOne"], foundBy: "full size" },
  "forgotten-removal": { auto: true, setup: "plain", faults: ["removeOne"], foundBy: "removed" },
  "replaced-returns": { auto: true, setup: "plain", faults: ["replaceTwo"], foundBy: "removed" },
  "excludes-all": { auto: true, setup: "plain", faults: ["scaleToOne"], foundBy: "full size" },
};

/** Those that are cheap to find, with the file that has the check. */
const searched = searchedBugs(Object.keys(expected) as PlantedLifecycleBug[], [
  "second-cluster", // accidents.ts
  "prunes-any", // host.ts
  "restores-any", // operator.ts
  "watermarks-in-memory", // reverted-member.ts
  "ignored-twin", // auto/interventions.ts
]);

const runJob = workerOfFile<LifecycleJob, LifecycleResult>("lifecycle/worker.ts");
const run = (seed: number, overrides: LifecycleOverrides) =>
  runJob({ options: lifecycleOptionsOf(seed, overrides), source, twice: false });

let source: string;
// It has all bugs, so a short run also fails if one can no longer be planted.
beforeAll(async () => {
  source = await bundleProduct(plantedLifecycleBugs);
});

test.each(searched)("%s is found by a seed that passes without it", async (bug) => {
  const { foundBy, ...overrides } = expected[bug];
  const { options } = await search(
    { seeds: 50 },
    (seed) => run(seed, { ...overrides, bug }),
    ({ violation }) => violation?.startsWith(`${foundBy}:`) === true,
  );
  expect((await run(options.seed, overrides)).violation).toBeUndefined();
});
