/**
 * Lists the keys of a range that is sorted or filtered. There may be millions, so this takes many steps. Each one looks at
 * some keys and sorts them (base/collections/step-sort.ts). If the answer has a limit, only items that can be in it are kept.
 */

import type { Steps, Wait } from "../../../base/async/steps.js";
import type { Revision } from "../../../base/brand.js";
import { compareBytes, emptyBytes, withoutBlock } from "../../../base/bytes.js";
import { intervalOf, type KeyInterval } from "../../../base/collections/key-interval.js";
import { StepSort } from "../../../base/collections/step-sort.js";
import { storeError } from "../../../base/etcd/errors.js";
import { limits } from "../../../base/limits.js";
import { hasRevisionFilters, isDefaultOrdering } from "../checks.js";
import type { KeyId, RevisionLog } from "../contract.js";
import { fetchValues } from "../fetch-values.js";
import type { KeyIndex, KeyVisitor } from "../key-index/key-index.js";
import type { KeyRevision } from "../key-index/key-revisions.js";
import type { LeasedKeys } from "../key-index/leased-keys.js";
import { storedValue } from "../key-value.js";
import { type RangeRequest, SortOrder, SortTarget } from "../requests.js";
import type { HeldRevisions } from "./held-revisions.js";

/** The state that a range reads. */
export interface ReadPosition {
  readonly atMain: Revision;
  /** A range inside the transaction that writes `atMain` sees the writes before this sub-revision. */
  readonly subEnd?: number | undefined;
}

export interface ListedItem {
  readonly id: KeyId;
  readonly revision: KeyRevision;
}

export interface Listing {
  /** Returns the items in the order of the answer. If it has a limit, one more item than that shows that there are more. */
  readonly steps: Steps<readonly ListedItem[]>;
  readonly size: ListSize;
  /** What its last step has yielded. */
  waitsFor?: Wait | undefined;
}

/** Heap of an item: two objects, and its place in a run and in the merged run. */
const itemBytes = 160;
/** The same for the array that holds its value. */
const valueArrayBytes = 200;
/** A sort with a limit keeps runs of up to so many times its items. */
const runsKept = 3;

/** Estimates the memory that a listing needs. It is known from the start, except for filters and values. */
class ListSize {
  private items = 0;
  private valueBytes = 0;
  private largestValueBytes = 0;

  constructor(
    private readonly itemsExpected: number,
    private readonly itemsMax: number,
  ) {}

  get bytes(): number {
    const keptMax = runsKept * this.itemsMax;
    const items = Math.min(Math.max(this.items, this.itemsExpected), keptMax);
    return items * itemBytes + Math.min(this.valueBytes, items * this.largestValueBytes);
  }

  add({ value }: Item): void {
    this.items++;
    if (value === emptyBytes) return;
    this.valueBytes += valueArrayBytes + value.length;
    this.largestValueBytes = Math.max(this.largestValueBytes, valueArrayBytes + value.length);
  }
}

interface Item extends ListedItem {
  /** Ascends with the keys. */
  readonly rank: number;
  /** Empty unless the range is sorted by values. */
  readonly value: Uint8Array;
}

interface ListPlan extends ReadPosition {
  readonly interval: KeyInterval;
  /** Keys to look at, from the start of the interval on. */
  readonly keysMax: number;
  readonly itemsMax: number;
  readonly compare: (a: Item, b: Item) => number;
}

/** `count` keys of the range exist at `position`. */
export function listRange(
  source: RangeSource,
  request: RangeRequest,
  position: ReadPosition,
  count: number,
): Listing {
  const plan = planOf(source.index, request, position, count);
  const size = new ListSize(hasRevisionFilters(request) ? 0 : count, plan.itemsMax);
  return { steps: list(source, request, plan, size), size };
}

