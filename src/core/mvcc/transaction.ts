/**
 * The writes of one main revision. Each write gets the next sub-revision and is visible to the reads after
 * it. All writes become the store's state together when the transaction ends. The caller checks everything
 * before it creates a transaction, because a transaction cannot refuse anything.
 *
 * A long transaction runs in steps. Between them, others read the store at the revision before it. So whoever reads
 * the newest state must name that revision: the index and the revision log already have a part of the next one. A step also ends
 * before a value that is not in memory: one that the transaction reads, or one that a watch gets when it has ended.
 */

import type { Steps } from "../../base/async/steps.js";
import type { Revision } from "../../base/brand.js";
import { bytesToLatin1, emptyBytes, partsBytes } from "../../base/bytes.js";
import { intervalOf } from "../../base/collections/key-interval.js";
import { limits } from "../../base/limits.js";
import type { Fetch, KeyId } from "./contract.js";
import { fetchOne, missingForPut } from "./fetch-values.js";
import { encodeKeyValue, storedLease, storedValue } from "./key-value.js";
import { readInSteps } from "./range/range-cursor.js";
import type { RangeResult } from "./range/range-result.js";
import {
  type DeleteRangeRequest,
  type PutRequest,
  type RangeRequest,
  wholeRange,
  withoutPrevKv,
} from "./requests.js";
import type { DeleteRangeResult, LateRange, PutResult, ResponseOp, TxnResult } from "./results.js";
import type { TransactionSource, TxnPlan } from "./txn-plan.js";
import { lateRange, ReadAllowance } from "./txn-reading.js";

/** Keys that were deleted before can be passed over in the time in which one key is deleted. */
const deletedPerKey = 8;

/** Reading so many bytes counts as one key. So the answers of one turn hold a few megabytes of pairs. */
const bytesPerKey = 16 * 1024;

export class Transaction {
  private writes = 0;
  private readonly baseRevision: Revision;
  /** Reads and writes so far. */
  operations = 0;
  /** The current step ends when the store has counted so many `keysTouched`. */
  private stepEnd: number;
  private allowance: ReadAllowance | undefined;
  /** Bytes that were fetched for the keys that it deletes. */
  private fetchedBytes = 0;

  constructor(private readonly source: TransactionSource) {
    this.baseRevision = source.revision;
    this.stepEnd = source.counts.keysTouched + limits.applyStepKeys;
  }

  /** The revision that reads see and answers name. It is the next revision as soon as something was written. */
  get revision(): Revision {
    return this.writes > 0 ? this.baseRevision + 1 : this.baseRevision;
  }

  private *range(request: RangeRequest): Steps<RangeResult | LateRange> {
    this.operations++;
    this.source.counts.ranges++;
    const late = this.lateIfLong(request);
    if (late !== undefined) return late;
    const current = this.revision;
    const atMain = request.revision > 0 ? request.revision : current;
    const result = yield* readInSteps(this.source, request, { atMain, current });
    if (this.isStepOver(weightOf(result.kvs))) yield;
    return result;
  }

  /** Leaves the pairs for later if they are too much to read now: they would fill the memory, and later entries would wait. */
  private lateIfLong(request: RangeRequest): LateRange | undefined {
    const current = this.revision;
    const atMain = request.revision > 0 ? request.revision : current;
    this.allowance ??= new ReadAllowance();
    if (this.allowance.admits(this.source.index, request, atMain)) return undefined;
    const subEnd = atMain > this.baseRevision ? this.writes : undefined;
    return lateRange(this.source, request, { atMain, subEnd, current });
  }

  put(request: PutRequest): PutResult {
    const { index, log, leased, watches } = this.source;
    const key = bytesToLatin1(request.key);
    const main = this.baseRevision + 1;
    const sub = this.writes++;
    const sizeBytes = request.ignoreValue ? index.sizeOf(key) : key.length + request.value.length;
    const previous = index.put(key, main, sub, sizeBytes);
    const wantsPrevious = request.prevKv || request.ignoreValue || request.ignoreLease;
    if (previous !== undefined && (wantsPrevious || watches.wantAny) && !watches.areBehind)
      log.noteReplaced(previous.main, previous.sub);
    const before =
      wantsPrevious && previous !== undefined ? log.read(previous.main, previous.sub) : undefined;
    if (before !== undefined) this.source.counts.keysTouched += Math.floor(before.length / bytesPerKey);
    const lease = request.ignoreLease && before !== undefined ? storedLease(before) : request.lease;
    const pair = {
      key: request.key,
      createRevision: previous?.create ?? main,
      modRevision: main,
      version: (previous?.version ?? 0) + 1,
      value: request.ignoreValue && before !== undefined ? storedValue(before) : request.value,
      lease,
    };
    if (request.ignoreValue) log.append(main, sub, false, encodeKeyValue(pair), previous);
    else log.append(main, sub, false, encodeKeyValue(pair, log));
    if (lease !== 0n || (previous !== undefined && leased.count > 0)) leased.move(index.idOf(key), lease);
    this.operations++;
    this.source.counts.puts++;
    this.source.counts.putBytes += request.key.length + request.value.length;
    return { revision: main, prevKv: request.prevKv ? before : undefined };
  }

