/** The examples of docs/internals/simulation.md do what the page says. If not, a newcomer's first run of the simulator misleads. */
import { readFileSync } from "node:fs";
import { expect, test } from "vitest";
import type { PlantedBug } from "../support/planted/planted-bugs.js";
import { longTest } from "../support/vitest/long-test.js";
import { clusterSimulator } from "./options.js";
import { runnerOfFile } from "./runner/in-tests.js";

const { run } = runnerOfFile(clusterSimulator);
const page = readFileSync(new URL("../../docs/internals/simulation.md", import.meta.url), "utf8");
const examples = [...page.matchAll(/^npm run sim -- --seed (\d+)(?: --bug (\S+))? +#/gm)];

test("the page has an example that passes, and one with a planted bug", () => {
  expect(new Set(examples.map(([, , bug]) => bug === undefined)).size).toBe(2);
});

for (const [command, seed, bug] of examples) {
  // sim.test.ts runs other seeds that pass.
  (bug === undefined ? longTest : test)(
    `${command.replace(/ +#/, "")} ${bug === undefined ? "passes" : "fails"}`,
    async () => {
      const { violations } = await run(Number(seed), { bug: bug as PlantedBug | undefined });
      expect(violations).toEqual(bug === undefined ? [] : [expect.anything()]);
    },
  );
}
