/** The keys of the fleet in a member's own store. */

import { waitOver } from "../../base/async/next-turn.js";
import { bytesToLatin1, emptyBytes, latin1ToBytes, utf8Bytes, utf8Text } from "../../base/bytes.js";
import { intervalOf, prefixSpan } from "../../base/collections/key-interval.js";
import { StoreError } from "../../base/etcd/errors.js";
import { RequestField } from "../../core/apply/raft-request.js";
import { type Caller, ownServer } from "../../core/auth/caller.js";
import { decodeKeyValue } from "../../core/mvcc/codec.js";
import { type RangeRequest, wholeRange } from "../../core/mvcc/requests.js";
import type { Page, RebootStore } from "../../fleet/reboot-store.js";
import type { Change, Write } from "../../fleet/rules/change.js";
import { keysOf } from "../../fleet/rules/group.js";
import { quorumPrefix } from "../../fleet/rules/quorum.js";
import {
  airlockFolder,
  airlockPrefix,
  groupsPrefix,
  type Pair,
  RebootDataError,
} from "../../fleet/rules/semaphore.js";
import {
  type Compare,
  Compare_CompareResult,
  Compare_CompareTarget,
  type RequestOp,
  TxnRequest,
} from "../../gen/etcdserver.js";
import { processLoop } from "../../loop/process-loop.js";
import type { Member } from "../../member/contract.js";
import { lackOfSpace, refuseForSpace } from "../../net/api/kv/quota.js";
import { grantLease } from "../../net/api/lease/lease.js";
import { deleteOp, putOp } from "../../net/api/locks/lease-keys.js";

type KeyTest = Pick<RegExp, "test">;

/**
 * The store for the decisions of one group. The caller must be allowed to read that group, and to write. The member reads all else as itself,
 * so no guard depends on a permission. `callerNow` is called for each step, because users may change between two. Errors: StoreError.
 */
export function memberRebootStore(member: Member, group: string, callerNow: () => Caller): RebootStore {
  const folder = airlockFolder(group);
  const wanted: KeyTest = {
    test: (key) => (key.startsWith(folder) ? keysOf.everything : keysOf.holders).test(key),
  };
  return {
    async read(prefix) {
      await member.requests.linearize(callerNow());
      member.identity.checkServing();
      member.access.keys.checkRange(callerNow().identity, prefixSpan(utf8Bytes(folder)));
      await fetchPairs(member, prefix, wanted);
      return readPairs(member, prefix, ownServer, wanted);
    },
    ...ownRecords(member),
    commit: (change) => commitAs(member, change, callerNow),
  };
}

/** Reads the member's own state, one slice at a time. Errors: StoreError. */
export function ownRecords({ keys }: Member): Pick<RebootStore, "page"> {
  return {
    async page(start, end, limit): Promise<Page> {
      const span = { key: latin1ToBytes(start), rangeEnd: latin1ToBytes(end) };
      const cursor = keys.openRange({ ...wholeRange, ...span, limit }, ownServer);
      const pairs: Pair[] = [];
      const take = (stored: Uint8Array): void => {
        const { key, value, modRevision } = decodeKeyValue(stored);
        pairs.push({ key: bytesToLatin1(key), value: utf8Text(value), modRevision });
      };
      try {
        while (cursor.count > 0 && pairs.length === 0) {
          await (cursor.waitsFor === undefined ? processLoop.nextStep() : waitOver(cursor.waitsFor));
          if (cursor.nextInto({ take })) break;
        }
      } finally {
        cursor.release();
      }
      return { pairs, more: pairs.length < cursor.count };
    },
  };
}

/** Errors: StoreError. */
export async function commitAs(member: Member, change: Change, callerNow: () => Caller): Promise<boolean> {
  const operationOf = async ({ key, value, ttlSeconds }: Write): Promise<RequestOp> => {
    if (value === undefined) return deleteOp(utf8Bytes(key));
    const lease =
      ttlSeconds && (await grantLease(member, { id: 0n, ttlSeconds }, { ttlSecondsMin: 1 }, callerNow()));
    return putOp(utf8Bytes(key), utf8Bytes(value), lease ? lease.id : 0n);
  };
  const success = await Promise.all(change.writes.map(operationOf));
  const body = TxnRequest.encode({ compare: change.unchanged.map(compareOf), success, failure: [] }).finish();
  const lack = lackOfSpace(member, body);
  if (lack !== undefined) await refuseForSpace(member, lack, callerNow());
  const result = await member.requests.propose(RequestField.Txn, body, callerNow());
  return result.txn.succeeded;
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
  wanted: KeyTest = keysOf.everything,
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
  wanted: KeyTest = keysOf.everything,
): Promise<unknown> | undefined {
  const waits = readOwn((caller) =>
    wantedKeys(member, prefix, caller, wanted).flatMap((key) => {
      const read = member.keys.rangeOrWait(getOf(key), caller);
      return "isOver" in read ? [waitOver(read)] : [];
    }),
  );
  return waits.length === 0 ? undefined : Promise.all(waits);
}

function wantedKeys(member: Member, prefix: string, caller: Caller, wanted: KeyTest): readonly string[] {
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

function compareOf({ key, modRevision }: Change["unchanged"][number]): Compare {
  return {
    result: Compare_CompareResult.EQUAL,
    target: Compare_CompareTarget.MOD,
    key: utf8Bytes(key),
    targetUnion: { $case: "modRevision", value: BigInt(modRevision) },
    rangeEnd: emptyBytes,
  };
}
