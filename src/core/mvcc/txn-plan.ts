/**
 * The first half of a transaction, which only reads: it chooses the branches that run, and checks that every
 * operation in them can be done. Writing starts only after that, so a transaction that fails leaves no trace.
 */

import type { Steps } from "../../base/async/steps.js";
import type { LeaseId } from "../../base/brand.js";
import { bytesToLatin1, compareBytes, emptyBytes } from "../../base/bytes.js";
import { intervalOf, isSingleKey } from "../../base/collections/key-interval.js";
import { storeError } from "../../base/etcd/errors.js";
import { limits } from "../../base/limits.js";
import type { RevisionLog } from "./contract.js";
import { fetchValues, readsPairs, type StoreWatches, type WriteSource } from "./fetch-values.js";
import { checkReadable, type ReadableRevisions } from "./gaps.js";
import type { KeyVisitor } from "./key-index/key-index.js";
import type { KeyRevision } from "./key-index/key-revisions.js";
import { storedLease, storedValue } from "./key-value.js";
import type { OperationCounts } from "./operation-counts.js";
import type { RangeSource } from "./range/listed-range.js";
import {
  type Compare,
  CompareResult,
  CompareTarget,
  type PutRequest,
  type RequestOp,
  type TxnRequest,
} from "./requests.js";
import { hasOperandInGap } from "./txn-gaps.js";

/** The branch of a transaction that runs. `nested` has the plans of the transactions in it, in the order of `ops`. */
export interface TxnPlan {
  readonly succeeded: boolean;
  readonly ops: readonly RequestOp[];
  readonly nested: readonly TxnPlan[];
}

/**
 * Chooses the branches. All compares, also those of nested transactions, see the store as it was before the
 * whole transaction. `isLogged`: the transaction is a log entry (txn-gaps.ts).
 */
export function* planTxn(view: TransactionSource, request: TxnRequest, isLogged: boolean): Steps<TxnPlan> {
  let succeeded = true;
  for (const compare of request.compares) {
    succeeded = !(isLogged && hasOperandInGap(compare, view.gaps)) && (yield* holds(view, compare, isLogged));
    if (!succeeded) break;
  }
  const ops = succeeded ? request.success : request.failure;
  const nested: TxnPlan[] = [];
  for (const op of ops) if (op.kind === "txn") nested.push(yield* planTxn(view, op.request, isLogged));
  return { succeeded, ops, nested };
}

/** Errors: FutureRev, Compacted, LeaseNotFound, KeyNotFound. The first operation that fails decides. */
export function checkPlan(view: TransactionSource, plan: TxnPlan): void {
  let nested = 0;
  for (const op of plan.ops) {
    switch (op.kind) {
      case "range":
        if (op.request.revision !== 0) checkReadable(view, op.request.revision);
        break;
      case "put":
        checkPutTarget(view, op.request);
        break;
      case "txn":
        checkPlan(view, plan.nested[nested++]!);
        break;
      case "deleteRange":
      case "none":
        break;
    }
  }
}

/** Errors: LeaseNotFound, then KeyNotFound. */
export function checkPutTarget(view: TransactionSource, request: PutRequest): void {
  if (request.lease !== 0n && !view.leased.exists(request.lease)) throw storeError("LeaseNotFound");
  if (!request.ignoreValue && !request.ignoreLease) return;
  if (view.index.get(bytesToLatin1(request.key), view.revision) === undefined)
    throw storeError("KeyNotFound");
}

/** A compare over a range holds if it holds for every key in the range. */
function* holds(view: TransactionSource, compare: Compare, isLogged: boolean): Steps<boolean> {
  const { start, end } = intervalOf(compare);
  let compared = false;
  let result = true;
  const visitor: KeyVisitor = (_id, revision) => {
    compared = true;
    result = matches(compare.result, compareField(view.log, compare, revision));
    return result;
  };
  const purpose = isLogged ? "member" : "client";
  // The first key may decide, so the fetches begin small.
  let keysMax = readsPairs(compare) ? 1 : limits.applyStepKeys;
  for (let from: string | undefined = start; from !== undefined && result;) {
    const fetchedEnd: string | undefined = readsPairs(compare)
      ? yield* fetchValues(view, { start: from, end }, { atMain: view.revision, keysMax, purpose })
      : undefined;
    from =
      view.index.visit(
        { start: from, end: fetchedEnd ?? end },
        view.revision,
        limits.applyStepKeys,
        visitor,
      ) ?? fetchedEnd;
    if (keysMax < limits.applyStepKeys) keysMax = Math.min(8 * keysMax, limits.applyStepKeys);
    else if (from !== undefined && result) yield;
  }
  if (compared) return result;
  // A missing key has zeros in all number fields. It has no value, not even an empty one.
  return compare.target !== CompareTarget.Value && matches(compare.result, compareMissingKey(compare));
}

/** True if a compare of one key fails for its newest revision, and no value is needed to see that. */
export function failsByIndex({ index, log }: WriteSource, compare: Compare): boolean {
  if (readsPairs(compare) || !isSingleKey(compare)) return false;
  const found = index.get(bytesToLatin1(compare.key), Number.POSITIVE_INFINITY);
  return !matches(compare.result, found ? compareField(log, compare, found) : compareMissingKey(compare));
}

/** Compares a field of the key with the operand: negative if it is less, zero if equal, positive if greater. */
function compareField(log: RevisionLog, compare: Compare, revision: KeyRevision): number {
  switch (compare.target) {
    case CompareTarget.Version:
      return revision.version - numberOperand(compare, "version");
    case CompareTarget.Create:
      return revision.create - numberOperand(compare, "create");
    case CompareTarget.Mod:
      return revision.main - numberOperand(compare, "mod");
    case CompareTarget.Lease:
      return compareLeases(storedLease(log.read(revision.main, revision.sub)), leaseOperand(compare));
    case CompareTarget.Value:
      return compareBytes(storedValue(log.read(revision.main, revision.sub)), valueOperand(compare));
    default:
      return 0;
  }
}

function compareMissingKey(compare: Compare): number {
  switch (compare.target) {
    case CompareTarget.Version:
      return -numberOperand(compare, "version");
    case CompareTarget.Create:
      return -numberOperand(compare, "create");
    case CompareTarget.Mod:
      return -numberOperand(compare, "mod");
    case CompareTarget.Lease:
      return compareLeases(0n, leaseOperand(compare));
    default:
      return 0;
  }
}

function numberOperand({ operand }: Compare, kind: "version" | "create" | "mod"): number {
  return operand?.kind === kind ? operand.value : 0;
}

function leaseOperand({ operand }: Compare): LeaseId {
  return operand?.kind === "lease" ? operand.value : 0n;
}

function valueOperand({ operand }: Compare): Uint8Array {
  return operand?.kind === "value" ? operand.value : emptyBytes;
}

function compareLeases(a: LeaseId, b: LeaseId): number {
  return a < b ? -1 : a > b ? 1 : 0;
}

function matches(result: number, order: number): boolean {
  switch (result) {
    case CompareResult.Equal:
      return order === 0;
    case CompareResult.NotEqual:
      return order !== 0;
    case CompareResult.Greater:
      return order > 0;
    case CompareResult.Less:
      return order < 0;
    default:
      return true;
  }
}

/** `revision`: that of the store before the transaction. */
export interface TransactionSource extends RangeSource, ReadableRevisions {
  readonly counts: OperationCounts;
  readonly watches: StoreWatches;
}
