/** The simulator must find each planted mistake of a second site within a given number of seeds. If not, it would miss real ones too. */
import { describe, expect, test } from "vitest";
import type { Promised } from "./findings.js";
import type { SiteFault } from "./options.js";
import { type PlantedSiteBug, plantedSiteBugs } from "./planted-bugs.js";
import { runSitesSeeds, type SitesSummary } from "./run-seeds.js";

interface Search {
  /** The promises that the mistake breaks. */
  readonly promises: readonly Promised[];
  readonly faults: readonly SiteFault[];
  /** At each site. Default: 1. */
  readonly members?: number;
}

const losses = ["loss", "cut", "mistake"] as const;

const searches: Readonly<Record<PlantedSiteBug, Search>> = {
  "no-gap": { promises: ["one value", "compare", "watch"], faults: losses },
  "no-file": { promises: ["given up"], faults: losses },
  "empty-early": { promises: ["promotable"], faults: losses },
  "one-archive": { promises: ["backup"], faults: ["mistake", "planned", "backups"] },
  "snapshot-without-gap": { promises: ["snapshot"], faults: ["loss", "snapshots"] },
  "wait-ignores-gaps": { promises: ["lost wait"], faults: losses },
  "retention-counts-gaps": { promises: ["retention"], faults: ["loss", "retention"] },
  "no-fence": { promises: ["fenced"], faults: ["quorum"], members: 3 },
  "winner-stays-low": { promises: ["rising"], faults: ["mistake"] },
  "no-wait": { promises: ["fenced"], faults: ["force", "freeze"] },
  "endless-wait": { promises: ["service"], faults: ["silence"] },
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
const seeds = 20;

describe("a planted mistake of a standby", () => {
  test.each(plantedSiteBugs)("%s is found", async (bug) => {
    const { promises, faults, members = 1 } = searches[bug];
    const range = { from: 1, to: seeds, limitMs: Number.POSITIVE_INFINITY };
    const overrides = { members: { a: members, b: members }, durationMs: 30_000, faults, bug };
    const isFound = ({ breaches }: SitesSummary): boolean =>
      promises.some((promise) => breaches.has(promise));
    expect(isFound(await runSitesSeeds(range, overrides, isFound))).toBe(true);
  });
});
