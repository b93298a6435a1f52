/** The reboot groups in a member's own store. Every read and write needs the permissions of the caller. */

import {
  bytesToLatin1,
  concatBytes,
  emptyBytes,
  prefixEnd,
  utf8Bytes,
  utf8Text,
  zeroByte,
} from "../../base/bytes.js";
import { StoreError } from "../../base/etcd/errors.js";
import { prefixSpan } from "../../base/key-interval.js";
import { RequestField } from "../../core/apply/raft-request.js";
import { type Caller, ownServer } from "../../core/auth/caller.js";
import { decodeKeyValue } from "../../core/mvcc/codec.js";
import { wholeRange } from "../../core/mvcc/requests.js";
import {
  type Compare,
  Compare_CompareResult,
  Compare_CompareTarget,
  type RequestOp,
  TxnRequest,
} from "../../gen/etcdserver.js";
import type { Member } from "../../member/contract.js";
import { deleteOp, putOp } from "../../net/api/lease-keys.js";
import { isOverQuota, refuseForSpace } from "../../net/api/quota.js";
import type { RebootStore } from "./reboot-store.js";
import { type Pair, waitingFolder } from "./rules/group.js";
import { airlockPrefix } from "./rules/semaphore.js";
import type { Change } from "./rules/slots.js";

/** `callerNow` is called for each step, because users may change between two. Errors of the store: StoreError. */
export function memberRebootStore(member: Member, callerNow: () => Caller): RebootStore {
  return {
    async read(prefix) {
      await member.requests.linearize(callerNow());
      return readPairs(member, prefix, callerNow());
    },
    async commit(change) {
      const body = TxnRequest.encode(transactionOf(change)).finish();
      if (isOverQuota(member, body)) await refuseForSpace(member, callerNow());
      const result = await member.requests.propose(RequestField.Txn, body, callerNow());
      return result.txn.succeeded;
    },
  };
}

/** Lets `read` act as the member itself. Returns nothing while its store is being replaced. */
export function readOwn(read: (caller: Caller) => readonly Pair[]): readonly Pair[] {
  try {
    return read(ownServer);
  } catch (error) {
    if (error instanceof StoreError) return [];
    throw error;
  }
}

/** Reads what this member has, without asking the others. */
export function readPairs(member: Member, prefix: string, caller: Caller): readonly Pair[] {
  const span = prefixSpan(utf8Bytes(prefix));
  member.access.keys.checkRange(caller.identity, span);
  return member.keys
    .range({ ...wholeRange, ...span }, caller)
    .kvs.map(decodeKeyValue)
    .map(pairOf);
}

/** The semaphore, record and settings of a group, and the first waiting machine of the next one. */
const pageKeys = 4;

/** The same for all keys of airlock except those of waiting machines, which it skips without reading them. */
export function readWithoutWaiters(member: Member, caller: Caller): readonly Pair[] {
  const span = prefixSpan(utf8Bytes(airlockPrefix));
  member.access.keys.checkRange(caller.identity, span);
  const pairs: Pair[] = [];
  for (let { key } = span; ; ) {
    const page = member.keys.range({ ...wholeRange, ...span, key, limit: pageKeys }, caller).kvs;
    for (const stored of page.map(decodeKeyValue)) {
      const at = bytesToLatin1(stored.key).indexOf(`/${waitingFolder}`);
      if (at < 0) pairs.push(pairOf(stored));
      key =
        at < 0
          ? concatBytes([stored.key, zeroByte])
          : prefixEnd(stored.key.subarray(0, at + 1 + waitingFolder.length));
    }
    if (page.length < pageKeys) return pairs;
  }
}

function pairOf({ key, value, modRevision }: ReturnType<typeof decodeKeyValue>): Pair {
  return { key: utf8Text(key), value: utf8Text(value), modRevision };
}

function transactionOf({ unchanged, writes }: Change): TxnRequest {
  return {
    compare: unchanged.map(
      ({ key, modRevision }): Compare => ({
        result: Compare_CompareResult.EQUAL,
        target: Compare_CompareTarget.MOD,
        key: utf8Bytes(key),
        targetUnion: { $case: "modRevision", value: BigInt(modRevision) },
        rangeEnd: emptyBytes,
      }),
    ),
    success: writes.map(
      ({ key, value }): RequestOp =>
        value === undefined ? deleteOp(utf8Bytes(key)) : putOp(utf8Bytes(key), utf8Bytes(value), 0n),
    ),
    failure: [],
  };
}
