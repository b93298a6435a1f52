/**
 * Finds out whether a member could save backups while another one does. Otherwise a wrong proxy, key or mount would show only when the
 * last member that works is gone, as at the end of a rolling upgrade. The check lists, writes, reads and deletes one small object, whose
 * name no release takes for a backup.
 */
import { utf8Bytes } from "../../base/bytes.js";
import type { Logger } from "../../base/logger.js";
import type { Clock } from "../../core/ports/clock.js";
import type { Archive } from "../../storage/backups/archive.js";
import { streamOf } from "../../storage/backups/object-store.js";
import { checkSpace } from "./check-space.js";
import { caller } from "./cluster-backups.js";
import { archiveLimits } from "./limits.js";

interface AccessCheckDeps {
  readonly archive: Archive;
  readonly dataId: string;
  readonly clock: Pick<Clock, "monotonicMs">;
  readonly logger: Logger;
}

/** Requests to a bucket cost money. Its client gives up after five silent connections of 15 s each, but one can be an accident. */
const paces = {
  directory: { intervalMs: 60_000, answerMsMax: archiveLimits.behindMsMax },
  bucket: { intervalMs: 600_000, answerMsMax: 20_000 },
} as const;
/** The wait after a failed check is as long as checks have failed, up to this time. */
const retryMsMax = 60_000;
const content = utf8Bytes("A quorate member has checked its access. You can delete this file.\n");

export class AccessCheck {
  /** True if the last check has succeeded, and nothing has failed since. */
  hasPassed = false;
  /** Resolves when the last check has ended. */
  ended: Promise<void> = Promise.resolve();
  /** All times are those of the monotonic clock. */
  private failure: { readonly text: string; readonly sinceMs: number } | undefined;
  private dueMs = Number.NEGATIVE_INFINITY;
  private running: { readonly sinceMs: number; isWanted: boolean } | undefined;
  private written: { readonly name: string; wasRead: boolean } | undefined;

  /** `recovered`: called when a check succeeds after one has failed. */
  constructor(
    private readonly deps: AccessCheckDeps,
    private readonly recovered: () => void,
  ) {}

  /** Why this member could not save; undefined if nothing is known against it. */
  get problem(): string | undefined {
    return this.failure?.text;
  }

  /** Only one check runs at a time, because one that hangs on a disk occupies a thread. */
  beginIfDue(): void {
    const { archive, clock } = this.deps;
    const sinceMs = clock.monotonicMs();
    if (this.running === undefined && sinceMs >= this.dueMs) {
      const running = { sinceMs, isWanted: true };
      this.running = running;
      this.ended = this.tryAccess()
        .then(
          () => void (running.isWanted && this.pass()),
          (error: Error) => void (running.isWanted && this.fail(error)),
        )
        .finally(() => {
          this.running = undefined;
        });
    }
    const isOverdue = sinceMs - (this.running?.sinceMs ?? sinceMs) > this.pace.answerMsMax;
    if (isOverdue && this.failure === undefined) this.fail(new Error(`${archive.location} does not answer`));
  }

  /** A backup has failed, so earlier checks prove nothing. */
  doubt(): void {
    this.hasPassed = false;
    this.written = undefined;
    if (this.failure === undefined) this.dueMs = Number.NEGATIVE_INFINITY;
  }

  /** The member needs no access now. A check that is under way has no result. */
  reset(): void {
    if (this.running !== undefined) this.running.isWanted = false;
    this.failure = undefined;
    this.doubt();
  }

  private get pace() {
    return this.deps.archive.disk === undefined ? paces.bucket : paces.directory;
  }

  private async tryAccess(): Promise<void> {
    const { archive, dataId } = this.deps;
    const { store } = archive;
    await checkSpace(archive, 0);
    const prefix = `access-check.${dataId}.`;
    const names = (await store.list({ prefix })).map(({ name }) => name);
    // A locked bucket refuses deletes, and perhaps overwrites. It must not gain an object with each check.
    let written = names.includes(this.written?.name ?? "") ? this.written : undefined;
    if (written === undefined) {
      const last = Math.max(0, ...names.map((name) => Number(name.slice(prefix.length)) || 0));
      written = { name: `${prefix}${last + 1}`, wasRead: false };
      await store.put(written.name, streamOf([content]), content.length);
      names.push(written.name);
      this.written = written;
    }
    // One that stays may have moved to cold storage since.
    if (!written.wasRead) for await (const _ of store.get(written.name));
    written.wasRead = true;
    // Backups work without the right to delete.
    await store.delete(names).catch(() => {});
  }

  private pass(): void {
    const { archive, clock, logger } = this.deps;
    this.hasPassed = true;
    this.dueMs = clock.monotonicMs() + this.pace.intervalMs;
    if (this.failure === undefined) return;
    this.failure = undefined;
    logger.info(caller, "this member can save backups again", { "backup-dir": archive.location });
    this.recovered();
  }

  private fail(error: Error): void {
    const { archive, clock, logger } = this.deps;
    const nowMs = clock.monotonicMs();
    if (this.failure?.text !== error.message)
      logger.error(caller, "this member cannot save backups", { error, "backup-dir": archive.location });
    const { sinceMs = nowMs } = this.failure ?? {};
    this.failure = { text: error.message, sinceMs };
    this.hasPassed = false;
    this.dueMs = nowMs + Math.min(nowMs - sinceMs, retryMsMax);
  }
}
