/**
 * The link between the two sites. It keeps the order of each direction, as TCP does. What is on its way when the link is cut
 * arrives after it is healed, unless the connections were reset meanwhile.
 */
import type { Scheduler } from "../scheduler.js";

export type SiteName = "a" | "b";

export function otherSite(site: SiteName): SiteName {
  return site === "a" ? "b" : "a";
}

export interface LinkConditions {
  /** For one direction. */
  delayUs: number;
  /** In each direction. */
  bytesPerSecond: number;
}

const usualConditions: Readonly<LinkConditions> = { delayUs: 5_000, bytesPerSecond: 12_500_000 };

interface Direction {
  /** The bytes that were sent before have left then. */
  freeUs: number;
  /** The last of them arrives then. */
  arrivedUs: number;
}

export class Link {
  readonly conditions: LinkConditions = { ...usualConditions };
  /** Incremented when all connections over the link break. */
  epoch = 0;
  private readonly from: Readonly<Record<SiteName, Direction>> = {
    a: { freeUs: 0, arrivedUs: 0 },
    b: { freeUs: 0, arrivedUs: 0 },
  };
  private held: (() => void)[] = [];
  /** Since when nothing gets through; undefined if the link works. */
  private cutSinceUs: number | undefined;

  constructor(private readonly scheduler: Scheduler) {}

  get isCut(): boolean {
    return this.cutSinceUs !== undefined;
  }

  /** Neither cut nor slow. */
  get isSound(): boolean {
    const { delayUs, bytesPerSecond } = this.conditions;
    return (
      !this.isCut && delayUs === usualConditions.delayUs && bytesPerSecond === usualConditions.bytesPerSecond
    );
  }

  /** How long it has been cut. */
  get cutUs(): number {
    return this.cutSinceUs === undefined ? 0 : this.scheduler.nowUs - this.cutSinceUs;
  }

  cut(): void {
    this.cutSinceUs ??= this.scheduler.nowUs;
  }

  heal(): void {
    this.cutSinceUs = undefined;
    const { held } = this;
    this.held = [];
    for (const arrive of held) this.scheduler.after(0, undefined, arrive);
    Object.assign(this.conditions, usualConditions);
  }

  /** Breaks all connections. Both ends notice it when the link works. */
  reset(): void {
    this.epoch++;
  }

  carry(from: SiteName, bytes: number, arrive: () => void): void {
    const { delayUs, bytesPerSecond } = this.conditions;
    const { nowUs } = this.scheduler;
    const direction = this.from[from];
    direction.freeUs = Math.max(nowUs, direction.freeUs) + (bytes * 1e6) / bytesPerSecond;
    direction.arrivedUs = Math.max(direction.arrivedUs, direction.freeUs + delayUs);
    this.scheduler.after(direction.arrivedUs - nowUs, undefined, () => {
      if (this.isCut) this.held.push(arrive);
      else arrive();
    });
  }
}
