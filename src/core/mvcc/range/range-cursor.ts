/**
 * Reads a range in slices, all at one fixed revision. Later writes are not seen, because every revision that
 * existed at the start stays readable until a compaction passes it.
 *
 * There are two ways to read. In key order and without filters, the cursor walks the index slice by slice,
 * and the count and the limit say where it ends. If the range is sorted or filtered, the cursor first lists
 * the keys (listed-range.ts). Then it reads only the values that it returns. A slice ends at a value that is not in
 * memory (read-ahead.ts).
 */
import { assert } from "../../../base/assert.js";
import { finish, type Steps, type Wait, waitIn } from "../../../base/async/steps.js";
import type { Revision } from "../../../base/brand.js";
import { bytesToLatin1, copyBytes, emptyBytes } from "../../../base/bytes.js";
import { intervalOf, isSingleKey, type KeyInterval } from "../../../base/collections/key-interval.js";
import { storeError } from "../../../base/etcd/errors.js";
import { limits } from "../../../base/limits.js";
import { hasRevisionFilters } from "../checks.js";
import type { Fetch, KeyId, RevisionId } from "../contract.js";
import { fetchOne } from "../fetch-values.js";
import type { KeyVisitor } from "../key-index/key-index.js";
import type { KeyRevision } from "../key-index/key-revisions.js";
import { encodeKeyValue, storedLease } from "../key-value.js";
import { type RangeRequest, SortOrder, SortTarget } from "../requests.js";
import type { Hold } from "./held-revisions.js";
import {
  type ListedItem,
  type Listing,
  listRange,
  type RangeSource,
  type ReadPosition,
} from "./listed-range.js";
import type { RangeResult } from "./range-result.js";
import { type RangePosition, ReadAhead } from "./read-ahead.js";

/** The revision at which a range reads, and the one that its answer names. */
export interface RangeRevisions extends ReadPosition {
  /** The store's revision at the start. */
  readonly current: Revision;
}

/** Gets the pairs of a range one after the other. Their bytes share memory with the store: never write to them. */
export interface PairSink {
  take(pair: Uint8Array): void;
  /** Replaces `take` for bytes that are valid only during the call. Without it, `take` gets a copy. */
  takeBorrowed?(pair: Uint8Array): void;
  /** Only a sink that needs nothing but the lengths of the pairs has this. It is called in place of `take`. */
  takeSize?(bytes: number): void;
}

export class RangeCursor {
  /** Number of all keys in the range at its revision; limit and filters do not change it. Known from the start. */
  readonly count: number;
  /** True if `limit` cuts the answer. With filters this is known after the last slice, otherwise from the start. */
  more: boolean;
  /** The store's revision when the cursor was opened. */
  readonly revision: Revision;
  /** The listing of a sorted or filtered range, from its first slice on. */
  private listing: Listing | undefined;
  /** Its items. Undefined if the index is walked. */
  private listed: readonly ListedItem[] | undefined;
  /** The part of the range that is still to be walked. */
  private rest: KeyInterval;
  /** Number of keys still to be returned. */
  private remaining: number;
  /** Set while compactions wait for this cursor. */
  private held: Hold | undefined;
  /** Shared with the cursors from `again`, of which one is read at a time. */
  private ahead: ReadAhead | undefined;

  constructor(
    private readonly source: RangeSource,
    private readonly request: RangeRequest,
    private readonly revisions: RangeRevisions,
    /** If it is known: after many keys were deleted, it takes long to count those before. */
    count?: number,
  ) {
    this.revision = revisions.current;
    this.rest = intervalOf(request);
    this.count = count ?? source.index.count(this.rest, revisions.atMain);
    const { limit } = request;
    this.more = !request.countOnly && limit > 0 && this.count > limit;
    this.remaining = request.countOnly ? 0 : this.more ? limit : this.count;
  }

  /** Memory that the list of a sorted or filtered range takes or will take. It may grow with each slice. */
  get listBytes(): number {
    return this.listing?.size.bytes ?? 0;
  }

  /** What to wait for before the next slice, which otherwise blocks on the disk. */
  get waitsFor(): Wait | undefined {
    return this.listing?.waitsFor ?? this.ahead?.waitsFor;
  }

  /** The part of its pairs that it has returned, from 0 to 1. */
  get readPart(): number {
    return 1 - this.remaining / (this.more ? this.request.limit : (this.listed?.length ?? this.count));
  }

  /** True if the keys are listed before the first pair is returned. */
  get isListed(): boolean {
    return !this.request.countOnly && !isInIndexOrder(this.request);
  }

  /**
   * Keeps the revision readable when a compaction passes it, until `release` or as long as the compaction waits
   * (held-revisions.ts). Call it in the same step in which the cursor was opened.
   */
  hold(): void {
    this.held = this.source.held.hold(this.oldestMain);
  }

