/**
 * Finds out whether a member could save backups while another one does. Otherwise a wrong proxy, key or mount would show only when the
 * last member that works is gone, as at the end of a rolling upgrade. The check lists, writes, reads and deletes one small object, whose
 * name no release takes for a backup.
 */

import { atMost } from "../../base/async/at-most.js";
import { utf8Bytes } from "../../base/bytes.js";
import type { Logger } from "../../base/logger.js";
import type { Clock } from "../../core/ports/clock.js";
import { checkSpace } from "./check-space.js";
import { caller } from "./cluster-backups.js";
import { archiveLimits } from "./limits.js";
import { type BackupProblem, problemOf } from "./problem.js";
import type { Archive } from "./storage/archive.js";
import { streamOf } from "./storage/object-store.js";

interface AccessCheckDeps {
  readonly archive: Archive;
  readonly dataId: string;
  readonly clock: Pick<Clock, "monotonicMs" | "after">;
  /** Fails if this member would save plaintext beside encrypted backups. */
  readonly checkEncryption: () => Promise<void>;
  readonly logger: Logger;
}

/** Requests to a bucket cost money. Its client gives up after five silent connections of 15 s each, but one can be an accident. */
const paces = {
  directory: { intervalMs: 60_000, answerMsMax: archiveLimits.behindMsMax },
  bucket: { intervalMs: 600_000, answerMsMax: 20_000 },
} as const;
/** The wait after a failed check is as long as checks have failed, up to this time. */
const retryMsMax = 60_000;
/** An operator waits for a proof. The first request to a bucket also loads its client. */
const proofMsMax = 8_000;
const content = utf8Bytes("A quorate member has checked its access. You can delete this file.\n");

export class AccessCheck {
  /** True if the last check has succeeded, and nothing has failed since. */
  hasPassed = false;
  /** Resolves when the last check has ended. */
  ended: Promise<unknown> = Promise.resolve();
  /** All times are those of the monotonic clock. */
  private failure: (BackupProblem & { readonly sinceMs: number }) | undefined;
  private dueMs = Number.NEGATIVE_INFINITY;
  private running: { readonly sinceMs: number; isWanted: boolean } | undefined;
  private written: { readonly name: string; wasRead: boolean } | undefined;

  /** `recovered`: called when a check succeeds after one has failed. */
  constructor(
    private readonly deps: AccessCheckDeps,
    private readonly recovered: () => void,
  ) {}

  /** Why this member could not save; undefined if nothing is known against it. */
  get problem(): BackupProblem | undefined {
    return this.failure;
  }

  /** Starts a check if one is due. Only one runs at a time, because one that hangs on a disk occupies a thread. */
  beginIfDue(): void {
    const nowMs = this.deps.clock.monotonicMs();
    if (this.running === undefined && nowMs >= this.dueMs) void this.begin();
    if (nowMs - (this.running?.sinceMs ?? nowMs) > this.pace.answerMsMax) this.failAsSilent();
  }

  /** Checks now, with a new object. Returns the problem; undefined if there is none. */
  async prove(): Promise<string | undefined> {
    let result: { readonly error: Error | undefined } | undefined;
    const check = async (): Promise<void> => {
      while (this.running !== undefined) await this.ended;
      this.written = undefined;
      result = { error: await this.begin() };
    };
    await atMost(proofMsMax, check(), this.deps.clock);
    if (result !== undefined) return result.error?.message;
    this.failAsSilent();
    return this.problem?.text;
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

  /** Resolves with the error, also if the member no longer wants the result. */
  private begin(): Promise<Error | undefined> {
    const running = { sinceMs: this.deps.clock.monotonicMs(), isWanted: true };
    this.running = running;
    const end = (error: Error | undefined): Error | undefined => {
      this.running = undefined;
      if (!running.isWanted) return error;
      if (error === undefined) this.pass();
      else this.fail(error);
      return error;
    };
    const result = this.tryAccess().then(() => end(undefined), end);
    this.ended = result;
    return result;
  }

  private failAsSilent(): void {
    if (this.failure === undefined) this.fail(new Error(`${this.deps.archive.location} does not answer`));
  }

  private async tryAccess(): Promise<void> {
    const { archive, dataId } = this.deps;
    const { store } = archive;
    await checkSpace(archive, 0);
    await this.deps.checkEncryption();
    const prefix = `access-check.${dataId}.`;
    const names = await store.list({ prefix });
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
    this.failure = { ...problemOf(error), sinceMs };
    this.hasPassed = false;
    this.dueMs = nowMs + Math.min(nowMs - sinceMs, retryMsMax);
  }
}
