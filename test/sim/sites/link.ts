/**
 * The link between the sites. It keeps the order of each direction, as TCP does. What is on its way when the link is cut
 * arrives after it is healed, unless the connections were reset meanwhile.
 */
import type { Scheduler } from "../scheduler.js";

export type SiteName = "a" | "b";

/** Site c exists only for a while (disasters.ts). No program knows it. */
export type AnySite = SiteName | "c";

/** The members of one site cannot connect to another site. Connections to them work, in both directions. */
export interface OneWay {
  readonly blocked: AnySite;
  /** What a member sees: nothing, a closed port, or a failed TLS handshake. */
  readonly how: "dropped" | "refused" | "certificate";
}

export const oneWayKinds = ["dropped", "refused", "certificate"] as const satisfies OneWay["how"][];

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
  oneWay: OneWay | undefined;
  /** True while the operator decides the state of the link, and random faults leave it alone. */
  isReserved = false;
  private readonly from: Readonly<Record<AnySite, Direction>> = {
    a: { freeUs: 0, arrivedUs: 0 },
    b: { freeUs: 0, arrivedUs: 0 },
    c: { freeUs: 0, arrivedUs: 0 },
  };
  private held: (() => void)[] = [];
  /** Since when nothing gets through; undefined if the link works. */
  private cutSinceUs: number | undefined;

  constructor(private readonly scheduler: Scheduler) {}

  get isCut(): boolean {
    return this.cutSinceUs !== undefined;
  }

  /** Not cut, slow or one-way. */
  get isSound(): boolean {
    const { delayUs, bytesPerSecond } = this.conditions;
    return (
      !this.isCut &&
      this.oneWay === undefined &&
      delayUs === usualConditions.delayUs &&
      bytesPerSecond === usualConditions.bytesPerSecond
    );
  }

  /** How long it has been cut. */
  get cutUs(): number {
    return this.cutSinceUs === undefined ? 0 : this.scheduler.nowUs - this.cutSinceUs;
  }

  cut(): void {
    this.cutSinceUs ??= this.scheduler.nowUs;
  }

  /** Also breaks the connections that stand. */
  block(oneWay: OneWay): void {
    this.oneWay = oneWay;
    this.reset();
  }

  heal(): void {
    this.oneWay = undefined;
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

  carry(from: AnySite, bytes: number, arrive: () => void): void {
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
