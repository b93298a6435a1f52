/** Notices that a segment after the newest snapshot is lost. No later write can be restored then, until there is a new snapshot. */
import type { Index } from "../../base/brand.js";
import type { Logger } from "../../base/logger.js";
import type { Clock } from "../../core/ports/clock.js";
import { caller } from "./cluster-backups.js";
import { LogChain } from "./log-chain.js";
import type { Archive } from "./storage/archive.js";
import type { BackupFiles } from "./storage/backup-files.js";

interface LogCheckDeps {
  readonly archive: Archive;
  readonly clock: Pick<Clock, "monotonicMs">;
  readonly logger: Logger;
}

/** A log that does not grow is checked this often, so that an idle cluster makes less than a request a minute. */
const idleMs = 3_600_000;

export class LogCheck {
  /** Describes the lost part of the log. It stays set until there is another snapshot. */
  problem: string | undefined;
  private last = { backup: "", index: 0, atMs: Number.NEGATIVE_INFINITY, paths: [] as string[] };

  constructor(private readonly deps: LogCheckDeps) {}

  /** `backups`: from the newest snapshot on. `index`: the log was archived up to here. Errors: those of the archive. */
  async run(backups: readonly BackupFiles[], index: Index): Promise<void> {
    const { archive, clock, logger } = this.deps;
    const { last } = this;
    const newest = backups[0]!;
    const paths = backups.flatMap(({ segments }) => segments.map(({ path }) => path));
    const now = { backup: newest.name, index, atMs: clock.monotonicMs(), paths };
    const isSame = now.backup === last.backup;
    if (!isSame) this.problem = undefined;
    if (this.problem !== undefined) return;
    if (newest.summary === undefined) {
      // The name of a plain file does not say where it ends, and the files of a day are too much to read.
      const gone = isSame ? last.paths.find((path) => !paths.includes(path)) : undefined;
      this.problem = gone && `${gone} is missing`;
    } else {
      if (isSame && index === last.index && now.atMs - last.atMs < idleMs) return;
      const chain = new LogChain(newest.summary.applied, backups, archive);
      for await (const _ of chain.outline());
      if (chain.lastIndex < index)
        this.problem = chain.problem ?? `the log from entry ${chain.lastIndex + 1} to ${index} is missing`;
    }
    this.last = now;
    if (this.problem !== undefined)
      logger.error(caller, "the archived log has lost a segment, so it needs a new snapshot", {
        reason: this.problem,
      });
  }
}
