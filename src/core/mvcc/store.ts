/**
 * The multi-version store. Every transaction that writes gets a new revision, and every past revision stays
 * readable until a compaction passes it. The store is pure and synchronous. Values lie in the revision log
 * (contract.ts); the key index (key-index.ts) knows which revisions each key has.
 *
 * Cost of one call: a put or a get is one descent of the index. Work that can take long is cut into slices,
 * and the caller decides when the next slice runs: `openRange`, `pruneSlice`, `restoreSlice`, `openHash`, and the
 * methods that return `Steps`. One transaction runs at a time, and nobody sees it before its last step.
 *
 * Not in this file: time, disk, authentication, quotas, and checks of a request's shape (checks.ts).
 */

import { assert } from "../../base/assert.js";
import { type Steps, type Wait, waitIn } from "../../base/async/steps.js";
import type { LeaseId, Revision } from "../../base/brand.js";
import { emptyBytes } from "../../base/bytes.js";
import { allKeys } from "../../base/collections/key-interval.js";
import { storeError } from "../../base/etcd/errors.js";
import { limits } from "../../base/limits.js";
import { CompactionHashes } from "./compaction-hash.js";
import type { LeaseBook, RevisionLog, RevisionRecord, RevisionSlice } from "./contract.js";
import { fetchOne, missingForPut, noPreviousWatches } from "./fetch-values.js";
import { checkReadable, type Gap, Gaps } from "./gaps.js";
import { HashKv, type HashScope } from "./hash-kv.js";
import { IndexedKeys } from "./key-index/indexed-keys.js";
import { KeyIndex } from "./key-index/key-index.js";
import { LeasedKeys } from "./key-index/leased-keys.js";
import { Restore } from "./key-index/restore.js";
import { KeyValueHead } from "./key-value.js";
import { OperationCounts } from "./operation-counts.js";
import { HeldRevisions, type Hold } from "./range/held-revisions.js";
import { RangeCursor, type RangeRevisions, readAtOnce, readRange } from "./range/range-cursor.js";
import type { RangeResult } from "./range/range-result.js";
import type { DeleteRangeRequest, PutRequest, RangeRequest, TxnRequest } from "./requests.js";
import type { DeleteRangeResult, PutResult, TxnResult } from "./results.js";
import { Transaction } from "./transaction.js";
import { checkPlan, checkPutTarget, planTxn, type TransactionSource, type TxnPlan } from "./txn-plan.js";
import { areLong, hasLateRanges, lateTxn, rangesOf, TxnReading } from "./txn-reading.js";
import { ValueGuess } from "./value-guess.js";

interface MvccStoreDeps {
  readonly log: RevisionLog;
  readonly leases: LeaseBook;
}

/**
 * The revisions of a restored store. Both are stored beside the log, because a compaction may drop the newest
 * record of the log.
 */
interface RestoredRevisions {
  readonly revision: Revision;
  /** −1: never compacted. */
  readonly compactedRevision: Revision;
}

export class MvccStore {
  readonly index = new KeyIndex();
  readonly log: RevisionLog;
  readonly leased: LeasedKeys;
  readonly counts = new OperationCounts();
  readonly held = new HeldRevisions();
  private readonly copied = new KeyValueHead();
  readonly compactionHashes = new CompactionHashes({ countMax: limits.compactionHashesMax });
  /** The revisions up to here are those of the store that this one has replaced. */
  agreesUpTo: Revision = Number.POSITIVE_INFINITY;
  /** The watch hub sets it when it begins to serve this store. */
  watches = noPreviousWatches;
  private leftOut = new Gaps();
  private currentRevision: Revision = 1;
  private compacted: Revision = -1;
  private compactedEarlier: Revision | undefined;
  /** The compaction for which the index is being pruned. `pruneFrom` is the next key to look at; undefined: done. */
  private prunedRevision: Revision = -1;
  private pruneFrom: string | undefined;
  /** Set only during a restore. */
  private restore: Restore | undefined;

  constructor(deps: MvccStoreDeps) {
    this.log = deps.log;
    this.leased = new LeasedKeys(deps.leases, this.index);
  }

