/**
 * The ranges of a transaction that are too long for one step. Each is read at one revision, after the transaction: first its
 * pairs are measured, slice by slice. Then the answer reads them again while it is sent (long-answer.ts).
 *
 * A range of a transaction that writes reads at its position among the writes: in "put a, get a to z, put b" at revision 8, the get sees
 * 8.0 and not 8.1. The old pairs of a put or a delete are a range right before it.
 */

import { assert } from "../../base/assert.js";
import type { Wait } from "../../base/async/steps.js";
import type { Revision } from "../../base/brand.js";
import { bytesToLatin1, copyBytes } from "../../base/bytes.js";
import { intervalOf, isSingleKey, type KeySpan } from "../../base/collections/key-interval.js";
import { limits } from "../../base/limits.js";
import { pairFields } from "./encode.js";
import type { KeyIndex } from "./key-index/key-index.js";
import type { RangeSource } from "./range/listed-range.js";
import { PairMeter } from "./range/long-answer.js";
import { RangeCursor, type RangeRevisions } from "./range/range-cursor.js";
import { UnreadPairs } from "./range/unread-pairs.js";
import type { RangeRequest } from "./requests.js";
import type { LateRange, ResponseOp, TxnResult } from "./results.js";
import type { TxnPlan } from "./txn-plan.js";

/** A range request, or a write that returns the old pairs. */
type ReadRange = KeySpan & Partial<Pick<RangeRequest, "countOnly">>;

/** Copies the keys of a range that is read later: the log may have dropped their entry by then. */
function withOwnKeys(request: RangeRequest): RangeRequest {
  return { ...request, key: copyBytes(request.key), rangeEnd: copyBytes(request.rangeEnd) };
}

export function lateRange(source: RangeSource, request: RangeRequest, revisions: RangeRevisions): LateRange {
  const late = new RangeCursor(source, withOwnKeys(request), revisions);
  return { late, more: late.more, count: late.count, revision: revisions.current };
}

/** The result of a plan that only reads, with all ranges to be read later. */
export function lateTxn(source: RangeSource, plan: TxnPlan, current: Revision): TxnResult {
  const responses = rangesOf(plan).map((request): ResponseOp => {
    const atMain = request.revision > 0 ? request.revision : current;
    return { kind: "range", result: lateRange(source, request, { atMain, current }) };
  });
  return { succeeded: plan.succeeded, responses, revision: current };
}

/** Even a short range may load a block from disk, which takes as long as reading so many keys. */
const keysOfRangeMin = 50;

export class TxnReading {
  private readonly meters = new Map<RangeCursor, PairMeter>();
  /** The next one is the last. */
  private readonly unmeasured: RangeCursor[];
  /** Memory of the largest list of a sorted or filtered range so far. Only one list exists at a time. */
  listBytes = 0;

  /** Call it in the same step in which the transaction ran, and `release` when the answer is sent. */
  constructor(private readonly txn: TxnResult) {
    this.unmeasured = [...lateCursors(txn)].reverse();
    for (const cursor of this.unmeasured) {
      cursor.hold();
      this.meters.set(cursor, new PairMeter());
    }
  }

  get revision(): Revision {
    return this.txn.revision;
  }

  /** What to wait for before the next `measure`. */
  get waitsFor(): Wait | undefined {
    return this.unmeasured.at(-1)?.waitsFor;
  }

  /** Measures the next pairs. Returns true after the last ones. */
  measure(): boolean {
    const { unmeasured, meters } = this;
    for (let keysLeft: number = limits.sliceKeysMax; keysLeft > 0 && unmeasured.length > 0;) {
      const cursor = unmeasured.at(-1)!;
      const isDone = cursor.nextInto(meters.get(cursor)!, limits.sliceKeysMax, Number.POSITIVE_INFINITY);
      this.listBytes = Math.max(this.listBytes, cursor.listBytes);
      if (!isDone) return false;
      // With several ranges, each list is made again when its pairs are sent.
      if (meters.size > 1) cursor.dropList();
      unmeasured.pop();
      keysLeft -= Math.max(cursor.count, keysOfRangeMin);
    }
    return unmeasured.length === 0;
  }

