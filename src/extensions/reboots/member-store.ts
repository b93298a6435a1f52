/** The reboot groups in a member's own store. Every read and write needs the permissions of the caller. */

import { waitOver } from "../../base/async/next-turn.js";
import { emptyBytes, latin1ToBytes, utf8Bytes, utf8Text } from "../../base/bytes.js";
import { intervalOf, prefixSpan } from "../../base/collections/key-interval.js";
import { StoreError } from "../../base/etcd/errors.js";
import { RequestField } from "../../core/apply/raft-request.js";
import { type Caller, ownServer } from "../../core/auth/caller.js";
import { decodeKeyValue } from "../../core/mvcc/codec.js";
import { type RangeRequest, wholeRange } from "../../core/mvcc/requests.js";
import {
  type Compare,
  Compare_CompareResult,
  Compare_CompareTarget,
  type RequestOp,
  TxnRequest,
} from "../../gen/etcdserver.js";
import type { Member } from "../../member/contract.js";
import { lackOfSpace, refuseForSpace } from "../../net/api/kv/quota.js";
import { deleteOp, putOp } from "../../net/api/locks/lease-keys.js";
import type { RebootStore } from "./reboot-store.js";
import { keysOf, type Pair } from "./rules/group.js";
import { quorumPrefix } from "./rules/quorum.js";
import { airlockPrefix, groupsPrefix, RebootDataError } from "./rules/semaphore.js";
import type { Change } from "./rules/slots.js";

/** `callerNow` is called for each step, because users may change between two. Errors of the store: StoreError. */
export function memberRebootStore(member: Member, callerNow: () => Caller): RebootStore {
  return {
    async read(prefix) {
      await member.requests.linearize(callerNow());
      member.identity.checkServing();
      await fetchPairs(member, prefix);
      return readPairs(member, prefix, callerNow());
    },
    async commit(change) {
      const body = TxnRequest.encode(transactionOf(change)).finish();
      const lack = lackOfSpace(member, body);
      if (lack !== undefined) await refuseForSpace(member, lack, callerNow());
      const result = await member.requests.propose(RequestField.Txn, body, callerNow());
      return result.txn.succeeded;
    },
  };
}

/** Lets `read` act as the member itself. Returns nothing while its store is being replaced, or has too much below the prefix. */
export function readOwn<Item>(read: (caller: Caller) => readonly Item[]): readonly Item[] {
  try {
    return read(ownServer);
  } catch (error) {
    if (error instanceof StoreError || error instanceof RebootDataError) return [];
    throw error;
  }
}

/**
 * Reads what this member has, without asking the others. Clients may store anything below the prefix, so it reads only the `wanted` kinds
 * of keys, and first takes their size from the index. Errors: StoreError; RebootDataError if they are too large.
 */
export function readPairs(
  member: Member,
  prefix: string,
  caller: Caller,
  wanted: RegExp = keysOf.everything,
): readonly Pair[] {
  member.access.keys.checkRange(caller.identity, prefixSpan(utf8Bytes(prefix)));
  return wantedKeys(member, prefix, caller, wanted).flatMap((key) =>
    member.keys.range(getOf(key), caller).kvs.map((stored) => pairOf(decodeKeyValue(stored))),
  );
}

/** Brings what `readPairs` needs into memory, so that it does not block on the disk. Undefined if nothing is missing. */
export function fetchPairs(
  member: Member,
  prefix: string,
  wanted: RegExp = keysOf.everything,
): Promise<unknown> | undefined {
  const waits = readOwn((caller) =>
    wantedKeys(member, prefix, caller, wanted).flatMap((key) => {
      const read = member.keys.rangeOrWait(getOf(key), caller);
      return "isOver" in read ? [waitOver(read)] : [];
    }),
  );
  return waits.length === 0 ? undefined : Promise.all(waits);
}

function wantedKeys(member: Member, prefix: string, caller: Caller, wanted: RegExp): readonly string[] {
  const { index, revision } = member.keys.names(caller);
  const keys: string[] = [];
  let bytesLeft = member.memory.shares.rebootGroupBytesMax;
  for (const folder of prefix === airlockPrefix ? [groupsPrefix, quorumPrefix] : [prefix]) {
    const interval = intervalOf(prefixSpan(utf8Bytes(folder)));
    index.visitUse(interval, revision, Number.POSITIVE_INFINITY, (key, { exists, bytes }) => {
      if (!exists || !wanted.test(key)) return;
      bytesLeft -= bytes;
      if (bytesLeft < 0)
        throw new RebootDataError(`the values below ${prefix} are too large for reboot groups`);
      keys.push(key);
    });
  }
  return keys;
}

function getOf(key: string): RangeRequest {
  return { ...wholeRange, key: latin1ToBytes(key), rangeEnd: emptyBytes };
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
