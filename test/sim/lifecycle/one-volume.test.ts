/** If these fail, the loss of one volume leaves the cluster a member short, and its operator without advice. */
import { expect, test } from "vitest";
import { passing } from "./passing.js";
import { twiceEvery } from "./run-seeds.js";

test("a member whose volume was rolled back names the command that repairs it", async () => {
  const trace = await passing(1, { members: 3, setup: "plain", faults: ["rollBackOne"] });
  expect(trace).toMatch(/fatal.*its volume was rolled back.*etcdctl member repair/);
  expect(trace).not.toContain("opens the manual");
});

test("a self-managed cluster replaces a lost volume without a command, and its seed gives the same run again", async () => {
  const trace = await passing(twiceEvery, { auto: true, setup: "plain", faults: ["wipeOne"] });
  expect(trace).not.toContain(" $ ");
});
