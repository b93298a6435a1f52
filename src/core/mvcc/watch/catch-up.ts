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
 *
 * After each answer of the sweep, a watch of few keys skips to its next event (next-event.ts). A wider search would cost more than the answer.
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
import type { EventBatch } from "./event-batch.js";
import { readSlice, type WatchSource } from "./history-slice.js";
import type { LongBatch } from "./long-events.js";
import { nextEventRevision, skippingKeysMax } from "./next-event.js";
import { SliceFetcher } from "./slice-fetcher.js";
import type { Watch } from "./watch.js";
import { WatchIndex } from "./watch-index.js";
import { eventOptionsMask } from "./watch-options.js";

interface CatchUpHost {
  /** Called when values have been fetched for the next step. */
  wake(): void;
  /** False if this step has sent enough answers. The next step then serves the watch. */
  maySend(): boolean;
  /** Called when the stream of the watch has no room. */
  park(watch: Watch): void;
  /** Called when the watch has received everything. */
  promote(watch: Watch): void;
  /** Called when the watch needs a revision that is compacted, or has reached a gap (gaps.ts). */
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
    if (!this.sendPostponed(store)) return undefined;
    let next = this.positions(store);
    let revisionsLeft = 2 * newRevisions;
    for (let rounds = 0; rounds < roundsPerStepMax; rounds++) {
      const revisions = this.round(source, next);
      if (revisions === undefined) return "waiting";
      if (this.postponed.size > 0) return undefined;
      next = this.positions(store);
      if (revisionsLeft <= 0) break;
      revisionsLeft -= revisions;
    }
    if (next.near !== undefined) this.nearFetcher.readAhead(source, next.near);
    if (next.far !== undefined) this.farFetcher.readAhead(source, next.far);
    return undefined;
  }

  /** Serves one slice near the present and one of the sweep. Returns the revisions of the shorter; undefined if neither is in memory. */
  private round(source: WatchSource, { near, far }: Positions): number | undefined {
    const lengths: number[] = [];
    if (near !== undefined && this.nearFetcher.isFetched(source, near))
      lengths.push(this.slice(source, near) + 1 - near);
    if (far !== undefined && this.farFetcher.isFetched(source, far)) {
      this.sweep = this.slice(source, far) + 1;
      lengths.push(this.sweep - far);
    }
    return lengths.length === 0 ? undefined : Math.min(...lengths);
  }

  /** Returns false if some are left for the next step. */
  private sendPostponed(store: MvccStore): boolean {
    for (const [watch, delivery] of this.postponed) {
      if (!this.host.maySend()) return false;
      this.postponed.delete(watch);
      if (store.watchableFrom(watch.next) === watch.next) this.send(watch, delivery, store);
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
  private positions(store: MvccStore): Positions {
    this.endCompacted(store);
    const farMax = store.revision - limits.watchNearRevisions;
    let near: Revision | undefined;
    let ahead: Revision | undefined;
    let oldest: Revision | undefined;
    for (const { next } of this.watches) {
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
  private slice(source: WatchSource, from: Revision): Revision {
    const { batches, to } = readSlice(source, this.index, from);
    const isInSlice = (watch: Watch): boolean =>
      watch.next >= from && watch.next <= to && !this.postponed.has(watch);
    for (const [{ watches }, batch] of batches) {
      const delivery = { batch, to };
      for (let at = watches.length - 1; at >= 0; at--) {
        const watch = watches[at]!;
        if (!isInSlice(watch) || watch.next > batch.lastRevision) continue;
        if (watch.stream.behind || this.host.maySend()) this.send(watch, delivery, source.store);
        else this.postponed.set(watch, delivery);
      }
    }
    for (const watch of this.watches) if (isInSlice(watch)) this.advance(watch, to, source.store);
    return to;
  }

  /** Parks the watch instead, if its stream has no room. */
  private send(watch: Watch, { batch, to }: Delivery, store: MvccStore): void {
    if (watch.stream.behind) {
      this.host.park(watch);
      return;
    }
    const events = batch.eventsFor(watch.next, watch.options & eventOptionsMask);
    if (events !== undefined) watch.stream.sendEvents(watch, events, to);
    // A failed send ends the stream.
    if (watch.state !== "catchUp") return;
    const isFar = store.revision - to > limits.watchNearRevisions;
    const next = isFar ? nextEventRevision(store, watch, to + 1, skippingKeysMax) : to + 1;
    this.advance(watch, next - 1, store);
  }

  /** The watch has received everything up to `to`. */
  private advance(watch: Watch, to: Revision, store: MvccStore): void {
    assert(watch.next <= to && to <= store.revision, "a watch moves forward, and not beyond the store");
    watch.next = to + 1;
    if (to === store.revision) this.host.promote(watch);
  }
}