  release(): void {
    if (this.held !== undefined) this.source.held.release(this.held);
    this.ahead?.release();
  }

  /** Returns a cursor that reads the same pairs again, from the first one on, under the same hold. */
  again(): RangeCursor {
    const cursor = new RangeCursor(this.source, this.request, this.revisions, this.count);
    cursor.held = this.held;
    this.ahead?.release();
    this.ahead = new ReadAhead(this.source.log);
    cursor.ahead = this.ahead;
    cursor.listing = this.listing;
    if (this.listed !== undefined) cursor.useList(this.listed);
    return cursor;
  }

  /** Frees the list. Call it after the last slice, and read no more. A cursor from `again` then lists the keys again. */
  dropList(): void {
    assert(this.remaining === 0, "a list is dropped after its last item");
    this.listing = undefined;
    this.listed = undefined;
  }

  /**
   * Gives the next pairs to `sink`: at most `keysMax`, and about `bytesMax`.
   * Returns true after the last pair. A slice may be empty before that. Errors: Compacted, if a compaction
   * has passed the cursor's revision since it was opened.
   */
  nextInto(
    sink: PairSink,
    keysMax: number = limits.sliceKeysMax,
    bytesMax: number = limits.sliceBytesMax,
  ): boolean {
    const isHeld = this.renewHold();
    if (this.source.compactedRevision > this.oldestMain && !isHeld) throw storeError("Compacted");
    if (this.listed === undefined && this.isListed && !this.listFurther()) return false;
    if (this.remaining === 0) return true;
    let bytesLeft = bytesMax;
    let missing: string | undefined;
    const give: KeyVisitor = (id, revision) => {
      const bytes = this.give(sink, id, revision);
      if (bytes === undefined) {
        missing = this.source.index.keyOf(id);
        return false;
      }
      bytesLeft -= bytes;
      return --this.remaining > 0 && bytesLeft > 0;
    };
    const next = this.visit({ key: this.rest.start, remaining: this.remaining }, keysMax, give);
    assert(
      next !== undefined || this.remaining === 0,
      "a range has as many keys as were counted at its revision",
    );
    if (next !== undefined) this.rest = { start: missing ?? next, end: this.rest.end };
    if (this.remaining === 0) this.ahead?.release();
    return this.remaining === 0;
  }

  /** Visits the pairs from a position on, as `KeyIndex.visit`. In a list, keys are not needed to continue. */
  private visit(from: RangePosition, keysMax: number, visitor: KeyVisitor): string | undefined {
    const { listed, revisions } = this;
    if (listed === undefined) {
      const rest = { start: from.key, end: this.rest.end };
      return this.source.index.visit(rest, revisions.atMain, keysMax, visitor, revisions.subEnd);
    }
    const first = (this.more ? this.request.limit : listed.length) - from.remaining;
    for (let at = first; at < first + keysMax; at++)
      if (!visitor(listed[at]!.id, listed[at]!.revision)) break;
    return "";
  }

  /** Returns the bytes of the pair; undefined if it must be fetched first. */
  private give(sink: PairSink, id: KeyId, revision: KeyRevision): number | undefined {
    if (this.request.keysOnly) return this.giveKey(sink, id, revision);
    const { log } = this.source;
    const { main, sub } = revision;
    if (sink.takeSize !== undefined) {
      const bytes = log.sizeOf(main, sub) ?? this.borrow(sink, id, revision)?.length;
      if (bytes !== undefined) sink.takeSize(bytes);
      return bytes;
    }
    const cached = log.peek(main, sub);
    if (cached !== undefined) {
      sink.take(cached);
      return cached.length;
    }
    const borrowed = this.borrow(sink, id, revision);
    if (borrowed === undefined) return undefined;
    if (sink.takeBorrowed === undefined) sink.take(copyBytes(borrowed));
    else sink.takeBorrowed(borrowed);
    return borrowed.length;
  }

  /** The same for keys_only. */
  private giveKey(sink: PairSink, id: KeyId, revision: KeyRevision): number | undefined {
    const { source } = this;
    let stored: Uint8Array | undefined;
    if (needsStoredLease(source, id, revision)) {
      stored = source.log.peek(revision.main, revision.sub) ?? this.borrow(sink, id, revision);
      if (stored === undefined) return undefined;
    }
    const pair = withoutValue(source, id, revision, stored);
    if (sink.takeSize === undefined) sink.take(pair);
    else sink.takeSize(pair.length);
    return pair.length;
  }

  private borrow(sink: PairSink, id: KeyId, revision: RevisionId): Uint8Array | undefined {
    this.ahead ??= new ReadAhead(this.source.log);
    const key = (): string => this.source.index.keyOf(id);
    return this.ahead.borrow(revision, this.remaining, key, (fetch, from) =>
      this.fillWindow(sink, fetch, from),
    );
  }

