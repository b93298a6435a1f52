/** A process on a simulated host, as its files, sockets and timers see it. */
import { Later } from "../../../../src/base/async/later.js";
import type { Dice } from "../../../support/dice.js";
import { SimulatedCrash } from "../../checks/violation.js";
import type { Owner, Scheduler } from "../../scheduler.js";
import type { File, Folder } from "./volume.js";

export interface ProcessDeps {
  readonly scheduler: Scheduler;
  readonly dice: Dice;
  /** The wall clock when the run begins. */
  readonly startMs: number;
  /** Gets each line of standard output and standard error. */
  readonly printed: (line: string) => void;
  /** Called after the process has deleted, replaced or truncated something. `old` is what it was before. */
  readonly removed: (path: string, old: File | Folder) => void;
}

/** The exit status after SIGKILL. */
export const killed = 137;

export class Process implements Owner {
  alive = true;
  readonly pausedUntilUs = 0;
  /** Resolves with the exit status. */
  readonly ended = new Later<number>();
  /** Its sockets, which close when it exits. */
  readonly handles = new Set<{ release(): void }>();
  /** It is killed just before this many further syncs, renames or deletions are done. */
  diskStepsLeft = Number.POSITIVE_INFINITY;

  constructor(readonly deps: ProcessDeps) {}

  after(delayUs: number, action: () => void): void {
    this.deps.scheduler.after(delayUs, this, () => {
      try {
        action();
      } catch (error) {
        if (!(error instanceof SimulatedCrash)) throw error;
      }
    });
  }

  /** Runs `work` after the time that a disk takes, unless the process exits before. */
  inPool<Result>(work: () => Result): Promise<Result> {
    return this.deps.scheduler.sleep(this.deps.dice.exponential(500), this).then(work);
  }

  beginDiskStep(): void {
    if (--this.diskStepsLeft > 0) return;
    this.end(killed);
    throw new SimulatedCrash("killed");
  }

  print(text: string | Uint8Array): void {
    if (!this.alive) return;
    for (const line of Buffer.from(text).toString().split("\n")) if (line !== "") this.deps.printed(line);
  }

  end(status: number): void {
    if (!this.alive) return;
    this.alive = false;
    for (const handle of this.handles) handle.release();
    this.ended.resolve(status);
  }
}
