/** How fast the clocks of the members and of the programs run. */
import { Dice } from "../../support/dice.js";
import type { World } from "../sites/world.js";
import type { LibraryOptions } from "./options.js";

/** What docs/develop/client.md permits. It is not taken from the limits of the library, so that a smaller margin there is found. */
const driftMax = 0.03;

/** Gives each member a rate, in local seconds per true second. Returns the one of the programs, which never compare their clocks. */
export function driftClocks(world: World, { seed, faults }: LibraryOptions): number {
  if (!faults.includes("drift")) return 1;
  const dice = Dice.of(seed, "drift");
  const rate = (): number => 1 + driftMax * dice.pick([-1, 1, dice.between(-1, 1)]);
  for (const { machines } of Object.values(world.clusters))
    for (const { machine } of machines.places.values()) machine.clock.changeRate(rate(), 0);
  return rate();
}
