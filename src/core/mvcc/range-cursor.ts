/**
 * Reads a range in slices, all at one fixed revision. Later writes are not seen, because every revision that
 * existed at the start stays readable until a compaction passes it.
 *
 * There are two ways to read. In key order and without filters, the cursor walks the index slice by slice,
 * and the count and the limit say where it ends. If the range is sorted or filtered, the cursor first lists
 * the keys (listed-range.ts). Then it reads only the values that it returns.
 */
import { assert } from "../../base/assert.js";
import type { LeaseId, Revision } from "../../base/brand.js";
import { bytesToLatin1, emptyBytes, latin1ToBytes } from "../../base/bytes.js";
import { storeError } from "../../base/etcd/errors.js";
import { intervalOf, isSingleKey, type KeyInterval } from "../../base/key-interval.js";
import { limits } from "../../base/limits.js";
import { finish, type Steps } from "../../base/steps.js";
import { hasRevisionFilters } from "./checks.js";
import type { Hold } from "./held-revisions.js";
import type { KeyVisitor } from "./key-index.js";
import type { KeyRevision } from "./key-leaf.js";
import { encodeKeyValue, storedLease } from "./key-value.js";
import {
  type ListedItem,
  type Listing,
  listRange,
  type RangeSource,
  type ReadPosition,
} from "./listed-range.js";
import type { RangeResult } from "./range-result.js";
import { type RangeRequest, SortOrder, SortTarget } from "./requests.js";

/** The revision at which a range reads, and the one that its answer names. */
export interface RangeRevisions extends ReadPosition {
  /** The store's revision at the start. */
  readonly current: Revision;
}

/** Gets the pairs of a range one after the other. Their bytes share memory with the store: never write to them. */
export interface PairSink {
  take(pair: Uint8Array): void;
  /** Only in a sink that needs nothing but the lengths of the pairs. It is called in place of `take`. */
  takeSize?(bytes: number): void;
}

export class RangeCursor {
  /** Number of all keys in the range at its revision; limit and filters do not change it. Known from the start. */
  readonly count: number;
  /** True if `limit` cuts the answer. With filters this is known after the last slice, otherwise from the start. */
  more: boolean;
  /** The store's revision when the cursor was opened. */
  readonly revision: Revision;
  /** Of a sorted or filtered range, from its first slice on. */
  private listing: Listing | undefined;
  /** These items, of which `position` are done. Undefined if the index is walked. */
  private listed: readonly ListedItem[] | undefined;
  private position = 0;
  /** The part of the range that is still to be walked. */
  private rest: KeyInterval;
  /** Number of keys still to be returned. */
  private remaining: number;
  /** Set while compactions wait for this cursor. */
  private held: Hold | undefined;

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

  /** True if the keys are listed before the first pair is returned. */
  get isListed(): boolean {
    return !this.request.countOnly && !isInIndexOrder(this.request);
  }

  /**
   * Keeps the revision readable when a compaction passes it, until `release` or for limits.heldRevisionsMsMax. Call it in the
   * same step in which the cursor was opened.
   */
  hold(): void {
    this.held = this.source.held.hold(this.oldestMain);
  }

  release(): void {
    if (this.held !== undefined) this.source.held.release(this.held);
  }

  /** Returns a cursor that reads the same pairs again, from the first one on, under the same hold. */
  again(): RangeCursor {
    const cursor = new RangeCursor(this.source, this.request, this.revisions, this.count);
    cursor.held = this.held;
    cursor.listing = this.listing;
    if (this.listed !== undefined) cursor.useList(this.listed);
    return cursor;
  }

