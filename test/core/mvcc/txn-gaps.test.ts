/** If this fails, clients get other results than from etcd after a failover, or members of two releases diverge. */
import { expect, test } from "vitest";
import { finish } from "../../../src/base/async/steps.js";
import { newMessage } from "../../../src/base/protobuf/new-message.js";
import { canonicalRequest } from "../../../src/core/apply/canonical-request.js";
import { RequestField } from "../../../src/core/apply/raft-request.js";
import { decodeTxnRequest } from "../../../src/core/mvcc/codec.js";
import type { TxnResult } from "../../../src/core/mvcc/results.js";
import { withoutGapRevisions } from "../../../src/core/mvcc/txn-gaps.js";
import {
  Compare,
  Compare_CompareResult,
  Compare_CompareTarget,
  RangeRequest,
  TxnRequest,
} from "../../../src/gen/etcdserver.js";
import { freshStore, put } from "../../support/fakes/mvcc.js";

const { EQUAL, GREATER, LESS, NOT_EQUAL } = Compare_CompareResult;
const { store } = freshStore();
store.put(put("a", ""));
store.leaveOut([{ last: 2, next: 200 }]);
store.raise(200);
store.put(put("b", ""));

/** The comparison, and the same in a nested transaction. */
function txnOf(compare: Partial<Compare>): Uint8Array {
  const inner = { compare: [newMessage(Compare, compare)], success: [], failure: [] };
  const nested = [{ request: { $case: "requestTxn", value: inner } } as const];
  return TxnRequest.encode({ ...inner, success: nested, failure: nested }).finish();
}

function resultsOf({ succeeded, responses: [nested] }: TxnResult): readonly unknown[] {
  return [succeeded, nested?.kind === "txn" && nested.result.succeeded];
}

const applied = (entry: Uint8Array, ignoresGaps = false) =>
  resultsOf(finish(store.txnInSteps(decodeTxnRequest(entry), undefined, true, ignoresGaps)));

test.each([
  [Compare_CompareTarget.MOD, "modRevision"],
  [Compare_CompareTarget.CREATE, "createRevision"],
] as const)(
  "target %i: a comparison of the %s is arithmetic, in a read and through the log",
  (target, $case) => {
    const spans = [
      ["a", "", [2]],
      ["b", "", [201]],
      ["missing", "", [0]],
      ["a", "c", [2, 201]],
    ] as const;
    for (const [key, end, revisions] of spans)
      for (const operand of [0, 2, 3, 199, 200, 201])
        for (const result of [EQUAL, GREATER, LESS, NOT_EQUAL]) {
          const holds = (revision: number): boolean =>
            [revision === operand, revision > operand, revision < operand, revision !== operand][result]!;
          const expected = Array(2).fill(revisions.every(holds));
          const targetUnion = { $case, value: BigInt(operand) };
          const txn = txnOf({
            key: Buffer.from(key),
            rangeEnd: Buffer.from(end),
            target,
            result,
            targetUnion,
          });
          const entry = withoutGapRevisions(txn, store.gaps, "fail");
          expect(applied(entry), `${key} ${result} ${operand}`).toEqual(expected);
          for (const logged of [entry, txn]) expect(applied(logged, true), "beside etcd").toEqual(expected);
          const read = store.readTxn({ ...decodeTxnRequest(txn), success: [], failure: [] });
          expect(finish(read)).toMatchObject({ succeeded: expected[0] });
          expect(canonicalRequest(RequestField.Txn, entry)).toBe(entry);
          expect(entry === txn).toBe(!store.gaps.has(operand));
        }
  },
);

test("an entry that release 0.2 has logged keeps its effect", () => {
  const targetUnion = { $case: "modRevision", value: 3n } as const;
  const entry = txnOf({
    key: Buffer.from("a"),
    target: Compare_CompareTarget.MOD,
    result: LESS,
    targetUnion,
  });
  expect(applied(entry)).toEqual([false, false]);
});

test("a read in a gap fails everywhere if we propose it, and nowhere if etcd does", () => {
  const value = newMessage(RangeRequest, { key: Buffer.from("a"), revision: 3n });
  const inner = {
    compare: [],
    success: [{ request: { $case: "requestRange", value } } as const],
    failure: [],
  };
  const txn = TxnRequest.encode({
    ...inner,
    success: [{ request: { $case: "requestTxn", value: inner } }],
  }).finish();
  const ours = withoutGapRevisions(txn, store.gaps, "fail");
  expect(canonicalRequest(RequestField.Txn, ours)).toBe(ours);
  for (const ignoresGaps of [false, true]) expect(() => applied(ours, ignoresGaps)).toThrow("Compacted");
  expect(applied(txn, true)).toEqual([true, true]);
  expect(applied(withoutGapRevisions(txn, store.gaps, "succeed")), "at a standby").toEqual([true, true]);
  expect(() => applied(txn), "as an earlier release has logged it").toThrow("Compacted");
});
