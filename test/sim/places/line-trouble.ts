/** Cuts, slows and heals the line, and breaks its connections, as the seed says. */
import { Dice } from "../dice.js";
import type { PlaceFault, PlacesOptions } from "./options.js";
import type { World } from "./world.js";

export class LineTrouble {
  private readonly dice: Dice;
  private stopped = false;

  constructor(
    private readonly world: World,
    private readonly options: PlacesOptions,
  ) {
    this.dice = Dice.of(options.seed, "line");
  }

  async run(): Promise<void> {
    const { world, options, dice } = this;
    const { line, trace } = world;
    const possible = (["cut", "slow", "reset"] as const).filter((fault) => options.faults.includes(fault));
    while (!this.stopped && possible.length > 0) {
      await world.pause(dice.exponential(2 * options.faultEveryMs * 1_000));
      if (this.stopped) return;
      const fault = dice.pick(possible);
      this.begin(fault);
      await world.pause(dice.exponential(dice.pick([200_000, 2_000_000, 6_000_000])));
      if (this.stopped || fault === "reset") continue;
      if (dice.chance(0.5)) line.reset();
      line.heal();
      trace.event("the line works again");
    }
  }

  heal(): void {
    this.stopped = true;
    this.world.line.heal();
  }

  private begin(fault: PlaceFault): void {
    const { world, dice } = this;
    const { line, trace } = world;
    trace.event(`the line: ${fault}`);
    if (fault === "cut") line.cut();
    else if (fault === "reset") line.reset();
    else {
      line.conditions.delayUs = dice.pick([40_000, 200_000]);
      line.conditions.bytesPerSecond = dice.pick([20_000, 125_000]);
    }
  }
}
