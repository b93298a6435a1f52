/** If this fails, `cluster-test overload`, the simulator and the manual have different targets for the bystander. */
import { readFileSync } from "node:fs";
import { expect, test } from "vitest";
import {
  type Figures,
  judge,
  judgedOf,
  noisyHost,
  quietHost,
} from "../../../cluster-test/scenarios/overload/figures.js";
import { loadsNamed } from "../../../cluster-test/scenarios/overload/loads.js";
import { missesOf, type OverloadResult } from "../../sim/overload/targets.js";
import { bystanderP99MsMax } from "../../support/admission/bystander.js";

const flawless: Figures = {
  ...{ capacity: 1_000, wanted: 2_000, offered: 2_000, goodput: 1_000, travelMs: 0, hasRecovered: true },
  ...{ leasesLost: 0, outageMs: 0, patientFailed: 0, elections: 0, degraded: 0, closedConnections: 0 },
  ...{ refusedEffects: "0 of 5", lines: 0, errors: [] },
  ...{ memberCores: [], bystanderCores: 0, generatorCores: 0, generatorLagMs: 0 },
  bystander: { writes: 400, errors: [], writeP99Ms: 5, events: 4_000, eventP99Ms: 5, lagP99Ms: 0 },
};

function verdictOn(writeP99Ms: number, targets = quietHost) {
  const figures = { ...flawless, bystander: { ...flawless.bystander, writeP99Ms } };
  return judge(figures, loadsNamed(["put"])[0]!, targets).find(
    ({ figure }) => figure === "p99 of the bystander",
  );
}

test.each([
  [bystanderP99MsMax, false],
  [bystanderP99MsMax + 1, true],
])("a p99 of %i ms misses the target of the check and of the simulator: %s", (bystanderP99Ms, isMissed) => {
  expect(verdictOn(bystanderP99Ms)?.isMissed).toBe(isMissed);
  expect(missesOf({ bystanderP99Ms } as OverloadResult).includes("bystanderP99Ms")).toBe(isMissed);
});

test("the short form says that it does not judge the p99", () => {
  expect(verdictOn(1_408, noisyHost)).toEqual({
    figure: "p99 of the bystander",
    value: "1408 ms",
    target: "not judged",
  });
});

test.each([
  ["operate/overload.md", /p99\s+of\s+their\s+writes\s+is\s+at\s+most\s+([\d.]+)\s+s\b/],
  ["reference/overload.md", /at twice the capacity \| a p99 of at most ([\d.]+) s\b/],
  ["internals/fault-tests.md", /^\| p99 of the bystander's writes[^|]*\| ([\d.]+) s \|/m],
])("%s has the same figure", (page, sentence) => {
  const text = readFileSync(new URL(`../../../docs/${page}`, import.meta.url), "utf8");
  expect(1_000 * Number(sentence.exec(text)?.[1])).toBe(bystanderP99MsMax);
});

test("a flood that stays below its rate counts only in the short form", () => {
  const floods = [{ ...flawless, offered: 900 }];
  const felt = { "writes of the bystander": 400, events: 4_000 };
  expect(judgedOf(floods, quietHost)).toEqual({ ...felt, "floods at the wanted rate": 0 });
  expect(judgedOf(floods, noisyHost)).toEqual(felt);
});
