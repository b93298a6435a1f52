/** If these fail, a rolling update takes a service down or never ends, or the simulator would not notice. `npm run sim -- --fleet` runs more seeds. */
import { expect, test } from "vitest";
import { runs } from "../../support/vitest/runs.js";
import { fleetSimulator } from "./options.js";
import type { PlantedFleetBug } from "./planted-bugs.js";
import { simulateFleet } from "./simulate-fleet.js";

const run = (seed: number, bug?: PlantedFleetBug) => simulateFleet(fleetSimulator.optionsOf(seed, { bug }));

test("machines that ask at once keep each promise", async () => {
  for (let seed = 1; seed <= runs(10); seed++)
    expect((await run(seed)).violations, `seed ${seed}`).toEqual([]);
});

test.each(
  Object.entries({
    "unordered-grants": "minimum",
    "forgotten-machine": "minimum",
    "no-notice": "no failed call",
    "unchecked-return": "bad update",
  } satisfies Record<PlantedFleetBug, string>),
)("%s is found by the check of %s", async (bug, check) => {
  let seed = 1;
  while (seed < 100 && (await run(seed, bug as PlantedFleetBug)).violations[0]?.check !== check) seed++;
  expect(seed).toBeLessThan(100);
});
