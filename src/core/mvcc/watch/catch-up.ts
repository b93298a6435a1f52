/**
 * Serves watches from history, in slices. One walk over some revisions serves all watches that wait for them.
 *
 * Each round reads two slices. The first is for watches close to the present, so that a watch that lagged only
 * a little is soon live again. The second continues a sweep through older history. A sweep starts at the
 * oldest revision that any of the other watches needs, goes up to the present, and serves every watch that it
 * reaches. A watch that joins behind the sweep waits for the next one. So every watch is served within two
 * sweeps, and a sweep reads the history once, however many watches wait.
 *
 * The writes set the pace. After a turn with 100 new revisions, a step advances by 200, and then has the one round that every step has.
 * It does not make up for a slow client or disk, and does no more for more watches: that would take the time of the writes.
 *
 * A step sends a bounded number of answers. The other watches of its slices are postponed: they keep their events, and the next
 * steps serve them before any new slice is read. So the cost of one write grows linearly with the watches that get it.
 * It also bounds the bytes for each stream (step-quota.ts). A stream above its quota gets no new slice, and holds up no other.
 *
 * A slice is read when its revisions, and the pairs before them that watches want, are in memory (slice-fetcher.ts). Until then the
 * other slice continues.
 *
 * A watch becomes live without a gap, because slices end at revision borders. A watch gets all events of a
 * slice or none. When it has got them, its `next` is the revision after the slice. If that is above the
 * store's revision, nothing was committed in the meantime, and the watch is live.
 */

import { assert } from "../../../base/assert.js";
import type { Revision } from "../../../base/brand.js";
import { limits } from "../../../base/limits.js";
import type { MvccStore } from "../store.js";
import { EncodedEvents, type EventBatch } from "./event-batch.js";
import { readSlice, type WatchSource } from "./history-slice.js";
import type { LongBatch } from "./long-events.js";
import { SliceFetcher } from "./slice-fetcher.js";
import { StepQuota } from "./step-quota.js";
import type { Watch } from "./watch.js";
import { WatchIndex } from "./watch-index.js";
import { eventOptionsMask } from "./watch-options.js";

export interface CatchUpHost {
  /** Called when values have been fetched for the next step. */
  wake(): void;
  /** False if this step has sent enough answers. The next step then serves the watch. */
  maySend(): boolean;
  /** Called when the stream of the watch has no room. */
  park(watch: Watch): void;
  /** Called when the watch has received everything. */
  promote(watch: Watch): void;
  /** Called when the watch needs a revision that is compacted, or has seen one that is lost (gaps.ts). */
  endCompacted(watch: Watch, compactRevision: Revision): void;
}

/** The events of a slice for one group. With them, its watches have everything up to `to`. */
interface Delivery {
  readonly batch: EventBatch | LongBatch;
  readonly to: Revision;
}

/** Where the next slice near the present and the next slice of the sweep begin. */
interface Positions {
  readonly near: Revision | undefined;
  readonly far: Revision | undefined;
}

/** A turn of the event loop applies up to two batches, and each value is sent twice, the second time as prev_kv. One more slice gains on them. */
export const roundsPerStepMax = (2 * 2 * limits.applyBatchBytesMax) / limits.watchSliceBytes + 1;

export class CatchUp {
  readonly index = new WatchIndex();
  private readonly watches = new Set<Watch>();
  private readonly postponed = new Map<Watch, Delivery>();
  private sweep: Revision = 0;
  private readonly nearFetcher = new SliceFetcher(this.index, () => this.host.wake());
  private readonly farFetcher = new SliceFetcher(this.index, () => this.host.wake());

  constructor(private readonly host: CatchUpHost) {}

  get size(): number {
    return this.watches.size;
  }

  add(watch: Watch): void {
    this.index.add(watch);
    this.watches.add(watch);
  }

  remove(watch: Watch): void {
    this.index.remove(watch);
    this.watches.delete(watch);
    this.postponed.delete(watch);
  }

  /** The store was replaced. Events that were read from the old one may not be in its history. */
  forgetEvents(): void {
    this.postponed.clear();
  }

  /** The work of one turn. "waiting": nothing is to be done until `wake`. */
  step(source: WatchSource, newRevisions: number): "waiting" | undefined {
    const { store } = source;
    const quota = new StepQuota(newRevisions);
    if (!this.sendPostponed(store, quota)) return undefined;
    let next = this.positions(store, quota);
    let revisionsLeft = 2 * newRevisions;
    for (let rounds = 0; rounds < roundsPerStepMax; rounds++) {
      const revisions = this.round(source, next, quota);
      if (revisions === undefined) return this.postponed.size > 0 ? undefined : "waiting";
      if (this.postponed.size > 0 && !this.host.maySend()) return undefined;
      next = this.positions(store, quota);
      if (revisionsLeft <= 0) break;
      revisionsLeft -= revisions;
    }
    if (next.near !== undefined) this.nearFetcher.readAhead(source, next.near);
    if (next.far !== undefined) this.farFetcher.readAhead(source, next.far);
    return undefined;
  }

