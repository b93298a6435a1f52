/** Cuts, slows and heals the link, blocks one direction, and breaks its connections, as the seed says. */
import { Dice } from "../../support/dice.js";
import { oneWayKinds } from "./link.js";
import { linkFaults, type SiteFault, type SitesOptions } from "./options.js";
import type { World } from "./world.js";

export class LinkFaults {
  private readonly dice: Dice;
  private stopped = false;

  constructor(
    private readonly world: World,
    private readonly options: SitesOptions,
  ) {
    this.dice = Dice.of(options.seed, "line");
  }

  async run(): Promise<void> {
    const { world, options, dice } = this;
    const { link, trace } = world;
    const possible = linkFaults.filter((fault) => options.faults.includes(fault));
    while (!this.stopped && possible.length > 0) {
      await world.pause(dice.exponential(2 * options.faultEveryMs * 1_000));
      if (this.stopped) return;
      if (link.isReserved) continue;
      const fault = dice.pick(possible);
      this.begin(fault);
      await world.pause(dice.exponential(dice.pick([200_000, 2_000_000, 6_000_000])));
      if (this.stopped || link.isReserved || fault === "reset") continue;
      if (dice.chance(0.5)) link.reset();
      link.heal();
      trace.event("the link works again");
    }
  }

  heal(): void {
    this.stopped = true;
    this.world.link.heal();
  }

  private begin(fault: SiteFault): void {
    const { world, dice } = this;
    const { link, trace } = world;
    trace.event(`the link: ${fault}`);
    if (fault === "cut") link.cut();
    else if (fault === "reset") link.reset();
    else if (fault === "oneWay")
      link.block({ blocked: dice.pick(["a", "b"] as const), how: dice.pick(oneWayKinds) });
    else {
      link.conditions.delayUs = dice.pick([40_000, 200_000]);
      link.conditions.bytesPerSecond = dice.pick([20_000, 125_000]);
    }
  }
}