  /** Frees the list. Call it after the last slice, and read no more. A cursor from `again` then lists the keys anew. */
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
    if (this.source.compactedRevision > this.oldestMain && !this.isHeld) throw storeError("Compacted");
    if (this.listed === undefined && this.isListed && !this.listFurther()) return false;
    if (this.remaining === 0) return true;
    const { log, index } = this.source;
    const loadedBytesMax = log.loadedBytes + limits.sliceLoadedBytesMax;
    let bytesLeft = bytesMax;
    const give: KeyVisitor = (key, revision) => {
      bytesLeft -= this.give(sink, key, revision);
      return --this.remaining > 0 && bytesLeft > 0 && log.loadedBytes < loadedBytesMax;
    };
    if (this.listed === undefined) {
      const next = index.visit(this.rest, this.revisions.atMain, keysMax, give, this.revisions.subEnd);
      assert(
        next !== undefined || this.remaining === 0,
        "a range has as many keys as were counted at its revision",
      );
      if (next !== undefined) this.rest = { start: next, end: this.rest.end };
    } else {
      const end = this.position + keysMax;
      for (let goesOn = true; goesOn && this.position < end; ) {
        const { key, revision } = this.listed[this.position++]!;
        goesOn = give(key, revision);
      }
    }
    return this.remaining === 0;
  }

  /** Returns the bytes of the pair. */
  private give(sink: PairSink, key: string, revision: KeyRevision): number {
    const { source } = this;
    const { main, sub } = revision;
    if (this.request.keysOnly || sink.takeSize === undefined) {
      const pair = this.request.keysOnly ? withoutValue(source, key, revision) : source.log.read(main, sub);
      if (sink.takeSize === undefined) sink.take(pair);
      else sink.takeSize(pair.length);
      return pair.length;
    }
    const bytes = source.log.sizeOf(main, sub);
    sink.takeSize(bytes);
    return bytes;
  }

  /** Runs one step of the listing. Returns true after the last one. */
  private listFurther(): boolean {
    this.listing ??= listRange(this.source, this.request, this.revisions, this.count);
    const step = this.listing.steps.next();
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

  private get isHeld(): boolean {
    return this.held !== undefined && this.source.held.isHeld(this.held);
  }
}

/** Reads a whole range at once. For ranges that are known to be small. */
export function readRange(
  source: RangeSource,
  request: RangeRequest,
  revisions: RangeRevisions,
): RangeResult {
  if (isOfOneKey(request)) return readOne(source, request, revisions);
  return finish(readInSteps(source, request, revisions));
}

/** Reads a whole range. No compaction may pass its revision meanwhile. */
export function* readInSteps(
  source: RangeSource,
  request: RangeRequest,
  revisions: RangeRevisions,
): Steps<RangeResult> {
  if (isOfOneKey(request)) return readOne(source, request, revisions);
  const cursor = new RangeCursor(source, request, revisions);
  const kvs: Uint8Array[] = [];
  const sink: PairSink = { take: (pair) => void kvs.push(pair) };
  while (!cursor.nextInto(sink)) yield;
  return { kvs, more: cursor.more, count: cursor.count, revision: cursor.revision };
}

function isOfOneKey(request: RangeRequest): boolean {
  return isSingleKey(request) && !hasRevisionFilters(request);
}

/** Reads a single key. It needs no limit and no sorting. */
function readOne(source: RangeSource, request: RangeRequest, revisions: RangeRevisions): RangeResult {
  const key = bytesToLatin1(request.key);
  const found = source.index.get(key, revisions.atMain);
  const revision = revisions.current;
  if (found === undefined) return { kvs: [], more: false, count: 0, revision };
  if (request.countOnly) return { kvs: [], more: false, count: 1, revision };
  const kvs = [request.keysOnly ? withoutValue(source, key, found) : source.log.read(found.main, found.sub)];
  return { kvs, more: false, count: 1, revision };
}

/** True if the answer is a section of the index in its own order. */
function isInIndexOrder(request: RangeRequest): boolean {
  const { sortTarget, sortOrder } = request;
  if (hasRevisionFilters(request)) return false;
  return sortTarget === SortTarget.Key && sortOrder !== SortOrder.Descend;
}

/** Returns a pair for keys_only: the stored one with an empty value. */
function withoutValue(source: RangeSource, key: string, revision: KeyRevision): Uint8Array {
  return encodeKeyValue({
    key: latin1ToBytes(key),
    createRevision: revision.create,
    modRevision: revision.main,
    version: revision.version,
    value: emptyBytes,
    lease: leaseOf(source, key, revision),
  });
}

/** Returns the lease of a revision. Only an overwritten revision is read from the log, which may take a disk read. */
function leaseOf({ index, log, leased }: RangeSource, key: string, { main, sub }: KeyRevision): LeaseId {
  if (!leased.wasUsed) return 0n;
  return index.isNewest(key, main, sub) ? leased.leaseOf(key) : storedLease(log.read(main, sub));
}
