/** A machine with services. It asks for one reboot as Zincati does, and its registrars follow the protocol of fleet/rules/reboot.ts. */
import { requestSlot, returnSlot } from "../../../src/fleet/lock.js";
import { ConflictError } from "../../../src/fleet/reboot-store.js";
import { type InstanceRecord, instanceKey, instanceValue } from "../../../src/fleet/rules/instances.js";
import { drainKey } from "../../../src/fleet/rules/reboot.js";
import { type FleetWorld, Lost } from "./world.js";

export interface Service {
  readonly name: string;
  readonly minimum: number;
  readonly instances: Instance[];
  /** The update breaks it. */
  readonly isBad: boolean;
  /** When an instance last fell sick. A decision from before could not know. */
  sickMs: number;
}

export interface Instance {
  readonly service: Service;
  readonly machine: Machine;
  isSick: boolean;
  /** What the store says. Undefined: nothing. */
  state: InstanceRecord["state"] | undefined;
}

/** Between two looks of a registrar. */
export const registrarMs = 250;
const ttlMs = 10_000;
/** More than a decision and a registrar's reaction take together. */
const reactionMs = 3_000;

export class Machine {
  readonly instances: Instance[] = [];
  isUp = true;
  hasRebooted = false;
  hasReported = false;
  /** When its instances last left discovery for a reboot. */
  private drainedMs = 0;
  /** The drain from before its start. */
  private oldDrain: unknown;

  constructor(
    private readonly world: FleetWorld,
    readonly id: string,
    private readonly group: string,
  ) {}

  /** Brings the records in line with the instances and the drain. */
  register(): void {
    if (!this.isUp) return;
    const drain = this.world.store.get(drainKey(this.id));
    for (const instance of this.instances) {
      const isBroken = instance.isSick || (this.hasRebooted && instance.service.isBad);
      const state = isBroken
        ? "unhealthy"
        : drain !== undefined && drain !== this.oldDrain
          ? "draining"
          : "healthy";
      if (state === instance.state) continue;
      if (state === "draining" && instance.state === "healthy") {
        this.drainedMs = this.world.nowMs;
        this.checkSpare(instance, "leaves discovery");
      }
      this.write(instance, state);
    }
  }

  async update(): Promise<void> {
    const { world, id } = this;
    const ask = async () =>
      (await requestSlot(world.site(this.group), { machine: id, ignores: [] })) === undefined;
    await this.insist(ask);
    while (world.strikes("postponed", 0.3)) {
      await world.pause(world.dice.pick([60_000, 300_000]));
      await this.insist(ask);
    }
    for (const instance of this.instances)
      if (instance.state === "draining") this.checkSpare(instance, "reboots");
    await this.reboot();
    await this.insist(async () => Boolean(await returnSlot(world.site(this.group), id)));
    this.hasReported = true;
  }

  /** Its power is cut, so its records end with their lease, or are replaced after its start. */
  private async reboot(): Promise<void> {
    const { world } = this;
    const downMs = 1_000 + world.dice.below(3 * ttlMs);
    world.trace.event(`${this.id} reboots for ${downMs} ms`);
    this.isUp = false;
    if (downMs > ttlMs)
      world.after(ttlMs, () => this.instances.map((instance) => this.write(instance, undefined)));
    await world.pause(downMs);
    this.oldDrain = world.store.get(drainKey(this.id));
    this.hasRebooted = true;
    for (const instance of this.instances) instance.state = undefined;
    // Its services may start before or after its report.
    world.after(world.dice.below(3_000), () => {
      this.isUp = true;
    });
    await world.pause(world.dice.below(3_000));
  }

  private checkSpare({ service }: Instance, act: string): void {
    const others = service.instances.filter(({ machine }) => machine !== this);
    const spare = others.filter(({ state }) => state === "healthy").length;
    if (others.length > 0 && spare < service.minimum && service.sickMs < this.drainedMs - reactionMs)
      this.world.broken(
        "minimum",
        `${this.id} ${act}, and leaves ${service.name} ${spare} of ${service.minimum} instances`,
      );
  }

  private write(instance: Instance, state: Instance["state"]): void {
    const { name, minimum } = instance.service;
    const record = state && { hostName: this.id, state, reason: "", sinceMs: this.world.nowMs, minimum };
    instance.state = state;
    this.world.store.put(instanceKey(name, this.id, "host:80"), record && instanceValue(record));
    this.world.trace.event(`${name} on ${this.id} is ${state ?? "gone"}`);
  }

  /** Machines ask at the same instants, so that their decisions overlap. */
  private async insist(attempt: () => Promise<boolean>): Promise<void> {
    const { world } = this;
    while (!(await attempt().catch(noAnswer))) await world.pause(5_000 - (world.nowMs % 5_000));
  }
}

export function noAnswer(error: unknown): false {
  if (error instanceof Lost || error instanceof ConflictError) return false;
  throw error;
}
