/** The simulator must find each planted way to lose data. If not, it would miss real ones too. */
import { expect, test } from "vitest";
import type { LifecycleOverrides } from "./options.js";
import type { PlantedLifecycleBug } from "./planted-bugs.js";
import { runLifecycleSeeds } from "./run-seeds.js";
import type { LifecycleResult } from "./simulate-lifecycle.js";

/** One process, so that no seed runs after the one that finds the bug: with a planted bug, a run can take minutes. */
const seeds = { from: 1, to: 50, limitMs: Number.POSITIVE_INFINITY, processes: 1 };

/** Naming the accidents saves time. */
const expected: Readonly<Record<PlantedLifecycleBug, LifecycleOverrides & { readonly foundBy: string }>> = {
  "ignored-survivor": { members: 3, setup: "plain", faults: ["wipeTwo"], foundBy: "one cluster" },
  "trusted-cluster-id": { members: 3, setup: "plain", faults: ["wipeTwo"], foundBy: "last copy" },
  "ignored-divergence": { members: 3, setup: "plain", faults: ["rollBackTwo"], foundBy: "one log" },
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
};

test.each(Object.keys(expected) as PlantedLifecycleBug[])(
  "%s is found by a seed that passes without it",
  async (bug) => {
    const { foundBy, ...overrides } = expected[bug];
    const isFound = ({ violation }: LifecycleResult): boolean =>
      violation?.startsWith(`${foundBy}:`) === true;
    const found = (await runLifecycleSeeds(seeds, { ...overrides, bug }, isFound)).find(isFound);
    expect(found).toBeDefined();
    const { seed } = found!.options;
    const [control] = await runLifecycleSeeds({ ...seeds, from: seed, to: seed }, overrides, () => true);
    expect(control!.violation).toBeUndefined();
  },
);