  /** The revision of the newest transaction that wrote; 1 for an empty store. */
  get revision(): Revision {
    return this.currentRevision;
  }

  /** Reads below this revision are refused. −1 before the first compaction; a client sees that −1 in a hash answer. */
  get compactedRevision(): Revision {
    return this.compacted;
  }

  /** The compacted revision before the last `compact`; undefined if there was none since the store was restored. */
  get compactedBefore(): Revision | undefined {
    return this.compactedEarlier;
  }

  /** Revisions that no write of this store has. */
  get gaps(): Gaps {
    return this.leftOut;
  }

  leaveOut(gaps: readonly Gap[]): void {
    this.leftOut = new Gaps(gaps);
  }

  /** The first revision, from `next` on, at which a watch can begin. */
  watchableFrom(next: Revision): Revision {
    const kept = Math.max(next, this.compacted);
    return this.leftOut.around(kept)?.next ?? kept;
  }

  /** Number of keys that exist now. */
  get keyCount(): number {
    return this.index.isClosed ? 0 : this.index.count(allKeys, this.currentRevision);
  }

  /** See `KeyIndex.pageBytes`. */
  get pageBytes(): number {
    return this.index.pageBytes;
  }

  /** Errors: LeaseNotFound; with ignore_value or ignore_lease also KeyNotFound. */
  put(request: PutRequest): PutResult {
    checkPutTarget(this, request);
    const transaction = new Transaction(this);
    const result = transaction.put(request);
    this.end(transaction);
    return result;
  }

  /** The same in steps, if the put must wait for the pair that it replaces. Otherwise undefined, and nothing has happened. */
  putAfterFetch(request: PutRequest): Steps<PutResult> | undefined {
    const missing = missingForPut(this, request);
    if (missing === undefined) return undefined;
    checkPutTarget(this, request);
    const fetch = fetchOne(this.log, missing);
    return this.inSteps(function* (transaction) {
      yield fetch;
      return transaction.put(request);
    });
  }

  deleteRangeInSteps(request: DeleteRangeRequest): Steps<DeleteRangeResult> {
    return this.inSteps((transaction) => transaction.deleteRange(request));
  }

  /**
   * Errors: Compacted, FutureRev, LeaseNotFound, KeyNotFound, and what `check` throws, which sees the branches that will run.
   * After an error nothing was written. If no client awaits the result, it has no responses; errors and writes are the same.
   * `ignoresGaps`: as etcd does (txn-gaps.ts).
   */
  *txnInSteps(
    request: TxnRequest,
    check: (plan: TxnPlan) => void = () => {},
    isAwaited = true,
    ignoresGaps = false,
  ): Steps<TxnResult> {
    const view = ignoresGaps ? { ...this.view(), gaps: new Gaps() } : this;
    const plan = yield* planTxn(view, request, true);
    checkPlan(view, plan);
    check(plan);
    return yield* this.inSteps((transaction) =>
      isAwaited ? transaction.run(plan) : transaction.runWrites(plan),
    );
  }

  /**
   * Runs a transaction that only reads, all of it at the present revision. If its ranges are long, the caller reads them from
   * the result. Errors: as of `txnInSteps`.
   */
  *readTxn(request: TxnRequest): Steps<TxnResult | TxnReading> {
    const view = this.view();
    const { counts, held, revision } = view;
    let hold = held.hold(revision);
    try {
      const plan = yield* this.whileHeld(hold, request, planTxn(view, request, false));
      checkPlan(this, plan);
      if (revision !== this.currentRevision || areLong(this, rangesOf(plan), revision)) {
        counts.ranges += plan.ops.length;
        if (plan.ops.length > 1) counts.transactions++;
        return new TxnReading(lateTxn(this, plan, revision));
      }
      // A compaction may come while a range at a past revision waits for its values.
      held.release(hold);
      hold = held.hold(
        rangesOf(plan).reduce(
          (oldest, range) => Math.min(oldest, range.revision > 0 ? range.revision : oldest),
          revision,
        ),
      );
      const transaction = new Transaction(view);
      const result = yield* this.whileHeld(hold, request, transaction.run(plan));
      if (transaction.operations > 1) counts.transactions++;
      return hasLateRanges(result) ? new TxnReading(result) : result;
    } finally {
      held.release(hold);
    }
  }

