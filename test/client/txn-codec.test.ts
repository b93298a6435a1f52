import fc from "fast-check";
import { expect, test } from "vitest";
import { limits } from "../../src/base/limits.js";
import { newMessage } from "../../src/base/protobuf/new-message.js";
import { compare, del, get, put, type RequestOp } from "../../src/client/index.js";
import { encodeTxnRequest } from "../../src/client/services/kv.js";
import { TxnBuilder } from "../../src/client/services/txn.js";
import { TxnRequest } from "../../src/gen/etcdserver.js";
import { runs } from "../support/vitest/runs.js";

const neverSent = () => Promise.reject(new Error("not sent in this test"));

test("a comparison with an empty value still contains the value field", () => {
  const request = newMessage(TxnRequest, { compare: [compare("k", "value", "=", "")] });
  const bytes = [...encodeTxnRequest(request)];
  // Field 7 of the comparison, length 0. Without it, a server treats every value as equal.
  expect(bytes.slice(-2)).toEqual([0x3a, 0x00]);
});

test("other transactions are encoded as the generated codec encodes them", () => {
  const text = fc.string({ minLength: 1, maxLength: 6 });
  const operation = fc.oneof(
    text.map((key) => get(key, { prefix: true, limit: 3 })),
    fc.tuple(text, fc.string()).map(([key, value]) => put(key, value, { lease: 7n })),
    text.map((key) => del(key, { prevKv: true })),
  );
  const condition = fc.oneof(
    fc.tuple(text, fc.bigInt(-1n, 1n << 62n)).map(([key, n]) => compare(key, "mod", ">", n)),
    fc.tuple(text, text).map(([key, value]) => compare(key, "value", "!=", value)),
  );
  const request = fc.record({
    compare: fc.array(condition),
    success: fc.array(operation),
    failure: fc.array(operation),
  });
  fc.assert(
    fc.property(request, request, (outer, inner) => {
      const nested: RequestOp = { request: { $case: "requestTxn", value: newMessage(TxnRequest, inner) } };
      const whole = newMessage(TxnRequest, { ...outer, success: [...outer.success, nested] });
      expect([...encodeTxnRequest(whole)]).toEqual([...TxnRequest.encode(whole).finish()]);
    }),
    { numRuns: runs(50) },
  );
});

test("endlessly nested transactions are refused without endless recursion", () => {
  let builder = new TxnBuilder(neverSent);
  for (let depth = 0; depth <= limits.txnDepthMax; depth++) {
    builder = new TxnBuilder(neverSent).then(builder.asOperation());
  }
  const { request } = builder.asOperation();
  const nested = request?.$case === "requestTxn" ? request.value : expect.unreachable();
  expect(() => encodeTxnRequest(nested)).toThrow(`nest deeper than ${limits.txnDepthMax}`);
});

test("awaiting a builder without commit() fails with a hint and does not hang", async () => {
  const builder: PromiseLike<unknown> = new TxnBuilder(neverSent) as never;
  await expect(async () => await builder).rejects.toThrow("end it with .commit()");
});
