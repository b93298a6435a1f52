/** A failure means that a lost volume or a twin can end in lost data. `npm run sim -- --lifecycle` runs many more seeds. */
import { expect, test } from "vitest";
import { passing } from "./passing.js";
import { twiceEvery } from "./run-seeds.js";

test("a cluster that has lost two volumes is recovered with the advice of why", async () => {
  const trace = await passing(5, { members: 3, setup: "plain", faults: ["wipeTwo"] });
  expect(trace).toContain("has the data of an earlier cluster");
});

test("a restore beside a twin asks which backups to take, and its seed gives the same run again", async () => {
  const trace = await passing(twiceEvery, {
    members: 1,
    setup: "directoryStandby",
    faults: ["emptyTwin", "restore"],
  });
  expect(trace).toContain("snapshot restore /backups#");
});

test("a self-managed cluster has advice for a member that was restored alone, and for one with other flags", async () => {
  const trace = await passing(2, { auto: true, setup: "plain", faults: ["restoreOne", "otherFlag"] });
  expect(trace).toMatch(/\$ \w+ member repair/);
});