  /** The store at its present revision. */
  private view(): TransactionSource {
    const { index, log, leased, counts, held, revision, compactedRevision, gaps, watches } = this;
    return { index, log, leased, counts, held, revision, compactedRevision, gaps, watches };
  }

  /** Errors: Compacted, if a compaction has waited too long for the next step. */
  private *whileHeld<Result>(hold: Hold, request: TxnRequest, steps: Steps<Result>): Steps<Result> {
    for (let guess: ValueGuess | undefined; ;) {
      const step = steps.next();
      if (step.done === true) return step.value;
      // Otherwise each operation would wait for its own read.
      if (guess === undefined && waitIn(step.value) !== undefined) {
        guess = new ValueGuess(this, "client");
        guess.txn(request, true);
        guess.fetch.whenOver(() => {});
      }
      yield step.value;
      if (!this.held.renew(hold)) throw storeError("Compacted");
    }
  }

  /** The keys of a lease in no particular order; none if it does not exist. */
  keysOf(lease: LeaseId): IndexedKeys {
    return new IndexedKeys(this.leased.idsOf(lease), this.currentRevision, this.index);
  }

  /** Deletes the keys of an ended lease, all in one revision. They come in key order. Returns the store's revision after the deletion. */
  *deleteKeysInSteps({ ids }: IndexedKeys): Steps<Revision> {
    yield* this.inSteps((transaction) => transaction.deleteKeys(ids));
    return this.currentRevision;
  }

  /** Reads one key or a count, or returns what to wait for before `range`. Errors: Compacted, FutureRev. */
  rangeOrWait(request: RangeRequest): RangeResult | Wait {
    const revisions = this.revisionsOf(request);
    const result = readAtOnce(this, request, revisions) ?? readRange(this, request, revisions);
    // The caller reads it again.
    if ("isOver" in result) this.counts.ranges--;
    return result;
  }

  /** Reads a whole range at once, and may block on the disk. Errors: Compacted, FutureRev. */
  range(request: RangeRequest): RangeResult {
    return readRange(this, request, this.revisionsOf(request));
  }

  /** Reads a range in slices, all at the same revision. Errors: Compacted, FutureRev. */
  openRange(request: RangeRequest): RangeCursor {
    return new RangeCursor(this, request, this.revisionsOf(request));
  }

  /**
   * Makes `revision` the oldest readable revision, with immediate effect. Afterwards the caller prunes the
   * index with `pruneSlice`, and the owner of the log marks the records for which `isAlive` returns false.
   * Errors: Compacted (an earlier compaction was at or above `revision`), FutureRev.
   */
  compact(revision: Revision): void {
    if (revision <= this.compacted) throw storeError("Compacted");
    if (revision > this.currentRevision) throw storeError("FutureRev");
    this.compactedEarlier = this.compacted;
    this.compacted = revision;
  }

  /**
   * Prunes about limits.sliceKeysMax keys of the index for the compaction at `upTo`. Returns true while there
   * is more to do. `upTo` must be a durable compaction, and it only rises. Do not prune for a newer
   * compaction that is decided but not yet durable: if the process ends now, the store must still have
   * everything that the older compaction keeps. Wait for `held` before the first slice.
   */
  pruneSlice(upTo: Revision): boolean {
    assert(upTo >= this.prunedRevision && upTo <= this.compacted, "compactions are carried out in order");
    if (upTo > this.prunedRevision) {
      this.prunedRevision = upTo;
      this.pruneFrom = "";
    }
    if (this.pruneFrom === undefined) return false;
    this.pruneFrom = this.index.prune(this.pruneFrom, upTo, limits.sliceKeysMax, (main, sub) =>
      this.log.noteDead(main, sub),
    );
    return this.pruneFrom !== undefined;
  }

