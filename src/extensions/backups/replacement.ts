/**
 * Finds out whether a restored cluster has replaced this one while it was down. Old hosts that return would otherwise acknowledge writes
 * as a second cluster. The evidence is a series of backups that began after this cluster last had a quorum:
 *
 *   own ──────┤              ├──      replaced
 *                restored ──────
 *
 *   own ────────────────────────      a copy for a test: a peer, or the end of the own series, shows that this cluster kept running
 *                restored ──────
 *
 * Nothing is stored. A member looks after its start, and after each long time without a quorum. Writes wait for that look, but not for a
 * location that fails or hangs.
 */
import { atMost } from "../../base/async/at-most.js";
import type { EpochMs } from "../../base/brand.js";
import type { Logger } from "../../base/logger.js";
import type { Clock } from "../../core/ports/clock.js";
import type { BackupReport } from "../../core/ports/peer-rpcs.js";
import { areRelated, lastPromotionMs } from "../../core/timelines/precedence.js";
import { Catalog } from "./catalog.js";
import { caller } from "./cluster-backups.js";
import { endOfLog } from "./log-end.js";
import { type Identity, isSameTimeline, type Series, sharesMembers } from "./series.js";
import type { Archive } from "./storage/archive.js";

export type ReplacementReport = Pick<BackupReport, "servedMs" | "restoredMs">;

export interface ReplacementDeps {
  readonly archive: Archive;
  readonly clock: Pick<Clock, "nowMs" | "monotonicMs" | "every" | "after">;
  readonly logger: Logger;
  /** Undefined while the cluster is read-only. */
  readonly identity: () => Identity | undefined;
  /** When this member last had a quorum; 0: not since its start. */
  readonly confirmedMs: () => EpochMs;
  /** Returns the reports of the peers that answer. Never rejects. */
  readonly askPeers: () => Promise<readonly ReplacementReport[]>;
  /** Stops serving because of the cluster that was restored at this time, or resumes for undefined. */
  readonly setReplaced: (restoredMs: EpochMs | undefined) => void;
}

/** Lasts until the location has been read, or a peer has answered for the cluster. */
interface PendingCheck {
  /** The start of the check, on the monotonic clock. */
  readonly sinceMs: number;
  /** The error of the last attempt to read. */
  error?: Error;
}

const tickMs = 1_000;
/** A running member does not look after a shorter time without a quorum: a restore takes longer. */
const outageMsMin = 10_000;
/** A write waits this long for a location that does not answer. */
const holdMsMax = 10_000;
/** A cluster that has served this long without reading its location counts as running. */
const doubtMsMax = 60_000;

export class ReplacementCheck {
  /** When the newest restored cluster began, according to this member's location or to a peer. 0: there is none. */
  private restoredMs: EpochMs = 0;
  /** The last look that has found nothing. It says nothing about a store that has learned its timeline since. */
  private cleared: { readonly atMs: EpochMs; readonly timelines: Identity["timelines"] } | undefined;
  private doubt: PendingCheck | undefined;
  private running: Promise<void> | undefined;
  private readonly catalog: Catalog;
  private isStopped = false;
  private readonly stopTicks: () => void;

  /** `servedMs`: this cluster counts as running until then. */
  constructor(
    private servedMs: EpochMs,
    private readonly deps: ReplacementDeps,
  ) {
    this.catalog = new Catalog(deps.archive);
    this.stopTicks = deps.clock.every(tickMs, () => this.tick());
  }

  stop(): void {
    this.isStopped = true;
    this.stopTicks();
  }

  report(): ReplacementReport {
    return { servedMs: this.servedMs, restoredMs: this.restoredMs };
  }

  /** True if nothing can have replaced this cluster. Each write of a client comes here. */
  get isClear(): boolean {
    if (this.isFound) return false;
    const sinceMs = this.deps.clock.nowMs() - outageMsMin;
    if (this.servedMs > sinceMs) return true;
    const own = this.deps.identity();
    if (own === undefined) return true;
    return this.cleared?.timelines === own.timelines && this.cleared.atMs > sinceMs;
  }

  /** True if a restored cluster began after the last known sign of life of this one. */
  get isFound(): boolean {
    return this.restoredMs > this.servedMs && this.deps.identity() !== undefined;
  }