function planOf(
  index: KeyIndex,
  request: RangeRequest,
  { atMain, subEnd }: ReadPosition,
  count: number,
): ListPlan {
  const interval = intervalOf(request);
  const itemsMax = request.limit > 0 ? request.limit + 1 : Number.POSITIVE_INFINITY;
  const keysMax = Number.POSITIVE_INFINITY;
  const plan = { interval, atMain, subEnd, keysMax, itemsMax, compare: orderOf(request) };
  if (hasRevisionFilters(request)) return plan;
  // The last keys are found by rank, without a look at the others.
  const hasRanks = subEnd === undefined && index.hasSameKeysSince(atMain);
  if (request.sortTarget === SortTarget.Key && hasRanks && count > itemsMax) {
    const end =
      interval.end === undefined ? index.live : index.count({ start: "", end: interval.end }, atMain);
    return { ...plan, interval: { start: index.keyAtRank(end - itemsMax), end: interval.end } };
  }
  // With order None, etcd reads only limit + 1 keys and sorts those. So the answer may lack the smallest items.
  return isDefaultOrdering(request) ? { ...plan, keysMax: itemsMax } : plan;
}

function* list(
  { index, log }: RangeSource,
  request: RangeRequest,
  plan: ListPlan,
  size: ListSize,
): Listing["steps"] {
  const { interval, atMain, subEnd, keysMax, itemsMax, compare } = plan;
  const sort = new StepSort({ compare, itemsMax });
  const needsValues = request.sortTarget === SortTarget.Value;
  let keys = 0;
  for (let from: string | undefined = interval.start; from !== undefined;) {
    const run: Item[] = [];
    const rest: KeyInterval = { ...interval, start: from };
    const position = { atMain, subEnd, keysMax: Math.min(limits.sliceKeysMax, keysMax - keys) };
    const fetchedEnd: string | undefined = needsValues
      ? yield* fetchValues({ index, log }, rest, { ...position, purpose: "client" }, (_id, revision) =>
          passesFilters(request, revision),
        )
      : undefined;
    let bytesLeft = limits.sliceBytesMax;
    const take: KeyVisitor = (id, revision) => {
      if (passesFilters(request, revision)) {
        const value = needsValues
          ? withoutBlock(storedValue(log.read(revision.main, revision.sub)))
          : emptyBytes;
        const item = { id, revision, rank: keys, value };
        run.push(item);
        size.add(item);
        bytesLeft -= value.length;
      }
      return ++keys < keysMax && bytesLeft > 0;
    };
    from =
      index.visit({ ...rest, end: fetchedEnd ?? rest.end }, atMain, limits.sliceKeysMax, take, subEnd) ??
      fetchedEnd;
    yield* sort.add(run);
    if (keys >= keysMax) break;
    if (from !== undefined) yield;
  }
  return yield* sort.finish();
}

function passesFilters(request: RangeRequest, { main, create }: KeyRevision): boolean {
  const { minModRevision, maxModRevision, minCreateRevision, maxCreateRevision } = request;
  if (maxModRevision !== 0 && main > maxModRevision) return false;
  if (minModRevision !== 0 && main < minModRevision) return false;
  if (maxCreateRevision !== 0 && create > maxCreateRevision) return false;
  return minCreateRevision === 0 || create >= minCreateRevision;
}

/** Items that are equal in the target stay in key order, in which they are listed. Order None is ascending. */
function orderOf({ sortOrder, sortTarget }: RangeRequest): ListPlan["compare"] {
  const sign = sortOrder === SortOrder.Descend ? -1 : 1;
  switch (sortTarget) {
    case SortTarget.Key:
      return sign === 1 ? () => 0 : (a, b) => b.rank - a.rank;
    case SortTarget.Version:
      return (a, b) => sign * (a.revision.version - b.revision.version);
    case SortTarget.Create:
      return (a, b) => sign * (a.revision.create - b.revision.create);
    case SortTarget.Mod:
      return (a, b) => sign * (a.revision.main - b.revision.main);
    case SortTarget.Value:
      return (a, b) => sign * compareBytes(a.value, b.value);
    default:
      // checks.ts refuses other targets before the request is proposed.
      throw storeError("InvalidSortOption");
  }
}

/** The parts of the store that a range reads from. */
export interface RangeSource {
  readonly index: KeyIndex;
  readonly log: RevisionLog;
  readonly leased: LeasedKeys;
  readonly compactedRevision: Revision;
  readonly held: HeldRevisions;
}
