/** Brings into memory what `readSlice` needs: revisions, and the pairs before them that watches want. One fetch is under way at a time. */

import type { Wait } from "../../../base/async/steps.js";
import type { Revision } from "../../../base/brand.js";
import { limits } from "../../../base/limits.js";
import type { Fetch } from "../contract.js";
import { storedKey } from "../key-value.js";
import { revisionBefore, type WatchSource } from "./history-slice.js";
import type { WatchIndex } from "./watch-index.js";

/**
 * So many fetches are enough for the revisions of a slice, and for some megabytes of pairs before them. A larger revision blocks on the disk
 * for the rest.
 */
const fetchesOfSliceMax = 8;

/** Where a walk ends once it has seen enough. A slice needs whole revisions, but no walk exceeds `limits.watchStepWritesMax`. */
type WalkEnd = "after the revision" | "at once";

export class SliceFetcher {
  private fetch: Wait | undefined;
  /** The start of the last slice that was asked for, and how many fetches it has waited for. */
  private from: Revision = 0;
  private waits = 0;
  /** The last revision seen whose previous pair was not in memory. Beyond it nothing looks ahead for them: writes usually fetch them. */
  private missed: Revision = 0;

  constructor(
    private readonly index: WatchIndex,
    private readonly fetched: () => void,
  ) {}

  /** False if the slice that begins at `from` must wait until `fetched` is called. */
  isFetched(source: WatchSource, from: Revision): boolean {
    if (from !== this.from) this.waits = 0;
    this.from = from;
    if (this.waits > 0 && this.isFetching) return false;
    const isMissing = this.waits < fetchesOfSliceMax && this.isMissing(source, from);
    if (isMissing) this.start(source, from, "after the revision");
    const mustWait = isMissing && this.isFetching;
    this.waits = mustWait ? this.waits + 1 : 0;
    return !mustWait;
  }

  /** Fetches for the slices from `from` on, so that the disk works while the first of them are sent. */
  readAhead(source: WatchSource, from: Revision): void {
    this.start(source, from, "at once");
  }

  private get isFetching(): boolean {
    return this.fetch?.isOver === false;
  }

  private start(source: WatchSource, from: Revision, end: WalkEnd): void {
    if (this.isFetching) return;
    const bytes = Math.max(source.shares.fetchBytesMax, limits.watchSliceBytes);
    this.fetch = source.history.fetchHistory(from, bytes);
    // The pairs before later writes lie in the history that has been read.
    if (this.fetch !== undefined && !this.index.wantAny) source.history.evictHistory(from);
    if (from <= this.missed) this.fetch ??= this.missingPrevious(source, from, bytes, end);
    this.fetch?.whenOver(this.fetched);
  }

  private isMissing(source: WatchSource, from: Revision): boolean {
    const bytes = limits.watchSliceBytes;
    const fetch =
      source.history.fetchHistory(from, bytes) ??
      this.missingPrevious(source, from, bytes, "after the revision");
    return fetch !== undefined;
  }

  /** A fetch, not yet started, of previous pairs for `bytesMax` of history, which is in memory. Undefined if none is missing. */
  private missingPrevious(
    { store, history }: WatchSource,
    from: Revision,
    bytesMax: number,
    end: WalkEnd,
  ): Wait | undefined {
    const { index } = this;
    if (!index.wantAny) return undefined;
    const { log } = store;
    let fetch: Fetch | undefined;
    let last = from;
    let records = 0;
    let bytes = 0;
    history.walk(from, ({ main, keyValue }) => {
      if (records >= limits.watchStepWritesMax) return false;
      const isFull = records >= limits.sliceKeysMax || bytes >= bytesMax;
      if (main > store.revision || (isFull && (main !== last || end === "at once"))) return false;
      last = main;
      records++;
      bytes += keyValue.length;
      const key = storedKey(keyValue);
      const previous = index.wantsPrevious(key) ? revisionBefore(store, key, main) : undefined;
      const pair = previous && log.peek(previous.main, previous.sub);
      // They count towards the size of a slice.
      if (end === "after the revision") bytes += pair?.length ?? 0;
      if (previous === undefined || pair !== undefined) return true;
      this.missed = main;
      fetch ??= log.fetch("member");
      fetch.add(previous.main, previous.sub);
      return !fetch.isFull;
    });
    return fetch;
  }
}
