/** A failure means that a lost volume or a twin can end in lost data. `npm run sim -- --lifecycle` runs many more seeds. */
import { expect, test } from "vitest";
import { describeLifecycleOptions, type LifecycleOverrides } from "./options.js";
import { runLifecycleSeeds, twiceEvery } from "./run-seeds.js";

/** Returns the trace. */
async function passing(seed: number, overrides: LifecycleOverrides): Promise<string> {
  const range = { from: seed, to: seed, limitMs: Number.POSITIVE_INFINITY, processes: 1 };
  const { options, violation, acknowledged, lines } = (
    await runLifecycleSeeds(range, overrides, () => true)
  )[0]!;
  expect(violation, describeLifecycleOptions(options)).toBeUndefined();
  expect(acknowledged).toBeGreaterThan(10);
  return lines.join("\n");
}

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

test("a member whose volume was rolled back names the command that repairs it", async () => {
  const trace = await passing(1, { members: 3, setup: "plain", faults: ["rollBackOne"] });
  expect(trace).toMatch(/fatal.*its volume was rolled back.*etcdctl member repair/);
  expect(trace).not.toContain("opens the manual");
});

test("a self-managed cluster replaces a lost volume without a command, and its seed gives the same run again", async () => {
  const trace = await passing(twiceEvery, { auto: true, setup: "plain", faults: ["wipeOne"] });
  expect(trace).not.toContain(" $ ");
});
