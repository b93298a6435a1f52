/** If these ages are too high, a machine that is rebooting loses its slot to another one. */
import { expect, test } from "vitest";
import { HeldAges } from "../../../src/extensions/reboots/fleet-lock.js";
import { RebootingFleet } from "../../fleet/rebooting-fleet.js";

test("an age begins when this member first sees a slot, and again when the machine takes a new one", () => {
  const fleet = new RebootingFleet();
  const ages = new HeldAges();
  fleet.take("a");
  expect(ages.heldForMs("default", "a", 1_000)).toBe(0);
  ages.observe(fleet.group, 1_000);
  fleet.nowMs += 1e12;
  ages.observe(fleet.group, 2_000);
  expect(ages.heldForMs("default", "a", 4_000)).toBe(3_000);
  expect(ages.heldForMs("other", "a", 4_000)).toBe(0);
  // The machine returns and reboots again between two looks.
  fleet.giveBack("a");
  fleet.take("a");
  ages.observe(fleet.group, 4_000);
  expect(ages.heldForMs("default", "a", 5_000)).toBe(1_000);
  fleet.giveBack("a");
  ages.observe(fleet.group, 6_000);
  expect(ages.heldForMs("default", "a", 7_000)).toBe(0);
});
