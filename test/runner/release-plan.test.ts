/** If one of these fails, the release checks take longer than promised, or are green without having tried something. */
import { readFileSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { expect, test } from "vitest";
import { chartFiles } from "../packaging/chart/rig/selection.js";
import { runToEnd } from "../support/processes/child-process.js";
import { repositoryRoot } from "../support/processes/server-binary.js";
import { upgradableReleases } from "../support/releases.js";
import { tempPathForTest } from "../support/vitest/fixtures.js";
import { timeOf } from "./checklist.js";
import { releasePlan } from "./release-plan.js";

const checks = releasePlan.flat();

test("the manual names the usual time of the plan, and no check is stopped at its usual time", () => {
  const page = readFileSync(join(repositoryRoot, "docs/internals/releasing.md"), "utf8");
  const totalMinutes = timeOf(releasePlan, ({ minutes }) => minutes);
  expect(totalMinutes).toBeLessThanOrEqual(214);
  expect(page).toContain(`add up to ${totalMinutes} minutes`);
  expect(checks.filter(({ minutes, limitMinutes }) => limitMinutes <= minutes)).toEqual([]);
});

test("each check has a name of its own, and each upgradable release a check", () => {
  const names = checks.map(({ name }) => name);
  expect(names).toEqual([...new Set(names)]);
  expect(names).toEqual(expect.arrayContaining(upgradableReleases.map(({ commit }) => `upgrade-${commit}`)));
});

test("the two checks of the chart have each of its files once", () => {
  expect([...chartFiles("pauses"), ...chartFiles("operations")].sort()).toEqual(chartFiles("all").sort());
  expect(chartFiles("pauses")).toContain("test/packaging/chart/drain.check.ts");
});

test.each([
  ["test", 0],
  ["test.skip", 1],
])("a run whose only test is a %s ends with status %i", async (register, status) => {
  const path = await tempPathForTest("no-test");
  writeFileSync(join(path, "only.test.mjs"), `${register}("only", () => {});`);
  const reporter = `--reporter=${join(import.meta.dirname, "some-test-ran.mjs")}`;
  const vitest = join(repositoryRoot, "node_modules/.bin/vitest");
  const { code, stderr } = await runToEnd(vitest, ["run", "--globals", reporter], { cwd: path });
  expect([code, stderr.includes("No test has run")]).toEqual([status, status === 1]);
});
