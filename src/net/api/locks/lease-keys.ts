/**
 * The queue that locks and elections share. A client enters it with a key `<name>/<lease in hex>`, attached to its
 * lease. The client whose key was created first holds the lock or leads. Every other client waits until the key created
 * right before its own is deleted, so each deletion wakes one client. When a lease ends, its key leaves the queue.
 *
 * A client can wait for long, and users and permissions may change meanwhile. This server reads the queue by itself, and the
 * call ends if its client loses the right to wait (auth/call-right.ts).
 */

import { assert } from "../../../base/assert.js";
import { waitOver } from "../../../base/async/next-turn.js";
import type { LeaseId, Revision } from "../../../base/brand.js";
import { bytesToLatin1, concatBytes, emptyBytes, utf8Bytes } from "../../../base/bytes.js";
import { type KeySpan, oneKey } from "../../../base/collections/key-interval.js";
import { isStoreError } from "../../../base/etcd/errors.js";
import { newMessage } from "../../../base/protobuf/new-message.js";
import { admissionFigures } from "../../../core/admission/figures.js";
import { RequestField } from "../../../core/apply/raft-request.js";
import { checkIdentified } from "../../../core/auth/access.js";
import { type Caller, ownServer } from "../../../core/auth/caller.js";
import { decodeKeyValue } from "../../../core/mvcc/codec.js";
import { type RangeRequest, SortOrder, SortTarget, wholeRange } from "../../../core/mvcc/requests.js";
import type { TxnResult } from "../../../core/mvcc/results.js";
import type { CampaignRequest } from "../../../gen/election.js";
import {
  Compare_CompareResult,
  Compare_CompareTarget,
  type RequestOp,
  TxnRequest,
  RangeRequest as WireRangeRequest,
} from "../../../gen/etcdserver.js";
import { Event_EventType } from "../../../gen/kv.js";
import type { LockRequest } from "../../../gen/lock.js";
import type { CallContext } from "../../../http2/rpc.js";
import { cancelledStatus } from "../../../http2/served-call.js";
import { processLoop } from "../../../loop/process-loop.js";
import type { Member } from "../../../member/contract.js";
import { type CallRow, changesKeys } from "../call-row.js";
import { lackOfSpace, refuseForSpace } from "../kv/quota.js";
import { grantLease, type LeaseOptions } from "../lease/lease.js";
import { KeyEventReader } from "../watch/key-events.js";

/** Time to live of a lease that is granted because the client sent none; the same as in etcd. */
const ownLeaseTtlSeconds = 60;

/** Returns the range of all keys that begin with `<name>/`. */
export function candidates(name: Uint8Array): KeySpan {
  return { key: concatBytes([name, utf8Bytes("/")]), rangeEnd: concatBytes([name, utf8Bytes("0")]) };
}

/** Returns the key of a lease in the queue. A negative id keeps its sign, as in Go. */
export function candidateKey(name: Uint8Array, lease: LeaseId): Uint8Array {
  return concatBytes([name, utf8Bytes(`/${lease.toString(16)}`)]);
}

export type SharedRow<Request> = Pick<CallRow<Request>, "needs" | "keys" | "effect" | "logged">;

/** The shared row of the calls that enter the queue. */
export const entering: SharedRow<LockRequest | CampaignRequest> = {
  needs: {
    voter: true,
    caller: ({ name, lease }, identity, { auth, keys }) => {
      checkIdentified(auth, identity);
      keys.checkRange(identity, candidates(name));
      // A caller without a lease gets one, and its own key is known only then. The transaction that puts the key is checked too.
      if (lease !== 0n) keys.checkPut(identity, { ...plainPut, key: candidateKey(name, lease), lease });
    },
  },
  // Until a candidate has a lease, the whole queue stands for its key.
  keys: ({ name }) => changesKeys(candidates(name)),
  effect: "write",
  logged: "changes of keys",
};

const plainPut = { value: emptyBytes, prevKv: false, ignoreValue: false, ignoreLease: false };

/** Returns the client's lease, or grants a new one if the client sent none. */
export async function leaseFor(
  member: Member,
  lease: LeaseId,
  options: LeaseOptions,
  caller: Caller,
): Promise<LeaseId> {
  if (lease !== 0n) return lease;
  const wanted = { id: 0n, ttlSeconds: ownLeaseTtlSeconds };
  return (await grantLease(member, wanted, options, caller)).id;
}

/** Runs `met` if `key` was created at `createRevision` (0: if it does not exist), else `unmet`, in one transaction. */
export async function ifCreatedAt(
  member: Member,
  key: Uint8Array,
  createRevision: Revision,
  branches: { readonly met: RequestOp; readonly unmet?: RequestOp },
  caller: Caller,
): Promise<TxnResult> {
  const body = TxnRequest.encode({
    compare: [
      {
        result: Compare_CompareResult.EQUAL,
        target: Compare_CompareTarget.CREATE,
        key,
        targetUnion: { $case: "createRevision", value: BigInt(createRevision) },
        rangeEnd: emptyBytes,
      },
    ],
    success: [branches.met],
    failure: branches.unmet === undefined ? [] : [branches.unmet],
  }).finish();
  const lack = lackOfSpace(member, body);
  if (lack !== undefined && branches.met.request?.$case === "requestPut")
    await refuseForSpace(member, lack, caller);
  const result = await member.requests.propose(RequestField.Txn, body, caller);
  return result.txn;
}

/**
 * Deletes the key of a client that waits no longer. Users and permissions may change in the same moment, and then the log refuses
 * the request once.
 */