  /** Call it when everything is measured. */
  result(): TxnResult {
    assert(this.unmeasured.length === 0, "an answer begins after all its pairs are measured");
    return this.measured(this.txn);
  }

  release(): void {
    for (const cursor of this.meters.keys()) cursor.release();
  }

  private measured(txn: TxnResult): TxnResult {
    const responses = txn.responses.map((response): ResponseOp => {
      if (response.kind === "txn") return { kind: "txn", result: this.measured(response.result) };
      if (response.kind === "range" && response.result.late !== undefined) {
        const { late, count, revision } = response.result;
        const unread = this.unread(late, pairFields.range);
        return { kind: "range", result: { unread, more: late.more, count, revision } };
      }
      if (response.kind === "deleteRange" && response.result.late !== undefined) {
        const { late, deleted, revision } = response.result;
        const unread = this.unread(late, pairFields.deleteRange);
        return { kind: "deleteRange", result: { unread, deleted, revision } };
      }
      if (response.kind === "put" && response.result.late !== undefined) {
        const { late, revision } = response.result;
        return {
          kind: "put",
          result: { unread: this.unread(late, pairFields.put), prevKv: undefined, revision },
        };
      }
      return response;
    });
    return { ...txn, responses };
  }

  private unread(late: RangeCursor, field: number): UnreadPairs {
    return new UnreadPairs(late.again(), this.meters.get(late)!.bytes, field);
  }
}

/** True if the answer takes many steps: it has pairs that are to be read later, or very many parts. */
export function isLongResult(txn: TxnResult): boolean {
  return txn.responses.length > limits.sliceKeysMax || hasLateRanges(txn);
}

/** True if the result has pairs that are to be read later. */
export function hasLateRanges(txn: TxnResult): boolean {
  return lateCursors(txn).next().done !== true;
}

function* lateCursors(txn: TxnResult): Generator<RangeCursor> {
  for (const response of txn.responses) {
    if (response.kind === "txn") yield* lateCursors(response.result);
    else if (response.kind !== "none" && response.result.late !== undefined) yield response.result.late;
  }
}

/** The pairs that one transaction may still read at once. It leaves the others for later. */
export class ReadAllowance {
  private keysLeft: number = limits.txnKeysAtOnceMax;
  private bytesLeft: number = limits.answerStepBytes;

  /** Counts a range that is read at `atMain`. False if its pairs are too much. */
  admits(index: KeyIndex, range: ReadRange, atMain: Revision): boolean {
    if (range.countOnly) return true;
    let bytes = 0;
    if (isSingleKey(range)) bytes = index.sizeOf(bytesToLatin1(range.key), atMain);
    else {
      const interval = intervalOf(range);
      const count = index.count(interval, atMain);
      if (count === 0) return true;
      if (count > this.keysLeft) return false;
      this.keysLeft -= count;
      const rest = index.visit(interval, atMain, limits.sliceKeysMax, (id) => {
        bytes += index.sizeAt(id, atMain);
        return true;
      });
      // Many deleted keys lie between them.
      if (rest !== undefined) return false;
    }
    if (bytes > this.bytesLeft) return false;
    this.bytesLeft -= bytes;
    return true;
  }
}

/** True if the pairs of these ranges are too much for one step. `revision` is that of a range that names none. */
export function areLong(
  { index }: RangeSource,
  ranges: readonly RangeRequest[],
  revision: Revision,
): boolean {
  const allowance = new ReadAllowance();
  return !ranges.every((range) =>
    allowance.admits(index, range, range.revision > 0 ? range.revision : revision),
  );
}

export function rangesOf({ ops }: TxnPlan): readonly RangeRequest[] {
  return ops.map((op) => {
    assert(op.kind === "range", "a transaction outside the log only reads");
    return op.request;
  });
}
