/** The options of a run with a fleet. The seed chooses all of them, unless the caller overrides some. */
import { Dice } from "../../support/dice.js";
import {
  faultFlags,
  type Overrides,
  overridden,
  type RunOptions,
  type Simulator,
} from "../runner/simulator.js";
import type { PlantedFleetBug } from "./planted-bugs.js";

/**
 * "lostAnswer": a call fails, before or after its effect. "deadRequest": a request ends during its drain. "sickness": instances fail their checks
 * for a while. "postponed": a machine is told to reboot, and asks again later instead. "badUpdate": one service fails after each reboot.
 */
export const fleetFaults = ["lostAnswer", "deadRequest", "sickness", "postponed", "badUpdate"] as const;

export interface FleetOptions extends RunOptions {
  readonly machines: number;
  readonly faults: readonly (typeof fleetFaults)[number][];
  readonly bug: PlantedFleetBug | undefined;
}

export const fleetSimulator: Simulator<FleetOptions> = {
  worker: "fleet/worker.ts",
  twiceEvery: 50,
  optionsOf(seed: number, overrides: Overrides<FleetOptions>): FleetOptions {
    const dice = Dice.of(seed, "fleet");
    const faults = fleetFaults.filter(() => dice.chance(0.4));
    return overridden<FleetOptions>(
      { seed, machines: 3 + dice.below(8), faults, bug: undefined, verbose: false },
      overrides,
    );
  },
  describe: ({ seed, machines, faults, bug }) =>
    `--fleet --seed ${seed} --machines ${machines} ${faultFlags(faults, bug)}`,
};
