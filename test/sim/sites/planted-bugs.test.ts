/** The simulator must find each planted mistake of a second site within a given number of seeds. If not, it would miss real ones too. */

import { describe, test } from "vitest";
import { runnerOfFile, searchedBugs } from "../runner/in-tests.js";
import type { Promised } from "./findings.js";
import { type SiteFault, type SitesOptions, sitesSimulator } from "./options.js";
import { type PlantedSiteBug, plantedSiteBugs } from "./planted-bugs.js";

interface Search {
  /** The promises that the mistake breaks. */
  readonly promises: readonly Promised[];
  readonly faults: readonly SiteFault[];
  /** At each site. Default: 1. */
  readonly members?: number;
  /** Less load and less time, where they are enough. */
  readonly load?: Partial<SitesOptions>;
}

const losses = ["loss", "cut", "mistake"] as const;
const light: Partial<SitesOptions> = { clients: 2, watchers: 1, thinkMs: 100, durationMs: 12_000 };

const searches: Readonly<Record<PlantedSiteBug, Search>> = {
  "no-gap": { promises: ["one value", "compare", "watch"], faults: losses },
  "no-file": { promises: ["given up"], faults: ["mistake"], load: light },
  "empty-early": { promises: ["promotable"], faults: losses, load: { ...light, durationMs: 30_000 } },
  "one-archive": { promises: ["backup"], faults: ["mistake", "planned", "backups"] },
  "snapshot-without-gap": { promises: ["snapshot"], faults: ["loss", "snapshots"], load: light },
  "wait-ignores-gaps": { promises: ["lost wait"], faults: losses },
  "retention-counts-gaps": { promises: ["retention"], faults: ["loss", "retention"] },
  "no-fence": { promises: ["fenced"], faults: ["quorum"], members: 3 },
  "winner-stays-low": { promises: ["rising"], faults: ["mistake"], load: light },
  "no-wait": { promises: ["fenced"], faults: ["force", "freeze"] },
  "endless-wait": { promises: ["service"], faults: ["silence"], load: light },
  "unnoticed-freeze": { promises: ["fenced"], faults: ["freeze"] },
  "never-told": { promises: ["stopped"], faults: ["isolation"] },
  "only-parent-stops": { promises: ["stopped"], faults: ["force"] },
  "only-primary-tells": { promises: ["stopped"], faults: ["third"] },
  "restore-demotes": { promises: ["undecided"], faults: ["copy"] },
  "unlisted-demotes": { promises: ["undecided"], faults: ["restore"] },
  "seed-stays": { promises: ["seeded"], faults: ["copy"] },
  "force-promotes-nothing": { promises: ["stopped"], faults: ["copy"] },
  "standby-never-waits": { promises: ["newer data"], faults: ["restore"] },
  "silent-risk": { promises: ["at risk"], faults: ["silence"] },
};

/** Those that are cheap to find, with the file that has the check. */
const searched = searchedBugs(plantedSiteBugs, [
  "no-gap", // client-memory.ts
  "no-file", // ending.ts
  "snapshot-without-gap", // restores.ts
  "winner-stays-low", // chronicle.ts
]);

const { search, expectPlantable } = runnerOfFile(sitesSimulator);

describe("a planted mistake of a standby", () => {
  test.each(searched)("%s is found", async (bug) => {
    const { promises, faults, members = 1, load } = searches[bug];
    const overrides = { members: { a: members, b: members }, ...load, faults, bug };
    await search({ seeds: 50, foundBy: promises }, { ...overrides, sought: promises });
  });

  test.each(plantedSiteBugs)("%s can still be planted", async (bug) => {
    const idle = { members: { a: 1, b: 1 }, durationMs: 0, clients: 0, watchers: 0 };
    await expectPlantable({ ...idle, faults: ["backups"], bug });
  });
});
