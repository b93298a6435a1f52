/**
 * Notices another timeline, for live copies, services, locks and elections. While a client is disconnected, the store can be restored from
 * a backup or fail over. A revision may then mean something else than before, and a watch that resumes there would miss changes. So their
 * watches end with the connection, and the guard decides whether the keys that were read are still those of the store:
 *
 * - A few keys are read again at the follower's revision and compared. That is one small request, with any server.
 * - For more keys, quorate says whether that revision is part of its history. A data directory that was copied back keeps the id of its
 *   timeline, so the number of keys and the newest pair are compared too.
 * - etcd cannot say that. The first page is compared at once, and the others after a random delay, while events are applied. All values
 *   are compared, because a backup to which the same changes were made again can differ in a single one.
 */

import { onAbort } from "../../base/async/on-abort.js";
import { concatBytes, zeroByte } from "../../base/bytes.js";
import { pause } from "../../base/timers.js";
import type { KeyRange } from "../bytes.js";
import { GrpcCode, isClientError } from "../errors.js";
import { upToMs } from "../jitter.js";
import { clientLimits } from "../limits.js";
import { pagesOf } from "../services/pages.js";
import type { KeyStore, StoredChange } from "./key-store.js";
import { KnownTimeline } from "./known-timeline.js";
import type { LiveSource, SourceAnswer, SourceHeader, SourceRead, SourceTimeline } from "./live-source.js";

/** What a follower has of its range. */
interface FollowedState {
  readonly store: () => KeyStore;
  /** All changes up to this revision are in the store. */
  readonly revision: () => bigint;
}

/** "open": nothing differs so far, and `compareRest` decides. */
type Continuity = "same" | "other" | "open";

export class TimelineGuard {
  private readonly timeline: KnownTimeline;
  private clusterId = 0n;
  /** The first key that an unfinished comparison has not reached. */
  private cursor: Uint8Array | undefined;
  /** A part of the keys was last compared before the connection broke again. */
  isPartlyOld = false;
  /** Keys that have changed since the page on its way was requested. Undefined if there is no such page. */
  private touched: Set<string> | undefined;
  /** Callers that wait for the comparison. */
  private waiting = 0;
  private endDelay: (() => void) | undefined;

  constructor(
    private readonly source: Pick<LiveSource, "get" | "timeline">,
    private readonly range: KeyRange,
    private readonly state: FollowedState,
  ) {
    this.timeline = new KnownTimeline(source);
  }

  /** Call this before all keys are read, or old keys could get the id of a new timeline. Undefined if the server does not say it. */
  currentTimeline(signal: AbortSignal | undefined): Promise<SourceTimeline | undefined> {
    return this.timeline.current(signal);
  }

  /** All keys were read, with this header. `current`: from `currentTimeline`. */
  begin(header: SourceHeader, current: SourceTimeline | undefined): void {
    this.timeline.begin(header, current);
    this.clusterId = header.clusterId;
    this.cursor = undefined;
    this.isPartlyOld = false;
  }

  /**
   * A store has no timeline before its first write, and the keys may have been compared instead. Asks again, if that would save much.
   * `confirm` resolves if the watch is still connected afterwards, so that the answer is about its store.
   */
  nameLate(confirm: () => Promise<void>, signal: AbortSignal): void {
    if (this.isPartlyOld || this.isSmall) return;
    this.timeline.nameLate(() => confirm().then(() => !this.isPartlyOld), signal);
  }

  /** Call this when a new watch is accepted, before its events are applied. Errors: those of a read. */
  async check(signal: AbortSignal | undefined): Promise<Continuity> {
    const { timeline } = this;
    timeline.reconnected();
    if (this.isSmall || timeline.id === "") return this.compareFirstPage(signal);
    const reader = await this.readNewestPair(signal);
    if (reader === undefined) return "other";
    const revision = this.state.revision();
    const answer = await timeline.locate(revision, reader, signal);
    if (answer === undefined) return this.compareFirstPage(signal);
    if (answer.sharedRevision < revision) return "other";
    timeline.id = answer.timeline;
    this.clusterId = reader.clusterId;
    return "same";
  }

