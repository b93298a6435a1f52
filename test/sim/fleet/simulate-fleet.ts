/** One run of a fleet, from one seed: each machine wants to reboot once, while readers call the services. */
import { endReboots } from "../../../src/fleet/lock.js";
import { defaultSettings, readGroups, settingsKey } from "../../../src/fleet/rules/group.js";
import { airlockKey, airlockValue } from "../../../src/fleet/rules/semaphore.js";
import { inVirtualTime } from "../library/virtual-time.js";
import type { Outcome } from "../runner/simulator.js";
import { outsidePromises } from "../scheduler.js";
import { type Instance, Machine, noAnswer, registrarMs, type Service } from "./machine.js";
import type { FleetOptions } from "./options.js";
import { FleetWorld } from "./world.js";

const drainMs = 2_000;
/** A reader uses a list of addresses for this long. */
const cacheMs = 1_500;
const troubledMs = 240_000;
/** Enough for each machine to reboot alone, after a postponed reboot and a drain that nobody waits for. */
const calmMs = 1_200_000;

export function simulateFleet(options: FleetOptions): Promise<Outcome> {
  return outsidePromises(() => {
    const world = new FleetWorld(options);
    const { scheduler, dice } = world;
    const fleet = new Fleet(world);
    inVirtualTime(scheduler, { wallMs: 0, rate: 1, random: () => dice.below(1_000) / 1_000 }, () => {
      world.after(0, () => fleet.start());
      world.until(() => fleet.isDone, troubledMs * 1_000);
      world.isCalm = true;
      world.until(() => fleet.isDone, calmMs * 1_000);
    });
    fleet.judge();
    return world.outcome({ reboots: fleet.machines.filter(({ hasRebooted }) => hasRebooted).length });
  });
}

class Fleet {
  readonly machines: readonly Machine[];
  isDone = false;
  private readonly slots: ReadonlyMap<string, number>;
  private readonly services: readonly Service[];

  constructor(private readonly world: FleetWorld) {
    const { dice, options, store } = world;
    const groups = ["a", "b", "c"].slice(0, 1 + dice.below(3));
    this.slots = new Map(groups.map((name) => [name, 1 + dice.below(2)]));
    for (const [name, slots] of this.slots) {
      store.put(airlockKey(name), airlockValue({ slots, holders: [] }));
      store.put(settingsKey(name), JSON.stringify({ ...defaultSettings, drainMs }));
    }
    this.machines = Array.from(
      { length: options.machines },
      (_, at) => new Machine(world, `host${at}`, dice.pick(groups)),
    );
    this.services = Array.from({ length: 1 + dice.below(4) }, (_, at) => {
      const isBad = at === 0 && options.faults.includes("badUpdate");
      const chosen = this.machines.filter(() => isBad || dice.chance(0.4));
      // It can spare one machine, so each gets its turn.
      const minimum = 1 + dice.below(Math.max(1, chosen.length - 1));
      const service: Service = { name: `service${at}`, minimum, instances: [], isBad, sickMs: -Infinity };
      for (const machine of chosen) {
        const instance: Instance = { service, machine, isSick: false, state: undefined };
        for (const list of [service.instances, machine.instances]) list.push(instance);
      }
      return service;
    });
  }

  start(): void {
    const { world, machines } = this;
    const every = async (ms: number, act: () => unknown): Promise<never> => {
      for (; ; await world.pause(ms)) await act();
    };
    every(registrarMs, () => machines.map((machine) => machine.register())).catch(world.violated);
    every(0, () => this.call()).catch(world.violated);
    every(5_000, () => this.sicken()).catch(world.violated);
    every(2_000, () => this.lead()).catch(world.violated);
    for (const machine of machines) machine.update().catch(world.violated);
  }

  judge(): void {
    const { world, machines } = this;
    const updated = machines.filter(({ hasRebooted }) => hasRebooted).length;
    // Each slot is used once before the first machine is back.
    const slots = [...this.slots.values()].reduce((sum, count) => sum + count);
    if (!this.services[0]!.isBad && !this.isDone)
      world.broken(
        "turn",
        `${updated} of ${machines.length} machines have rebooted, or a slot is still held`,
      );
    if (this.services[0]!.isBad && (updated === 0 || updated > slots))
      world.broken("bad update", `it has reached ${updated} machines, with ${slots} slots`);
  }

  /** A reader resolves each service, and calls its instances until it resolves again. */
  private async call(): Promise<void> {
    const resolved = this.services.flatMap(({ instances }) =>
      instances.filter(({ state }) => state === "healthy"),
    );
    await this.world.pause(cacheMs);
    // A sick instance is out of discovery already, so its machine does not wait for readers.
    const failed = resolved.find(({ machine, isSick }) => !machine.isUp && !isSick);
    if (failed)
      this.world.broken("no failed call", `${failed.service.name} on ${failed.machine.id} does not answer`);
  }

  private sicken(): void {
    const { world } = this;
    for (const instance of this.services.flatMap(({ instances }) => instances)) {
      if (instance.isSick || instance.service.isBad || !world.strikes("sickness", 0.03)) continue;
      instance.isSick = true;
      instance.service.sickMs = world.nowMs;
      world.after(5_000 + world.dice.below(30_000), () => {
        instance.isSick = false;
      });
    }
  }

  /** What the leader does regularly. */
  private async lead(): Promise<void> {
    const { world, machines } = this;
    for (const name of this.slots.keys()) await endReboots(world.site(name)).catch(noAnswer);
    const isIdle = readGroups(world.store.pairs).groups.every(
      ({ semaphore }) => semaphore.holders.length === 0,
    );
    this.isDone = isIdle && machines.every(({ hasReported }) => hasReported);
  }
}
