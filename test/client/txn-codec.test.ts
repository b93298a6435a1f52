import { expect, test } from "vitest";
import { limits } from "../../src/base/limits.js";
import { newMessage } from "../../src/base/protobuf/new-message.js";
import { compare } from "../../src/client/index.js";
import { encodeTxnRequest } from "../../src/client/services/kv.js";
import { TxnBuilder } from "../../src/client/services/txn.js";
import { TxnRequest } from "../../src/gen/etcdserver.js";

const neverSent = () => Promise.reject(new Error("not sent in this test"));

test("a comparison with an empty value still contains the value field", () => {
  const request = newMessage(TxnRequest, { compare: [compare("k", "value", "=", "")] });
  const bytes = [...encodeTxnRequest(request)];
  // Field 7 of the comparison, length 0. Without it, a server treats every value as equal.
  expect(bytes.slice(-2)).toEqual([0x3a, 0x00]);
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
