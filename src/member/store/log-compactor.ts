/** Compacts the log where the store is durable: flushes the store, writes a snapshot record, and drops old entries and segments. */
import type { LogArchive } from "../../core/ports/backups.js";
import type { SnapshotRecord } from "../../core/ports/durable-log.js";
import type { PartContext } from "../context.js";
import { News } from "../news.js";
import type { RaftOutput } from "../raft-output.js";
import type { StoreKeeper } from "./store-keeper.js";

/** Heartbeats between two compactions of a log that fills the disk and stays as large. Otherwise the next compaction needs no pause. */
const earlyCompactionTicks = 20;

interface LogCompactorDeps extends PartContext<"core" | "driver" | "log" | "logger" | "headroom" | "fail"> {
  readonly keeper: StoreKeeper;
  readonly output: RaftOutput;
  readonly archive: LogArchive;
}

export class LogCompactor {
  private isCompacting = false;
  private ticksToEarlyCompaction = 0;

  constructor(private readonly deps: LogCompactorDeps) {
    const { driver, archive } = deps;
    driver.on("behind", News.Upkeep, ({ logCompactionDue, trimDue }) => {
      if (logCompactionDue) this.compact();
      if (trimDue) driver.take({ type: "trim", archivedIndex: archive.archivedIndex });
    });
    driver.onTick(() => this.compactLargeLog());
  }

  /** Compacts the log before --snapshot-count if it fills the disk. */
  private compactLargeLog(): void {
    const { logIsLarge } = this.deps.headroom;
    this.ticksToEarlyCompaction = logIsLarge ? this.ticksToEarlyCompaction - 1 : 0;
    if (!logIsLarge || this.ticksToEarlyCompaction > 0) return;
    this.ticksToEarlyCompaction = earlyCompactionTicks;
    this.compact();
  }

  private compact(): void {
    if (this.isCompacting || !this.deps.keeper.readable) return;
    this.isCompacting = true;
    this.compactNow()
      .catch(this.deps.fail)
      .finally(() => {
        this.isCompacting = false;
      });
  }

  private async compactNow(): Promise<void> {
    const { core, driver, keeper, output, log, logger, archive } = this.deps;
    await keeper.flush();
    if (keeper.busy) return;
    const applied = keeper.store.durableApplied;
    await archive.beforeLogCompaction(applied.index);
    if (!keeper.readable) return;
    // The snapshot record needs the configuration at its index, but only the newest is kept. If that one is newer, a later turn compacts.
    if (applied.index < core.state.confStateIndex) return;
    const snapshotRecord: SnapshotRecord = { ...applied, confState: core.state.confState };
    await output.writeSnapshotRecord(snapshotRecord);
    driver.push({ type: "logCompacted", snapshotRecord, archivedIndex: archive.archivedIndex });
    await log.release();
    logger.info("member/store", "saved snapshot", { "snapshot-index": snapshotRecord.index });
  }
}
