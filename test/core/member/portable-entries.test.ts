/** If this fails, a standby or a restore applies an etcd member's transaction with another effect than the cluster did. */
import { expect, test } from "vitest";
import { newMessage } from "../../../src/base/protobuf/new-message.js";
import { decodeRaftRequest, encodeRaftRequest, RequestField } from "../../../src/core/apply/raft-request.js";
import { anonymous } from "../../../src/core/auth/caller.js";
import { portableEntries } from "../../../src/core/member/portable-entries.js";
import { Gaps } from "../../../src/core/mvcc/gaps.js";
import { type Entry, EntryType } from "../../../src/core/raft/types.js";
import {
  Compare,
  Compare_CompareResult,
  Compare_CompareTarget,
  TxnRequest,
} from "../../../src/gen/etcdserver.js";

function comparing(index: number, revision: bigint): Entry {
  const compare = newMessage(Compare, {
    target: Compare_CompareTarget.MOD,
    result: Compare_CompareResult.LESS,
    targetUnion: { $case: "modRevision", value: revision },
  });
  const body = TxnRequest.encode({ compare: [compare], success: [], failure: [] }).finish();
  const data = encodeRaftRequest({ id: 1n, identity: anonymous, field: RequestField.Txn, body });
  return { index, term: 2, type: EntryType.Normal, data };
}

/** The operands that a reader gets. `etcdSince`: 0 without an etcd member. */
function read(entries: readonly Entry[], etcdSince: number) {
  const mvcc = { gaps: new Gaps([{ last: 7, next: 1000 }]) };
  const state = { mvcc, membership: { hasEtcd: etcdSince > 0, etcdSince }, auth: { revision: 1 } };
  return portableEntries(entries, state as Parameters<typeof portableEntries>[1])?.map(
    ({ data }) => TxnRequest.decode(decodeRaftRequest(data).body).compare[0]!.targetUnion!.value,
  );
}

test("an operand in a gap is replaced beside an etcd member, and not handed out after that member has left", () => {
  const entries = [comparing(11, 5n), comparing(12, 9n), comparing(13, 5n)];
  expect(read(entries, 10)).toEqual([5n, 1000n, 5n]);
  for (const etcdSince of [0, 13]) {
    expect(read(entries, etcdSince)).toEqual([5n]);
    expect(read(entries.slice(1), etcdSince)).toBeUndefined();
  }
});