  *deleteRange(request: DeleteRangeRequest): Steps<DeleteRangeResult> {
    const { index, log, counts } = this.source;
    this.operations++;
    counts.deletes++;
    const late = request.prevKv ? this.lateIfLong({ ...wholeRange, ...request })?.late : undefined;
    const { start, end } = intervalOf(request);
    const prevKvs: Uint8Array[] = [];
    let deleted = 0;
    for (let from: string | undefined = start; from !== undefined;) {
      const keys: KeyId[] = [];
      const keysMax = Math.max(1, this.stepEnd - counts.keysTouched);
      const examinedMax = keysMax * deletedPerKey;
      from = index.visit({ start: from, end }, this.revision, examinedMax, (key) => keys.push(key) < keysMax);
      const isRead = request.prevKv && late === undefined;
      if (isRead || this.fetchesForWatches) yield* this.fetchDeleted(keys, isRead);
      for (const { main, sub } of isRead ? keys.map((key) => index.newest(key)) : [])
        prevKvs.push(log.read(main, sub));
      for (const key of keys) this.delete(key);
      deleted += keys.length;
      // A few keys at the end of the range do not end the step: there may be thousands of such operations.
      if (from === undefined) counts.keysTouched += keys.length;
      else if (this.isStepOver(keysMax)) yield;
    }
    counts.keysTouched += weightOf(prevKvs) - prevKvs.length;
    const { revision } = this;
    return late === undefined ? { deleted, prevKvs, revision } : { deleted, late, revision };
  }

  /** Deletes the keys in this order. They must exist. */
  *deleteKeys(keys: readonly KeyId[]): Steps<void> {
    const { counts } = this.source;
    for (let at = 0; at < keys.length; at++) {
      const key = keys[at]!;
      if (at % limits.sliceKeysMax === 0 && this.fetchesForWatches)
        yield* this.fetchDeleted(keys.slice(at, at + limits.sliceKeysMax), false);
      this.operations++;
      counts.deletes++;
      this.delete(key);
      if (this.isStepOver(1)) yield;
    }
  }

  /** Runs a plan that was checked against the store as it was before the transaction. */
  *run(plan: TxnPlan): Steps<TxnResult> {
    const responses: ResponseOp[] = [];
    let nested = 0;
    for (const op of plan.ops) {
      switch (op.kind) {
        case "range":
          responses.push({ kind: "range", result: yield* this.range(op.request) });
          break;
        case "put": {
          const late = this.latePrevious(op.request);
          const request = late === undefined ? op.request : withoutPrevKv(op.request);
          const missing = missingForPut(this.source, request);
          if (missing !== undefined) yield fetchOne(this.source.log, missing);
          const result = this.put(request);
          responses.push({ kind: "put", result: late === undefined ? result : { ...result, late } });
          break;
        }
        case "deleteRange":
          responses.push({ kind: "deleteRange", result: yield* this.deleteRange(op.request) });
          break;
        case "txn":
          responses.push({ kind: "txn", result: yield* this.run(plan.nested[nested++]!) });
          break;
        case "none":
          responses.push({ kind: "none" });
          break;
      }
      if (this.isStepOver(1)) yield;
    }
    return { succeeded: plan.succeeded, responses, revision: this.revision };
  }

  /** Runs only the writes of such a plan, for a member at which no client waits. It reads no pairs, and has no responses. */
  *runWrites(plan: TxnPlan): Steps<TxnResult> {
    let nested = 0;
    for (const op of plan.ops) {
      if (op.kind === "put") {
        const request = withoutPrevKv(op.request);
        const missing = missingForPut(this.source, request);
        if (missing !== undefined) yield fetchOne(this.source.log, missing);
        this.put(request);
      } else if (op.kind === "deleteRange") yield* this.deleteRange(withoutPrevKv(op.request));
      else if (op.kind === "txn") yield* this.runWrites(plan.nested[nested++]!);
      if (this.isStepOver(1)) yield;
    }
    return { succeeded: plan.succeeded, responses: [], revision: this.revision };
  }

  /** The pair that a put among others returns, if it is read later. */
  private latePrevious({ key, prevKv }: PutRequest): LateRange["late"] | undefined {
    return prevKv ? this.lateIfLong({ ...wholeRange, key, rangeEnd: emptyBytes })?.late : undefined;
  }

  /** More values would not stay in the cache until the watches get it. */
  private get fetchesForWatches(): boolean {
    return this.source.watches.wantAny && this.fetchedBytes < this.source.log.cacheBytesMax / 2;
  }

  /** Fetches the pairs of keys that are about to be deleted. `isRead` false: only those that a watch gets. */
  private *fetchDeleted(keys: readonly KeyId[], isRead: boolean): Steps<void> {
    const { index, log, watches } = this.source;
    let fetch: Fetch | undefined;
    for (const key of keys) {
      const found = isRead || watches.wantsPrevious(index.keyOf(key)) ? index.newest(key) : undefined;
      if (found === undefined || log.isInMemory(found.main, found.sub)) continue;
      fetch ??= log.fetch("member");
      fetch.add(found.main, found.sub);
      if (!fetch.isFull) continue;
      this.fetchedBytes += fetch.bytes;
      yield fetch;
      fetch = undefined;
      if (!isRead && !this.fetchesForWatches) return;
    }
    this.fetchedBytes += fetch?.bytes ?? 0;
    if (fetch !== undefined) yield fetch;
  }

  /** Notes that the current step has looked at so many keys. True if it has done enough. */
  private isStepOver(keys: number): boolean {
    const { counts } = this.source;
    counts.keysTouched += keys;
    if (counts.keysTouched < this.stepEnd) return false;
    this.stepEnd = counts.keysTouched + limits.applyStepKeys;
    return true;
  }

  private delete(key: KeyId): void {
    const { index, log, leased } = this.source;
    const main = this.baseRevision + 1;
    const sub = this.writes++;
    index.tombstone(key, main, sub);
    log.appendTombstone(main, sub, key, index);
    leased.move(key, 0n);
  }
}

/** What reading these pairs counts as, in keys. */
function weightOf(pairs: readonly Uint8Array[]): number {
  return pairs.length + Math.floor(partsBytes(pairs) / bytesPerKey);
}
