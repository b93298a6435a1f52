/** A failure means that a lost volume or a twin can end in lost data. `npm run sim -- --lifecycle` runs many more seeds. */
import { expect, test } from "vitest";
import { runnerOfFile } from "../runner/in-tests.js";
import { type LifecycleOverrides, recoveries } from "./options.js";
import { lifecycleSimulator } from "./simulator.js";

const runner = runnerOfFile(await lifecycleSimulator([]));

/** Runs one seed, which must have no violation. Returns its trace. */
async function passing(seed: number, overrides: LifecycleOverrides, { twice = false } = {}): Promise<string> {
  const { answered, lines } = await runner.passing(seed, overrides, { twice });
  expect(answered.writes).toBeGreaterThan(10);
  return lines.join("\n");
}

test("a cluster that has lost two volumes is recovered with the advice of why", async () => {
  const trace = await passing(5, { members: 3, setup: "plain", faults: ["wipeTwo"] });
  expect(trace).toContain("has the data of an earlier cluster");
});

test("a restore beside a twin asks which backups to take, and its seed gives the same run again", async () => {
  const trace = await passing(
    20,
    {
      members: 1,
      setup: "directoryStandby",
      faults: ["emptyTwin", "restore"],
    },
    { twice: true },
  );
  expect(trace).toContain("snapshot restore /backups#");
});

test("a self-managed cluster has advice for a member that was restored alone, and for one with other flags", async () => {
  const trace = await passing(2, { auto: true, setup: "plain", faults: ["restoreOne", "otherFlag"] });
  expect(trace).toMatch(/\$ \w+ member repair/);
});

// If these fail, the loss of one volume leaves the cluster a member short, and its operator without advice.
test("a member whose volume was rolled back is repaired without a command", async () => {
  const trace = await passing(1, { members: 3, setup: "plain", faults: ["rollBackOne"] });
  expect(trace).not.toContain(" $ ");
  expect(trace).not.toContain("opens the manual");
});

test("a self-managed cluster replaces a lost volume without a command, and its seed gives the same run again", async () => {
  const trace = await passing(20, { auto: true, setup: "plain", faults: ["wipeOne"] }, { twice: true });
  expect(trace).not.toContain(" $ ");
});

// If this fails, a reverted virtual machine loses a write, or an upgrade stops a healthy member.
test("after changes of the release, a reverted member waits for the one with the last write, and is rebuilt", async () => {
  const trace = await passing(1, { members: 3, setup: "plain", faults: ["changeReleases", "revertOne"] });
  expect(trace).toContain("It does not vote, and waits for");
});

// If this fails, a client of etcd keeps a lost write, or sees a fencing token or a term fall.
test("clients of etcd end with the true state after each way to begin a timeline", async () => {
  await passing(1, { timelines: true, members: 3, setup: "backups", faults: recoveries });
});