  /** Waits for a random time that grows with the keys, so that the clients of a member do not all compare at once. */
  async delay(over: AbortSignal): Promise<void> {
    if (this.waiting > 0) return;
    const { clientCompareBytesPerMs, clientCompareDelayMsMax } = clientLimits;
    const longestMs = Math.min(this.state.store().bytes / clientCompareBytesPerMs, clientCompareDelayMsMax);
    const ended = new AbortController();
    this.endDelay = () => ended.abort();
    const stopListening = onAbort(over, this.endDelay);
    await pause(upToMs(longestMs), ended.signal);
    stopListening();
  }

  /** No comparison is delayed until `work` is done. */
  urgently(work: Promise<void>): Promise<void> {
    this.waiting++;
    this.endDelay?.();
    return work.finally(() => this.waiting--);
  }

  /** Returns true if all keys are the same. Errors: those of a read; the next call resumes at the page that failed. */
  async compareRest(signal: AbortSignal | undefined): Promise<boolean> {
    if (this.cursor === undefined) this.isPartlyOld = false;
    const rest = { ...this.range, key: this.cursor ?? this.range.key };
    const paging = { sameRevision: false, pageBytes: clientLimits.clientComparePageBytes };
    const touched = new Set<string>();
    this.touched = touched;
    try {
      const pages = pagesOf(rest, paging, (key, read) => {
        touched.clear();
        return this.source.get(key, { ...read, revision: this.state.revision(), signal });
      });
      for await (const { kvs, more } of pages) {
        const store = this.state.store();
        if (!kvs.every((kv) => store.has(kv) || touched.has(store.keyOf(kv)))) return this.differs();
        if (more) this.cursor = concatBytes([kvs.at(-1)!.key, zeroByte]);
      }
      // Each key of the server is here. So with the same number of keys, none is here alone.
      const { size } = this.state.store();
      const all = await this.readAtRevision({ countOnly: true, signal });
      this.cursor = undefined;
      return all?.count === BigInt(size);
    } catch (error) {
      if (isClientError(error, GrpcCode.OutOfRange)) return this.differs();
      throw error;
    } finally {
      if (this.touched === touched) this.touched = undefined;
    }
  }

  /** Call this with each change that an event has made. */
  changed(changes: readonly StoredChange[]): void {
    if (this.touched !== undefined) for (const { key } of changes) this.touched.add(key);
  }

  private get isSmall(): boolean {
    return this.state.store().bytes <= clientLimits.clientSmallStateBytesMax;
  }

  private differs(): false {
    this.cursor = undefined;
    return false;
  }

  /** Returns the header of the answer if the server has as many keys, and the same newest pair. */
  private async readNewestPair(signal: AbortSignal | undefined): Promise<SourceHeader | undefined> {
    const store = this.state.store();
    const { revision, value } = store.newest()!;
    const keysOnly = value.length > clientLimits.clientSmallStateBytesMax;
    const newest = { minModRevision: revision, sortBy: "mod", order: "descend", limit: 1 } as const;
    const answer = await this.readAtRevision({ ...newest, keysOnly, signal });
    const kv = answer?.kvs[0];
    const isSame = kv?.modRevision === revision && (keysOnly || store.has(kv));
    return isSame && answer?.count === BigInt(store.size) ? answer.header : undefined;
  }

  private async compareFirstPage(signal: AbortSignal | undefined): Promise<Continuity> {
    const store = this.state.store();
    const page = await this.readAtRevision({ limit: clientLimits.clientFirstPageKeys, signal });
    if (page?.header?.clusterId !== this.clusterId || !page.kvs.every((kv) => store.has(kv))) return "other";
    // The keys may be equal on another timeline.
    this.timeline.id = "";
    this.isPartlyOld = page.more && this.cursor !== undefined;
    if (!page.more) return page.kvs.length === store.size ? "same" : "other";
    this.cursor ??= concatBytes([page.kvs.at(-1)!.key, zeroByte]);
    return "open";
  }

  /** Reads at the follower's revision; undefined if that is compacted, or the server does not have it. */
  private async readAtRevision(read: SourceRead): Promise<SourceAnswer | undefined> {
    const { key, rangeEnd } = this.range;
    try {
      return await this.source.get(key, { ...read, rangeEnd, revision: this.state.revision() });
    } catch (error) {
      if (isClientError(error, GrpcCode.OutOfRange)) return undefined;
      throw error;
    }
  }
}