  /** Serves one slice near the present and one of the sweep. Returns the revisions of the shorter; undefined if neither is in memory. */
  private round(source: WatchSource, { near, far }: Positions, quota: StepQuota): number | undefined {
    const lengths: number[] = [];
    if (near !== undefined && this.nearFetcher.isFetched(source, near))
      lengths.push(this.slice(source, near, quota) + 1 - near);
    if (far !== undefined && this.farFetcher.isFetched(source, far)) {
      this.sweep = this.slice(source, far, quota) + 1;
      lengths.push(this.sweep - far);
    }
    return lengths.length === 0 ? undefined : Math.min(...lengths);
  }

  /** Returns false if the step has sent enough answers. */
  private sendPostponed(store: MvccStore, quota: StepQuota): boolean {
    for (const [watch, delivery] of this.postponed) {
      if (!quota.allows(watch.stream)) continue;
      if (!this.host.maySend()) return false;
      this.postponed.delete(watch);
      if (store.watchableFrom(watch.next) === watch.next && this.send(watch, delivery, quota))
        this.advance(watch, delivery.to, store);
    }
    return true;
  }

  private endCompacted(store: MvccStore): void {
    for (const watch of this.watches) {
      const from = store.watchableFrom(watch.next);
      if (watch.next === from) continue;
      if (watch.stream.behind) this.host.park(watch);
      else this.host.endCompacted(watch, from);
    }
  }

  /** First ends the watches that cannot continue: any slice may have brought one to a gap. */
  private positions(store: MvccStore, quota: StepQuota): Positions {
    this.endCompacted(store);
    const farMax = store.revision - limits.watchNearRevisions;
    let near: Revision | undefined;
    let ahead: Revision | undefined;
    let oldest: Revision | undefined;
    for (const { next, stream } of this.watches) {
      if (quota.exceeded.has(stream)) continue;
      if (next > farMax) {
        if (near === undefined || next < near) near = next;
        continue;
      }
      if (oldest === undefined || next < oldest) oldest = next;
      if (next >= this.sweep && (ahead === undefined || next < ahead)) ahead = next;
    }
    return { near, far: ahead ?? oldest };
  }

  /**
   * Serves all watches that wait for a revision of the slice that begins at `from`. Returns the slice's last
   * revision.
   */
  private slice(source: WatchSource, from: Revision, quota: StepQuota): Revision {
    const { batches, to } = readSlice(source, this.index, from);
    const exceeded = new Set(quota.exceeded);
    const isInSlice = (watch: Watch): boolean =>
      watch.next >= from && watch.next <= to && !this.postponed.has(watch) && !exceeded.has(watch.stream);
    for (const [{ watches }, batch] of batches) {
      const delivery = { batch, to };
      for (let at = watches.length - 1; at >= 0; at--) {
        const watch = watches[at]!;
        if (!isInSlice(watch) || watch.next > batch.lastRevision) continue;
        const { stream } = watch;
        if (stream.behind || (quota.allows(stream) && this.host.maySend())) this.send(watch, delivery, quota);
        else this.postponed.set(watch, delivery);
      }
    }
    for (const watch of this.watches) if (isInSlice(watch)) this.advance(watch, to, source.store);
    return to;
  }

  /** Returns false if the watch was parked instead. */
  private send(watch: Watch, { batch, to }: Delivery, quota: StepQuota): boolean {
    if (watch.stream.behind) {
      this.host.park(watch);
      return false;
    }
    const events = batch.eventsFor(watch.next, watch.options & eventOptionsMask);
    if (events === undefined) return true;
    // A long answer pauses its stream anyway.
    if (events instanceof EncodedEvents)
      quota.count(watch.stream, events.bytes, Math.min(events.count, to + 1 - watch.next));
    watch.stream.sendEvents(watch, events, to);
    return true;
  }

  /** The watch has received everything up to `to`. */
  private advance(watch: Watch, to: Revision, store: MvccStore): void {
    assert(watch.next <= to && to <= store.revision, "a watch moves forward, and not beyond the store");
    watch.next = to + 1;
    if (to === store.revision) this.host.promote(watch);
  }
}
