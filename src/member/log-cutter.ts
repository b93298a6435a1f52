/** Cuts the log where the store is durable: flushes the store, marks that place in the log, and drops old entries and segments. */
import type { LogArchive } from "../core/ports/backups.js";
import type { LogMark } from "../core/ports/durable-log.js";
import type { Ground } from "./ground.js";
import type { RaftOutput } from "./raft-output.js";
import type { StoreKeeper } from "./store-keeper.js";

/** Heartbeats between two cuts of a log that fills the disk and stays as large. Otherwise the next cut needs no pause. */
const earlyCutTicks = 20;

export interface LogCutterDeps extends Ground<"core" | "driver" | "log" | "logger" | "room" | "fail"> {
  readonly keeper: StoreKeeper;
  readonly output: RaftOutput;
  readonly archive: LogArchive;
}

export class LogCutter {
  private isCutting = false;
  private ticksToEarlyCut = 0;

  constructor(private readonly deps: LogCutterDeps) {
    const { driver, archive } = deps;
    driver.on("behind", ({ cutDue, trimDue }) => {
      if (cutDue) this.cut();
      if (trimDue) driver.take({ type: "trim", archivedIndex: archive.archivedIndex });
    });
    driver.onTick(() => this.cutLargeLog());
  }

  /** Cuts the log before --snapshot-count if it fills the disk. */
  private cutLargeLog(): void {
    const { logIsLarge } = this.deps.room;
    this.ticksToEarlyCut = logIsLarge ? this.ticksToEarlyCut - 1 : 0;
    if (!logIsLarge || this.ticksToEarlyCut > 0) return;
    this.ticksToEarlyCut = earlyCutTicks;
    this.cut();
  }

  private cut(): void {
    if (this.isCutting || !this.deps.keeper.readable) return;
    this.isCutting = true;
    this.cutNow()
      .catch(this.deps.fail)
      .finally(() => {
        this.isCutting = false;
      });
  }

  private async cutNow(): Promise<void> {
    const { core, driver, keeper, output, log, logger, archive } = this.deps;
    await keeper.flush();
    if (keeper.busy) return;
    const applied = keeper.store.durableApplied;
    await archive.beforeCut(applied.index);
    if (!keeper.readable) return;
    // The mark needs the configuration at its index, but only the newest is kept. If that one is newer, a later turn cuts.
    if (applied.index < core.state.confStateIndex) return;
    const mark: LogMark = { ...applied, confState: core.state.confState };
    await output.writeMark(mark);
    driver.push({ type: "cut", mark, archivedIndex: archive.archivedIndex });
    await log.release();
    logger.info("member/store", "saved snapshot", { "snapshot-index": mark.index });
  }
}
