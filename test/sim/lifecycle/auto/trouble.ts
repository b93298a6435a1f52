/** What accompanies an accident: crashes in the middle of a step, late DNS, and a partition. None of these loses data. */
import { Dice } from "../../../support/dice.js";
import type { Process } from "../system/process.js";
import type { World } from "../world.js";
import type { Pod } from "./pod.js";
import type { StatefulSet } from "./stateful-set.js";

const dnsSecondsMax = 12;
const partitionSecondsMax = 12;

export class Trouble {
  /** The exception: if set, the next crash takes the volume with it. */
  wipesOnce = false;
  private readonly dice: Dice;
  private readonly doomed = new Set<Process>();
  private crashesLeft = 0;
  private isDnsLate = false;
  private untilUs = 0;

  constructor(
    private readonly world: World,
    private readonly set: StatefulSet,
  ) {
    this.dice = Dice.of(world.options.seed, "trouble");
    for (const pod of set.pods) {
      pod.stepping = (process) => this.mayCrash(pod, process);
      pod.dnsDelaySeconds = () => this.lasting(this.isDnsLate ? this.dice.between(0, dnsSecondsMax) : 0);
    }
  }

  /** For how long no pod has started, and all have reached each other. Negative while they do not. */
  get calmSeconds(): number {
    return (this.world.scheduler.nowUs - this.untilUs) / 1e6;
  }

  begin(): void {
    const { dice } = this;
    this.crashesLeft = dice.pick([0, 1, 2, 5]);
    this.isDnsLate = dice.chance(0.3);
    if (dice.chance(0.3)) void this.partition();
  }

  async end(): Promise<void> {
    this.crashesLeft = 0;
    this.isDnsLate = false;
    this.wipesOnce = false;
    for (const process of this.doomed) process.diskStepsLeft = Number.POSITIVE_INFINITY;
    this.doomed.clear();
    await this.world.pause(-this.calmSeconds);
  }

  private async partition(): Promise<void> {
    const { world, set, dice } = this;
    const [delay, seconds] = [dice.exponential(2), dice.between(1, partitionSecondsMax)];
    this.lasting(delay + seconds);
    await world.pause(delay);
    const side = set.pods.filter(() => dice.chance(0.4));
    world.trace.event(`a partition cuts off [${side.map(({ name }) => name)}] for ${seconds.toFixed(1)} s`);
    set.namespace.cutOff(side.map(({ address }) => address));
    await world.pause(seconds);
    set.namespace.heal();
  }

  private mayCrash(pod: Pod, process: Process): void {
    const { dice, world } = this;
    if (this.crashesLeft === 0 || this.doomed.has(process) || !dice.chance(0.3)) return;
    this.crashesLeft--;
    this.doomed.add(process);
    process.diskStepsLeft = Math.ceil(dice.exponential(dice.pick([3, 15])));
    const restart = async (): Promise<void> => {
      if (process.diskStepsLeft > 0) return;
      await world.pause(this.lasting(dice.pick([0, 0.1, 3])));
      if (!pod.hasCrashed) return;
      if (this.wipesOnce) pod.mount();
      this.wipesOnce = false;
      pod.start();
    };
    process.handles.add({ release: () => void restart() });
  }

  private lasting(seconds: number): number {
    this.untilUs = Math.max(this.untilUs, this.world.scheduler.nowUs + seconds * 1e6);
    return seconds;
  }
}
