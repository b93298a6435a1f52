/** Entries are encoded as etcd encodes them. If this fails, an etcd member deletes other keys than ours, or crashes at each start. */
import { type DescMessage, fromBinary, toBinary } from "@bufbuild/protobuf";
import { expect, test } from "vitest";
import { limits } from "../../../src/base/limits.js";
import { seededRandom } from "../../../src/base/prng.js";
import { ProtoWriter } from "../../../src/base/protobuf/protowire.js";
import { canonicalRequest } from "../../../src/core/apply/canonical-request.js";
import { RequestField } from "../../../src/core/apply/raft-request.js";
import { decodeTxnRequest } from "../../../src/core/mvcc/codec.js";
import type { Member } from "../../../src/member/contract.js";
import { messagesOf } from "../../../src/net/api/json/messages.js";
import { everyMethod } from "../../net/api/every-method.js";
import { freshAccess } from "../../support/fakes/access.js";
import { patientCall, patientClient, sameCaller } from "../../support/fakes/callers.js";
import { testMemory } from "../../support/fakes/test-memory.js";
import { schema } from "../../support/schema.js";
import { RandomEncodings } from "./unusual-encoding.js";

const logged = schema.getMessage("etcdserverpb.InternalRaftRequest")!.fields;
const typeOf = (field: number): DescMessage => logged.find(({ number }) => number === field)!.message!;
const hex = (bytes: Uint8Array): string => Buffer.from(bytes).toString("hex");

/** With many deviations in a message, and with about one: each alone must be noticed. */
function samples(type: DescMessage, count: number) {
  const sources = [2, 8, 60].map((rarity) => new RandomEncodings(seededRandom(rarity), rarity));
  return Array.from({ length: count }, (_, at) => sources[at % sources.length]!.message(type));
}

/** By an independent implementation of protobuf. */
function encodedAgain(type: DescMessage, bytes: Uint8Array): Uint8Array {
  return toBinary(type, fromBinary(type, bytes, { readUnknownFields: false }));
}

test.each(["Put", "DeleteRange", "Txn", "Compaction"] as const)(
  "each encoding of a %s becomes the canonical one, which is not copied",
  (name) => {
    const field = RequestField[name];
    for (const { canonical, unusual } of samples(typeOf(field), 300)) {
      expect(hex(encodedAgain(typeOf(field), canonical))).toBe(hex(canonical));
      expect(hex(canonicalRequest(field, unusual)), hex(unusual)).toBe(hex(canonical));
      // Enums out of range take the slow path.
      if (name !== "Txn") expect(canonicalRequest(field, canonical)).toBe(canonical);
    }
  },
);

test("a transaction means the same as it did when its caller was checked", () => {
  const decoded = (bytes: Uint8Array) => decodeTxnRequest(Buffer.from(bytes));
  const text = (bytes: Uint8Array) =>
    JSON.stringify(decoded(bytes), (_key, value) =>
      typeof value === "bigint" ? `${value}n` : (value?.data ?? (value instanceof Uint8Array ? [] : value)),
    );
  for (const { unusual } of samples(typeOf(RequestField.Txn), 100))
    expect(text(canonicalRequest(RequestField.Txn, unusual))).toBe(text(unusual));
});

test("the transaction of a Kubernetes update is not copied", () => {
  const update = Buffer.from("0a0810021a016130ac02120812060a01611201311a050a030a0161", "hex");
  expect(canonicalRequest(RequestField.Txn, update)).toBe(update);
});

const proposals: { readonly field: number; readonly body: Uint8Array }[] = [];
const member = {
  access: freshAccess(),
  upkeep: { shortage: () => undefined, memoryShortage: () => undefined, spaceForDelete: () => "ample" },
  keys: { sizeOf: () => 0, spaceLeftBytes: Number.POSITIVE_INFINITY },
  timelines: { history: { timelines: [], revision: Number.MAX_SAFE_INTEGER } },
  requests: {
    propose: (field: number, body: Uint8Array) => {
      proposals.push({ field, body: canonicalRequest(field, body) });
      throw new Error("proposed");
    },
  },
  memory: testMemory,
} as unknown as Member;

const proposing = everyMethod(member).flatMap((method) => {
  const { input } = messagesOf(method.path);
  const isLogged = logged.some(({ message }) => message?.typeName === input.typeName);
  // No member proposes a range.
  return method.kind === "unary" && isLogged && input.name !== "RangeRequest" ? [{ method, input }] : [];
});

test.each(proposing.map((each) => [each.method.path, each] as const))(
  "%s proposes what etcd would, however its client encodes",
  async (_path, { method, input }) => {
    for (const { unusual } of samples(input, 20)) {
      const handle = async () =>
        method.handle(method.decode(unusual), patientClient, patientCall, sameCaller);
      await handle().catch(() => {});
    }
    expect(proposals.length).toBeGreaterThan(0);
    for (const { field, body } of proposals.splice(0)) {
      // etcd skips this field, which our members need (`GrantEntry`).
      const mark = field === RequestField.AuthRoleGrantPermission ? "80e20901" : "";
      expect(hex(body)).toBe(hex(encodedAgain(typeOf(field), body)) + mark);
    }
  },
);

function nestedTxn(depth: number, innermost: Uint8Array): Uint8Array {
  let txn = innermost;
  for (let level = 1; level < depth; level++)
    txn = new ProtoWriter().messageField(2, (op) => op.bytesFieldAlways(4, txn)).finish();
  return txn;
}

test("a request is rewritten at the deepest nesting that clients may use", () => {
  const [unusual, canonical] = ["12071a050a01611200", "12051a030a0161"].map((text) =>
    nestedTxn(limits.txnDepthMax, Buffer.from(text, "hex")),
  );
  expect(hex(canonicalRequest(RequestField.Txn, unusual!))).toBe(hex(canonical!));
});
