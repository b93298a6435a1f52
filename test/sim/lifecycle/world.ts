/** What all hosts of a run share. */

import { Dice } from "../../support/dice.js";
import { Run } from "../runner/run.js";
import { Copies } from "./copies.js";
import type { SelfManagedOptions } from "./options.js";
import type { Runtime } from "./system/runtime.js";
import { Folder } from "./system/volume.js";

export class World extends Run<SelfManagedOptions> {
  /** For the choices of the operator. */
  readonly dice: Dice;
  readonly copies = new Copies();
  /** Every host mounts it. */
  readonly backups = new Folder();

  constructor(
    options: SelfManagedOptions,
    readonly runtime: Runtime,
  ) {
    super(options);
    this.dice = Dice.of(options.seed, "operator");
  }

  pause(seconds: number): Promise<void> {
    return new Promise((resolve) => this.scheduler.after(seconds * 1e6, undefined, resolve));
  }

  /** Asks up to `tries` times, with a pause of a second. */
  async soon(tries: number, isReached: () => Promise<boolean>): Promise<boolean> {
    for (let left = tries; left > 0; left--) {
      if (await isReached()) return true;
      await this.pause(1);
    }
    return false;
  }
}
