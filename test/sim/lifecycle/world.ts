/** What all hosts of a run share. */

import { Dice } from "../../support/dice.js";
import { Run } from "../runner/run.js";
import { Copies } from "./copies.js";
import type { SelfManagedOptions } from "./options.js";
import type { Runtime } from "./system/runtime.js";
import { Folder } from "./system/volume.js";

/** The first revision of a timeline follows the wall clock, more slowly from July 2027 on (core/timelines/first-revision.ts). */
const years = [2027, 2030] as const;

export class World extends Run<SelfManagedOptions> {
  /** For the choices of the operator. */
  readonly dice: Dice;
  readonly copies = new Copies();
  /** Every host mounts it. */
  readonly backups = new Folder();
  /** The number of acknowledged writes. */
  writes = 0;
  readonly startMs: number;

  constructor(
    options: SelfManagedOptions,
    readonly runtime: Runtime,
  ) {
    super(options);
    this.dice = Dice.of(options.seed, "operator");
    this.startMs = Date.UTC(
      options.timelines ? Dice.of(options.seed, "year").pick(years) : years[0],
      0,
      15,
      8,
    );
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
