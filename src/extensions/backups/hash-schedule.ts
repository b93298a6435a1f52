/** When the saver adds the hash of its keys to the archived log, for `quorate backup verify`: after each snapshot, and then every hour. */
import type { Revision } from "../../base/brand.js";
import { StoreError } from "../../base/etcd/errors.js";
import type { HashResult } from "../../core/mvcc/compaction-hash.js";
import type { Clock } from "../../core/ports/clock.js";
import type { ArchivedLog, LogArchiver } from "./log-archiver.js";

export interface HashScheduleDeps {
  /** Hashes the keys at the current revision, as a restore has them. Errors: Unavailable while the store is being replaced, DamageError. */
  readonly hashKeys: () => Promise<HashResult>;
  readonly log: Pick<ArchivedLog, "revision">;
  readonly clock: Pick<Clock, "monotonicMs">;
}

/** A hash is a pass over all keys. */
const intervalMs = 3_600_000;

export class HashSchedule {
  private last: { readonly backup: string; readonly revision: Revision; readonly atMs: number } | undefined;
  private isHashing = false;

  constructor(
    private readonly archiver: Pick<LogArchiver, "backup" | "record">,
    private readonly deps: HashScheduleDeps,
  ) {}

  /** Each compaction restarts the hash, so this may take any time. Errors: DamageError. */
  async recordDue(): Promise<void> {
    const { log, clock, hashKeys } = this.deps;
    const { last } = this;
    const { backup } = this.archiver;
    if (backup === undefined || this.isHashing) return;
    const now = { backup, revision: log.revision, atMs: clock.monotonicMs() };
    if (last?.backup === backup) {
      // The hash of a new cluster's empty store shows nothing.
      const isDue = last.revision === 1 || now.atMs - last.atMs >= intervalMs;
      if (!isDue || last.revision === now.revision) return;
    }
    this.last = now;
    this.isHashing = true;
    try {
      this.archiver.record(await hashKeys());
    } catch (error) {
      if (!(error instanceof StoreError)) throw error;
      this.last = undefined;
    } finally {
      this.isHashing = false;
    }
  }
}