  /** Adds the values that `give` will need. */
  private fillWindow(sink: PairSink, fetch: Fetch, from: RangePosition): RangePosition {
    const { source } = this;
    let { remaining } = from;
    const next = this.visit(from, limits.sliceKeysMax, (id, revision) => {
      const { main, sub } = revision;
      const isNeeded = this.request.keysOnly
        ? needsStoredLease(source, id, revision)
        : sink.takeSize === undefined || source.log.sizeOf(main, sub) === undefined;
      if (isNeeded) fetch.add(main, sub);
      return --remaining > 0 && !fetch.isFull;
    });
    return { key: next ?? "", remaining };
  }

  /** Runs one step of the listing. Returns true after the last one. */
  private listFurther(): boolean {
    this.listing ??= listRange(this.source, this.request, this.revisions, this.count);
    const step = this.listing.steps.next();
    this.listing.waitsFor = step.done === true ? undefined : waitIn(step.value);
    if (step.done !== true) return false;
    this.useList(step.value);
    return true;
  }

  private useList(listed: readonly ListedItem[]): void {
    const { limit } = this.request;
    this.listed = listed;
    this.more = limit > 0 && listed.length > limit;
    this.remaining = this.more ? limit : listed.length;
  }

  /** A read between two writes of a revision also needs the keys as they were before that revision. */
  private get oldestMain(): Revision {
    const { atMain, subEnd } = this.revisions;
    return subEnd === undefined ? atMain : atMain - 1;
  }

  private renewHold(): boolean {
    return this.held !== undefined && this.source.held.renew(this.held);
  }
}

/** Reads a whole range at once, and may block on the disk. For ranges that are known to be small. */
export function readRange(
  source: RangeSource,
  request: RangeRequest,
  revisions: RangeRevisions,
): RangeResult {
  const atOnce = readAtOnce(source, request, revisions);
  return atOnce === undefined || "isOver" in atOnce
    ? finish(readInSteps(source, request, revisions))
    : atOnce;
}

/** Reads a whole range. No compaction may pass its revision meanwhile. */
export function* readInSteps(
  source: RangeSource,
  request: RangeRequest,
  revisions: RangeRevisions,
): Steps<RangeResult> {
  const atOnce = readAtOnce(source, request, revisions);
  if (atOnce !== undefined && !("isOver" in atOnce)) return atOnce;
  const cursor = new RangeCursor(source, request, revisions);
  const kvs: Uint8Array[] = [];
  const sink: PairSink = { take: (pair) => void kvs.push(pair) };
  while (!cursor.nextInto(sink)) yield cursor.waitsFor;
  return { kvs, more: cursor.more, count: cursor.count, revision: cursor.revision };
}

/** Reads a single key, which needs no limit and no sorting, or returns the fetch of its value. Undefined for other ranges. */
export function readAtOnce(
  source: RangeSource,
  request: RangeRequest,
  revisions: RangeRevisions,
): RangeResult | Wait | undefined {
  if (!isSingleKey(request) || hasRevisionFilters(request)) return undefined;
  const key = bytesToLatin1(request.key);
  const found = source.index.get(key, revisions.atMain);
  const revision = revisions.current;
  if (found === undefined) return { kvs: [], more: false, count: 0, revision };
  if (request.countOnly) return { kvs: [], more: false, count: 1, revision };
  const needsStored = !request.keysOnly || needsStoredLease(source, source.index.idOf(key), found);
  const stored = needsStored ? source.log.peek(found.main, found.sub) : undefined;
  if (needsStored && stored === undefined) return fetchOne(source.log, found);
  const kvs = [request.keysOnly ? withoutValue(source, source.index.idOf(key), found, stored) : stored!];
  return { kvs, more: false, count: 1, revision };
}

/** True if the answer is a section of the index in its own order. */
function isInIndexOrder(request: RangeRequest): boolean {
  const { sortTarget, sortOrder } = request;
  if (hasRevisionFilters(request)) return false;
  return sortTarget === SortTarget.Key && sortOrder !== SortOrder.Descend;
}

/** Returns a pair for keys_only: the stored one with an empty value. `stored` is given if `needsStoredLease`. */
function withoutValue(
  { index, leased }: RangeSource,
  id: KeyId,
  revision: KeyRevision,
  stored: Uint8Array | undefined,
): Uint8Array {
  return encodeKeyValue({
    key: index.keyBytes(id),
    createRevision: revision.create,
    modRevision: revision.main,
    version: revision.version,
    value: emptyBytes,
    lease: stored === undefined ? leased.leaseOf(id) : storedLease(stored),
  });
}

/** True if only the stored pair knows the lease of a revision, because it was overwritten. */
function needsStoredLease({ index, leased }: RangeSource, id: KeyId, { main, sub }: KeyRevision): boolean {
  if (!leased.wasUsed) return false;
  const newest = index.newest(id);
  return newest.main !== main || newest.sub !== sub;
}
