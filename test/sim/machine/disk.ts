/**
 * The disk of one machine. It stays when a process dies. It has
 *
 * - the files of the Raft log: sectors of 512 bytes behind a page cache,
 * - their directory, whose changes need their own sync,
 * - other files, behind the same page cache,
 * - the store, as an ordered store in memory with files for large blocks, and others that may take its place.
 *
 * If a process is killed, everything it wrote remains. After a power failure, any subset of the unsynced sectors and
 * directory changes remains.
 */

import type { Dice } from "../../support/dice.js";
import type { Coverage } from "../checks/coverage.js";
import { DiskFailure } from "../checks/violation.js";
import type { DiskConditions } from "./simulated-blocks.js";
import { Directory } from "./simulated-files.js";
import { SimulatedStore } from "./simulated-store.js";

export class SimulatedDisk {
  log = new Directory();
  files = new Directory();
  readonly conditions: DiskConditions = { syncUs: 200, delayUs: () => 0, full: false, failSync: false };
  store = new SimulatedStore(this.conditions);
  /** A received image that is just replacing the store. After a crash, either of them may be in use. */
  switchingTo: SimulatedStore | undefined;
  /** Complete stores beside the one in use, by their ids (next-stores.ts). */
  nextStores = new Map<string, SimulatedStore>();
  /** Set if the data was damaged, to the kind of damage. Only then may a process stop with a DamageError. */
  damaged: string | undefined;
  private failed = false;

  constructor(
    readonly dice: Dice,
    private readonly coverage: Coverage,
  ) {}

  /** Throws DiskFailure if the disk is full, or if a sync has failed before. */
  checkSpace(): void {
    if (this.failed) throw new DiskFailure("the disk failed before");
    if (!this.conditions.full) return;
    this.coverage.hit("disk/full");
    throw new DiskFailure("ENOSPC: no space left on device");
  }

  /** Throws DiskFailure if this sync fails. Then it is unknown which of the unsynced data is on disk. */
  checkSync(): void {
    if (!this.conditions.failSync) return;
    this.conditions.failSync = false;
    this.failed = true;
    this.coverage.hit("disk/fsync failed");
    throw new DiskFailure("EIO: fdatasync failed");
  }

  /** The time that the next sync takes. */
  syncUs(): number {
    if (this.conditions.syncUs > 10_000) this.coverage.hit("disk/slow");
    return this.conditions.syncUs * (0.5 + this.dice.exponential(0.5)) + this.conditions.delayUs("log");
  }

  /**
   * Called when the process died. If `power` is true, the page cache is lost too. The dead process can still write until
   * its current event ends, but only to the old files and the old store, which no process reads again.
   */
  crash(power: boolean): void {
    const { dice, coverage } = this;
    // After a failed sync the kernel may have dropped the pages. This is the same as after a power failure.
    this.log = this.log.afterCrash(power || this.failed, dice);
    if (this.log.reverted.lost.some((name) => name.endsWith(".wal"))) coverage.hit("log/rename lost");
    if (this.log.reverted.back.length > 0) coverage.hit("log/unlink lost");
    this.files = this.files.afterCrash(power || this.failed, dice);
    if (this.switchingTo !== undefined && dice.chance(0.5)) this.store = this.switchingTo;
    this.switchingTo = undefined;
    this.store = this.store.afterCrash(power || this.failed, dice);
    this.nextStores = new Map(
      [...this.nextStores].map(([id, store]) => [id, store.afterCrash(power || this.failed, dice)]),
    );
    this.failed = false;
    this.conditions.failSync = false;
  }
}
