/** Time, chance and the store of one run. */
import type { LockSite } from "../../../src/fleet/lock.js";
import { readGroup } from "../../../src/fleet/rules/group.js";
import { MemoryFleetStore } from "../../fleet/memory-store.js";
import { Dice } from "../../support/dice.js";
import { Violation } from "../checks/violation.js";
import { Run } from "../runner/run.js";
import type { FleetOptions } from "./options.js";
import { withBug } from "./planted-bugs.js";

/** A request ends without an answer. */
export class Lost extends Error {}

export class FleetWorld extends Run<FleetOptions> {
  readonly dice = Dice.of(this.options.seed, "world");
  readonly store = new MemoryFleetStore((ms, fire) => this.after(ms, fire));
  /** The faults are over. A bad update stays. */
  isCalm = false;

  get nowMs(): number {
    return Math.floor(this.scheduler.nowUs / 1_000);
  }

  after(ms: number, fire: () => void): void {
    this.scheduler.after(ms * 1_000, undefined, fire);
  }

  pause(ms: number): Promise<void> {
    return new Promise((resolve) => this.after(ms, resolve));
  }

  strikes(fault: FleetOptions["faults"][number], chance: number): boolean {
    return !this.isCalm && this.options.faults.includes(fault) && this.dice.chance(chance);
  }

  broken(check: string, text: string): void {
    this.violated(new Violation(check, text));
  }

  /** The view of one request. Each of its calls takes time in both directions, so requests interleave. */
  site(group: string): LockSite {
    const { store } = this;
    const call = async <Result>(effect: () => Promise<Result>): Promise<Result> => {
      await this.travel();
      const result = await effect();
      await this.travel();
      return result;
    };
    const site: LockSite = {
      store: {
        read: (prefix) => call(() => store.read(prefix)),
        page: (start, end, limit) => call(() => store.page(start, end, limit)),
        commit: (change) => call(() => store.commit(change)),
      },
      group: (pairs) => readGroup(group, pairs, undefined)!,
      nowMs: () => this.nowMs,
      heldForMs: () => 0,
      voters: async () => [],
      pause: async (ms) => {
        await this.pause(ms);
        if (this.strikes("deadRequest", 0.2)) throw new Lost();
      },
    };
    return withBug(site, this.options.bug);
  }

  private async travel(): Promise<void> {
    await this.pause(this.dice.below(20));
    if (this.strikes("lostAnswer", 0.01)) throw new Lost();
  }
}
