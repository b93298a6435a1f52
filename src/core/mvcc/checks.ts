/**
 * Checks of a request that need no look at the store, in the order in which etcd makes them. Each function
 * throws the StoreError that the client gets. A request that passes may be written to the log.
 */
import { bytesToLatin1 } from "../../base/bytes.js";
import {
  intervalOf,
  isSingleKey,
  type KeyInterval,
  KeySet,
  type KeySpan,
  keyAlone,
} from "../../base/collections/key-interval.js";
import { storeError } from "../../base/etcd/errors.js";
import {
  type DeleteRangeRequest,
  type PutRequest,
  type RangeRequest,
  type RequestOp,
  SortOrder,
  SortTarget,
  type TxnRequest,
} from "./requests.js";

/** Errors: EmptyKey, InvalidSortOption. */
export function checkRange(request: RangeRequest): void {
  if (request.key.length === 0) throw storeError("EmptyKey");
  if (request.sortOrder > SortOrder.Descend) throw storeError("InvalidSortOption");
  if (request.sortTarget > SortTarget.Value) throw storeError("InvalidSortOption");
}

/** Errors: EmptyKey, ValueProvided, LeaseProvided. */
export function checkPut(request: PutRequest): void {
  if (request.key.length === 0) throw storeError("EmptyKey");
  if (request.ignoreValue && request.value.length !== 0) throw storeError("ValueProvided");
  if (request.ignoreLease && request.lease !== 0n) throw storeError("LeaseProvided");
}

/** Errors: EmptyKey. */
export function checkDeleteRange(request: DeleteRangeRequest): void {
  if (request.key.length === 0) throw storeError("EmptyKey");
}

/** Follows `checkTxnShape`, and costs much more. Errors: DuplicateKey. */
export function checkTxnWrites(request: TxnRequest): void {
  writesOf(request.success);
  writesOf(request.failure);
}

/** True if no operation can write. A nested transaction counts as a write, as in etcd. */
export function isTxnReadOnly(request: TxnRequest): boolean {
  return request.success.every(isRange) && request.failure.every(isRange);
}

/**
 * True if there are operations and all of them are serializable ranges. etcd also accepts a transaction that
 * has only compares. Here it is not serializable: its client did not ask for local state, and a check such as
 * "am I still the owner?" must not be answered from an old state.
 */
export function isTxnSerializable({ success, failure }: TxnRequest): boolean {
  const operations = [...success, ...failure];
  return operations.length > 0 && operations.every(isSerializableRange);
}

/** True if one of the branches, or a transaction nested in it, has a put: the store may grow. */
export function isTxnAdding({ success, failure }: TxnRequest): boolean {
  return success.some(isAdding) || failure.some(isAdding);
}

function isAdding(op: RequestOp): boolean {
  return op.kind === "put" || (op.kind === "txn" && isTxnAdding(op.request));
}

function isRange(op: RequestOp): boolean {
  return op.kind === "range";
}

function isSerializableRange(op: RequestOp): boolean {
  return op.kind === "range" && op.request.serializable;
}

/** True if etcd reads only `limit` keys (and one more): in ascending key order, or with order None and any target. */
export function isDefaultOrdering(request: RangeRequest): boolean {
  return (
    request.sortOrder === SortOrder.None ||
    (request.sortTarget === SortTarget.Key && request.sortOrder === SortOrder.Ascend)
  );
}

export function hasRevisionFilters(request: RangeRequest): boolean {
  return (
    request.minModRevision !== 0 ||
    request.maxModRevision !== 0 ||
    request.minCreateRevision !== 0 ||
    request.maxCreateRevision !== 0
  );
}

/**
 * Errors: TooManyOps, EmptyKey, KeyNotFound (an empty operation), the errors of the operations inside. `opsMax` limits the longest
 * list of a transaction plus the longest list of a transaction nested in it.
 */
export function checkTxnShape(request: TxnRequest, opsMax: number): void {
  const ops = Math.max(request.compares.length, request.success.length, request.failure.length);
  if (ops > opsMax) throw storeError("TooManyOps");
  for (const compare of request.compares) {
    if (compare.key.length === 0) throw storeError("EmptyKey");
  }
  for (const op of request.success) checkOp(op, opsMax - ops);
  for (const op of request.failure) checkOp(op, opsMax - ops);
}

function checkOp(op: RequestOp, opsMax: number): void {
  switch (op.kind) {
    case "range":
      checkRange(op.request);
      break;
    case "put":
      checkPut(op.request);
      break;
    case "deleteRange":
      checkDeleteRange(op.request);
      break;
    case "txn":
      checkTxnShape(op.request, opsMax);
      break;
    case "none":
      throw storeError("KeyNotFound");
  }
}

/** The writes that a branch may make, with both branches of each nested transaction. */
interface BranchWrites {
  readonly puts: Set<string>;
  readonly deletes: DeletedKeys;
}

/**
 * Refuses a branch that writes a key twice. Of a nested transaction only one branch runs, so both may put the
 * same key. The checks run in etcd's order, which leaves one gap that clients can see: a delete nested in a
 * later transaction is not checked against a put nested in an earlier one.
 */
function writesOf(ops: readonly RequestOp[]): BranchWrites {
  const deletes = new DeletedKeys();
  const puts = new Set<string>();
  for (const op of ops) {
    if (op.kind === "deleteRange") deletes.add(op.request);
  }
  for (const op of ops) {
    if (op.kind !== "txn") continue;
    const success = writesOf(op.request.success);
    const failure = writesOf(op.request.failure);
    for (const key of success.puts) {
      if (puts.has(key) || deletes.has(key)) throw storeError("DuplicateKey");
      puts.add(key);
    }
    for (const key of failure.puts) {
      if (puts.has(key) && !success.puts.has(key)) throw storeError("DuplicateKey");
      if (deletes.has(key)) throw storeError("DuplicateKey");
      puts.add(key);
    }
    deletes.addAll(success.deletes);
    deletes.addAll(failure.deletes);
  }
  for (const op of ops) {
    if (op.kind !== "put") continue;
    const key = bytesToLatin1(op.request.key);
    if (puts.has(key) || deletes.has(key)) throw storeError("DuplicateKey");
    puts.add(key);
  }
  return { puts, deletes };
}

/** Deleted keys. Most deletes name a single one. */
class DeletedKeys {
  private readonly keys = new Set<string>();
  private readonly intervals: KeyInterval[] = [];
  /** Made of `intervals` when it is needed. */
  private set: KeySet | undefined;

  add(span: KeySpan): void {
    if (isSingleKey(span)) this.keys.add(bytesToLatin1(span.key));
    else this.addIntervals([intervalOf(span)]);
  }

  addAll(other: DeletedKeys): void {
    for (const key of other.keys) this.keys.add(key);
    if (other.intervals.length > 0) this.addIntervals(other.intervals);
  }

  has(key: string): boolean {
    if (this.keys.has(key)) return true;
    if (this.intervals.length === 0) return false;
    this.set ??= new KeySet(this.intervals);
    return this.set.holds(keyAlone(key));
  }

  private addIntervals(added: readonly KeyInterval[]): void {
    for (const { start, end } of added)
      if (end === undefined || start < end) this.intervals.push({ start, end });
    this.set = undefined;
  }
}