  /** Answers as `KeyIndex.keeps` does. The result depends neither on how far the index is pruned for `upTo` nor on newer compactions. */
  isAlive(record: RevisionRecord, upTo: Revision): boolean {
    assert(upTo >= this.prunedRevision, "the index is not pruned for a newer compaction");
    return this.index.keeps(record, upTo);
  }

  /**
   * Adds stored records to a new store, after its leases. The caller passes all records in ascending order, in one or more calls. `unfinished`: a durable
   * compaction whose dead records may be among them. The log is told of each.
   */
  restoreSlice(slice: RevisionSlice, unfinished?: Revision): void {
    assert(this.currentRevision === 1, "only a new store is restored");
    this.restore ??= new Restore(this.index, this.leased, unfinished, (main, sub) =>
      this.log.noteDead(main, sub),
    );
    this.restore.take(slice);
  }

  /**
   * Adds a revision of another cluster as it is. It must be newer than all in the store. Nobody sees it before `raise`. The leases that
   * the keys have in the end must be there; others count as ended.
   */
  copy({ main, sub, tombstone, keyValue }: RevisionRecord): void {
    const { index, log, leased, copied } = this;
    copied.read(keyValue);
    const { key, createRevision, version, sizeBytes, lease } = copied;
    const id = index.restore(key, main, sub, createRevision, tombstone ? 0 : Math.max(1, version), sizeBytes);
    log.append(main, sub, tombstone, keyValue);
    leased.restore(id, tombstone ? 0n : lease);
  }

  /** Makes `revision` the newest one after `copy`. */
  raise(revision: Revision): void {
    assert(revision >= this.currentRevision, "the revision of a store only rises");
    this.currentRevision = revision;
  }

  /**
   * Between a failover and the first write, a snapshot carries the revision in an empty record (storage/etcd/snapshot.ts). An etcd member
   * keeps that record and hashes it, so the other members need it too. Does nothing at other times.
   */
  recordBareRevision(): void {
    const { currentRevision: main } = this;
    const isBare =
      this.leftOut.has(main - 1) && this.compacted < main && this.index.get("", main)?.main !== main;
    if (isBare) this.copy({ main, sub: 0, tombstone: false, keyValue: emptyBytes });
  }

  /** Ends a restore. */
  *finishRestoreInSteps({ revision, compactedRevision }: RestoredRevisions): Steps<void> {
    if (this.restore !== undefined) yield* this.restore.moveToIndex({ isLast: true });
    assert(revision >= (this.restore?.newestMain ?? 0), "no stored revision is newer than the store");
    assert(
      revision >= compactedRevision && revision >= 1,
      "the compacted revision is not above the store's revision",
    );
    this.restore = undefined;
    this.currentRevision = revision;
    this.compacted = compactedRevision;
  }

  /**
   * Opens a hash of all revisions up to `revision` (0: the current one). The caller feeds it the records of
   * the log. Errors: Compacted (`revision` is below the compacted revision), FutureRev.
   */
  openHash(revision: Revision, scope: HashScope = "stored"): HashKv {
    if (revision > 0) checkReadable(this, revision);
    return new HashKv(this, revision === 0 ? this.currentRevision : revision, scope);
  }

  private revisionsOf({ revision }: RangeRequest): RangeRevisions {
    this.counts.ranges++;
    const current = this.currentRevision;
    if (revision > 0) checkReadable(this, revision);
    return { atMain: revision > 0 ? revision : current, current };
  }

  private *inSteps<Result>(run: (transaction: Transaction) => Steps<Result>): Steps<Result> {
    const transaction = new Transaction(this);
    this.leased.hide();
    const result = yield* run(transaction);
    yield "complete";
    this.leased.show();
    this.end(transaction);
    return result;
  }

  /** Makes the writes of a transaction the state of the store. */
  private end({ revision, operations }: Transaction): void {
    const step = revision - this.currentRevision;
    assert(step === 0 || step === 1, "one transaction runs at a time, and takes at most one revision");
    if (operations > 1) this.counts.transactions++;
    this.currentRevision = revision;
  }
}