export async function leaveQueue(member: Member, key: Uint8Array, createRevision: Revision): Promise<void> {
  while (true) {
    try {
      await ifCreatedAt(member, key, createRevision, { met: deleteOp(key) }, ownServer);
      return;
    } catch (error) {
      if (!isStoreError(error, "AuthOldRevision")) throw error;
    }
  }
}

export function putOp(key: Uint8Array, value: Uint8Array, lease: LeaseId): RequestOp {
  const put = { key, value, lease, prevKv: false, ignoreValue: false, ignoreLease: false };
  return { request: { $case: "requestPut", value: put } };
}

function getOp(key: Uint8Array): RequestOp {
  const range = newMessage(WireRangeRequest, { key });
  return { request: { $case: "requestRange", value: range } };
}

export function deleteOp(key: Uint8Array): RequestOp {
  return { request: { $case: "requestDeleteRange", value: { key, rangeEnd: emptyBytes, prevKv: false } } };
}

interface QueueEntry {
  /** Create revision of the candidate's key: its place in the queue. */
  readonly createRevision: Revision;
  /** False if the lease was already in the queue. */
  readonly isNew: boolean;
  readonly value: Uint8Array;
  /** Revision of the store after the transaction. */
  readonly revision: Revision;
}

/** Enters the queue, or finds the key that this lease already has there. Errors: LeaseNotFound, those of `propose`. */
export async function enter(
  member: Member,
  { key, value, lease }: { readonly key: Uint8Array; readonly value: Uint8Array; readonly lease: LeaseId },
  caller: Caller,
): Promise<QueueEntry> {
  const branches = { met: putOp(key, value, lease), unmet: getOp(key) };
  const { succeeded, responses, revision } = await ifCreatedAt(member, key, 0, branches, caller);
  if (succeeded) return { createRevision: revision, isNew: true, value, revision };
  const found = responses[0];
  assert(
    found?.kind === "range" && found.result.kvs?.[0] !== undefined,
    "the existing key is in the response",
  );
  const pair = decodeKeyValue(found.result.kvs[0]);
  return { createRevision: pair.createRevision, isNew: false, value: pair.value, revision };
}

/** 0 if the key does not exist. */
function createRevisionOf({ keys }: Member, key: Uint8Array): Revision {
  const { index, revision } = keys.names(ownServer);
  return index.get(bytesToLatin1(key), revision)?.create ?? 0;
}

/** A pair of the local state at `revision`. Later revisions may exist, and a compaction may have passed it. */
export interface PairAtRevision {
  readonly pair: Uint8Array | undefined;
  readonly revision: Revision;
}

/**
 * Finds the candidate that was created first, unless `wanted` says otherwise. A long queue takes many steps. Errors: RpcStatus Canceled
 * when the client is gone, and those of `reader`.
 */
export async function findCandidate(
  member: Member,
  wanted: KeySpan & Partial<RangeRequest>,
  call: CallContext,
  reader = (): Caller => ownServer,
): Promise<PairAtRevision> {
  const cursor = member.keys.openRange({ ...firstCreated, ...wanted }, reader());
  let pair: Uint8Array | undefined;
  const sink = { take: (found: Uint8Array) => (pair = found) };
  // The first step of a long queue waits too, because one turn may wake thousands of calls.
  let isDone = cursor.count <= admissionFigures.shortListKeysMax && cursor.nextInto(sink);
  cursor.hold();
  try {
    for (; !isDone; isDone = cursor.nextInto(sink)) {
      // Not `nextTurnOf`: the call would keep its reservation while it waits for the lock.
      if (cursor.waitsFor !== undefined) await waitOver(cursor.waitsFor);
      await processLoop.nextStep(call);
      if (call.cancelled) throw cancelledStatus();
    }
    return { pair, revision: cursor.revision };
  } catch (error) {
    // A compaction has stopped waiting, or a snapshot has replaced the store.
    if (!isStoreError(error, "Compacted") && !isStoreError(error, "Stopped")) throw error;
    return findCandidate(member, wanted, call, reader);
  } finally {
    cursor.release();
  }
}

const firstCreated = { ...wholeRange, sortTarget: SortTarget.Create, sortOrder: SortOrder.Ascend, limit: 1 };

/**
 * Waits until no candidate is left that was created before `own`. Resolves with false if there was none from the start.
 * Rejects with `lost()` as soon as `own` is deleted, by the end of its lease or by a client. Errors: RpcStatus Canceled
 * when the client is gone.
 */
export async function waitUntilFirst(
  member: Member,
  span: KeySpan,
  own: { readonly key: Uint8Array; readonly createRevision: Revision },
  call: CallContext,
  lost: () => Error,
): Promise<boolean> {
  const before = { ...span, sortOrder: SortOrder.Descend, maxCreateRevision: own.createRevision - 1 };
  for (let waited = false; ; waited = true) {
    const { pair } = await findCandidate(member, { ...before, keysOnly: true }, call);
    // Keys may have gone since that revision, but none can have come before `own`. The checks and the watch are of the newest state.
    if (createRevisionOf(member, own.key) !== own.createRevision) throw lost();
    if (pair === undefined) return waited;
    const predecessor = decodeKeyValue(pair);
    if (createRevisionOf(member, predecessor.key) !== predecessor.createRevision) continue;
    const spans = [predecessor.key, own.key].map(oneKey);
    using reader = new KeyEventReader(member, spans, member.keys.names(ownServer).revision + 1, call);
    let deleted = false;
    while (!deleted) {
      const events = await reader.next();
      deleted = events.some(({ type }) => type === Event_EventType.DELETE);
    }
  }
}