  /** Resolves with false if a write must be refused. Never rejects. */
  async admitsWrites(): Promise<boolean> {
    const { clock } = this.deps;
    const leftMs = holdMsMax - (this.doubt === undefined ? 0 : clock.monotonicMs() - this.doubt.sinceMs);
    if (leftMs > 0 && this.doubt?.error === undefined) await atMost(leftMs, this.settle(), clock);
    return !this.isFound;
  }

  /** A backup would hide the evidence, so it waits for the result. Errors: those of the location. */
  async admitsBackups(): Promise<boolean> {
    await this.settle();
    if (!this.isClear && !this.isFound && this.doubt?.error !== undefined) throw this.doubt.error;
    return !this.isFound;
  }

  /** A look that is under way may have begun before the peers could answer. */
  private async settle(): Promise<void> {
    if (!this.isClear) await this.running;
    if (!this.isClear) await this.look();
  }

  private tick(): void {
    const { clock, confirmedMs, setReplaced } = this.deps;
    const isOverdue = this.doubt !== undefined && clock.monotonicMs() - this.doubt.sinceMs > doubtMsMax;
    if (this.isClear || (isOverdue && !this.isFound && this.hasQuorum)) {
      this.servedMs = Math.max(this.servedMs, confirmedMs());
      this.doubt = undefined;
      setReplaced(undefined);
    } else void this.look();
  }

  private get hasQuorum(): boolean {
    return this.deps.confirmedMs() > this.deps.clock.nowMs() - outageMsMin;
  }

  /** Starts a check, or joins the running one. Only one runs at a time, because one that hangs on a disk occupies a thread. Never rejects. */
  private look(): Promise<void> {
    this.doubt ??= { sinceMs: this.deps.clock.monotonicMs() };
    this.running ??= this.examine(this.doubt).finally(() => {
      this.running = undefined;
    });
    return this.running;
  }

  private async examine(doubt: PendingCheck): Promise<void> {
    const { clock, logger, archive, askPeers, identity, setReplaced } = this.deps;
    // Without a quorum, the silent peers may be serving.
    const { hasQuorum } = this;
    const peers = await askPeers();
    // A peer that does not check has never stopped.
    const peersServedMs = peers.map(({ servedMs }) => servedMs ?? clock.nowMs());
    this.servedMs = Math.max(this.servedMs, ...peersServedMs);
    this.restoredMs = Math.max(this.restoredMs, ...peers.map(({ restoredMs = 0 }) => restoredMs));
    const own = identity();
    if (own !== undefined && !this.isClear && !this.isFound) {
      await this.read(own).catch((error: Error) => {
        if (doubt.error === undefined && !this.isStopped)
          logger.warn(caller, "cannot tell whether a restored cluster has replaced this one", {
            error,
            "backup-dir": archive.location,
          });
        doubt.error = error;
      });
    }
    if (!this.isFound) setReplaced(undefined);
    else if (hasQuorum) setReplaced(this.restoredMs);
  }

  private async read(own: Identity): Promise<void> {
    const { archive, clock } = this.deps;
    const all = await this.catalog.list(clock.nowMs()).catch((error: NodeJS.ErrnoException) => {
      if (error.code === "ENOENT" && error.path === archive.location) return [];
      throw error;
    });
    const owns = all.filter((series) => isSameTimeline(series, own));
    const restored = all.filter((series) => owns.some((one) => mayReplace(series, one)));
    const foundMs = Math.max(0, ...restored.map(({ sinceMs }) => sinceMs));
    const ends = await Promise.all(
      (foundMs > this.servedMs ? owns : []).map(({ backups }) => endOfLog(backups, archive)),
    );
    // Both at once: a recent `servedMs` alone would admit writes.
    this.servedMs = Math.max(this.servedMs, ...ends.map((end) => end?.timeMs ?? 0));
    this.restoredMs = Math.max(this.restoredMs, foundMs);
    this.doubt = undefined;
    this.cleared = { atMs: clock.nowMs(), timelines: own.timelines };
  }
}

/** Promotions have their own fencing, and --force-new-cluster keeps its data directory. */
function mayReplace(series: Series, own: Series): boolean {
  const isRestored =
    series.timelines.length > 1 && !sharesMembers(series, own) && !isSameTimeline(series, own);
  return (
    isRestored &&
    areRelated(series.timelines, own.timelines) &&
    lastPromotionMs(series.timelines) <= lastPromotionMs(own.timelines)
  );
}
