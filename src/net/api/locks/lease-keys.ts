/**
 * The queue that locks and elections share. A client enters it with a key `<name>/<lease in hex>`, attached to its
 * lease. The client whose key was created first holds the lock or leads. Every other client waits until the key created
 * right before its own is deleted, so each deletion wakes one client. When a lease ends, its key leaves the queue.
 *
 * A client can wait for long, and users and permissions may change meanwhile. Its permission to read the queue is checked when
 * it comes; after that, this server reads the queue by itself.
 */

import { assert } from "../../../base/assert.js";
import { waitOver } from "../../../base/async/next-turn.js";
import type { LeaseId, Revision } from "../../../base/brand.js";
import { concatBytes, emptyBytes, utf8Bytes } from "../../../base/bytes.js";
import type { KeySpan } from "../../../base/collections/key-interval.js";
import { isStoreError } from "../../../base/etcd/errors.js";
import { newMessage } from "../../../base/protobuf/new-message.js";
import { RequestField } from "../../../core/apply/raft-request.js";
import { checkIdentified } from "../../../core/auth/access.js";
import { type Caller, ownServer } from "../../../core/auth/caller.js";
import { decodeKeyValue, type KeyValue } from "../../../core/mvcc/codec.js";
import type { RangeResult } from "../../../core/mvcc/range/range-result.js";
import { SortOrder, SortTarget, wholeRange } from "../../../core/mvcc/requests.js";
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
import type { Member } from "../../../member/contract.js";
import { type CallRow, changing } from "../call-row.js";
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

/** Of the calls that enter the queue. */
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
  keys: ({ name }) => changing(candidates(name)),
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

export interface Entered {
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
): Promise<Entered> {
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

/** Without its value, which may be on disk. */
function pairOf(member: Member, key: Uint8Array): KeyValue | undefined {
  return firstPair(
    member.keys.range({ ...wholeRange, key, rangeEnd: emptyBytes, keysOnly: true }, ownServer),
  );
}

/** Returns the existing pair with the lowest create revision, from the local state. */
export async function firstCreated({ keys }: Member, span: KeySpan): Promise<RangeResult> {
  const request = { ...byCreation, ...span, limit: 1, sortOrder: SortOrder.Ascend };
  const listed = keys.range({ ...request, keysOnly: true }, ownServer);
  const key = firstPair(listed)?.key;
  const read = key && keys.rangeOrWait({ ...wholeRange, key, rangeEnd: emptyBytes }, ownServer);
  if (read === undefined || !("isOver" in read)) return read ?? listed;
  await waitOver(read);
  return keys.range(request, ownServer);
}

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
  for (let waited = false; ; waited = true) {
    const before = lastCreatedBefore(member, span, own.createRevision);
    const predecessor = firstPair(before);
    if (pairOf(member, own.key)?.createRevision !== own.createRevision) throw lost();
    if (predecessor === undefined) return waited;
    const spans = [predecessor.key, own.key].map((key) => ({ key, rangeEnd: emptyBytes }));
    using reader = new KeyEventReader(member, spans, before.revision + 1, call);
    let deleted = false;
    while (!deleted) {
      const { events } = await reader.next();
      deleted = events.some(({ type }) => type === Event_EventType.DELETE);
    }
  }
}

function lastCreatedBefore(member: Member, span: KeySpan, createRevision: Revision): RangeResult {
  const maxCreateRevision = createRevision - 1;
  const request = { ...byCreation, ...span, limit: 1, sortOrder: SortOrder.Descend, maxCreateRevision };
  return member.keys.range({ ...request, keysOnly: true }, ownServer);
}

function firstPair({ kvs }: RangeResult): KeyValue | undefined {
  return kvs[0] === undefined ? undefined : decodeKeyValue(kvs[0]);
}

const byCreation = { ...wholeRange, sortTarget: SortTarget.Create };
