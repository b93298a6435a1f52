/** What a member gets and a client sees behind `--namespace`. If this fails, clients read or write keys outside of their namespace. */

import { describe, expect, test } from "vitest";
import { emptyBytes, utf8Bytes, utf8Text } from "../../../src/base/bytes.js";
import { newMessage } from "../../../src/base/protobuf/new-message.js";
import { ProtoWriter } from "../../../src/base/protobuf/protowire.js";
import { Namespace } from "../../../src/extensions/proxy/namespace.js";
import {
  LeaseTimeToLiveResponse,
  PutRequest,
  TxnRequest,
  WatchCreateRequest,
  WatchRequest,
} from "../../../src/gen/etcdserver.js";
import { KeyListRequest, UsageLimit } from "../../../src/gen/quorate.js";

const namespace = new Namespace(utf8Bytes("app/"));
/** Of a transaction, and of an operation in it. */
const [successField, txnField] = [2, 4];
const keyListPath = "/quorate.v1.Keys/KeyList";

describe("a request in a namespace", () => {
  test("with empty fields that stand for all keys gets the whole namespace", () => {
    const { request } = namespace.translation("/etcdserverpb.Watch/Watch");
    const all = newMessage(WatchRequest, {
      requestUnion: {
        $case: "createRequest",
        value: newMessage(WatchCreateRequest, { rangeEnd: Uint8Array.of(0) }),
      },
    });
    const { requestUnion } = WatchRequest.decode(request(WatchRequest.encode(all).finish()));
    const expected = { key: utf8Bytes("app/\0"), rangeEnd: utf8Bytes("app0") };
    expect(requestUnion).toMatchObject({ $case: "createRequest", value: expected });
    const list = KeyListRequest.decode(namespace.translation(keyListPath).request(emptyBytes));
    expect([utf8Text(list.prefix), utf8Text(list.from)]).toEqual(["app/", ""]);
  });

  test("for the location of the backups is refused, so that no undo takes their keys for those of the namespace", () => {
    const { request } = namespace.translation("/quorate.v1.Backups/BackupCheck");
    expect(() => request(emptyBytes)).toThrow("call a member");
  });

  test("is translated at every depth, with its values as they were", () => {
    const value = newMessage(PutRequest, { key: utf8Bytes("a"), value: utf8Bytes("a") });
    const inner = newMessage(TxnRequest, { success: [{ request: { $case: "requestPut", value } }] });
    const txn = newMessage(TxnRequest, { failure: [{ request: { $case: "requestTxn", value: inner } }] });
    const { request } = namespace.translation("/etcdserverpb.KV/Txn");
    const { failure } = TxnRequest.decode(request(TxnRequest.encode(txn).finish()));
    expect(failure[0]).toMatchObject({
      request: {
        value: { success: [{ request: { value: { key: utf8Bytes("app/a"), value: utf8Bytes("a") } } }] },
      },
    });
  });

  test("is refused if it nests more deeply than members allow, or is no message", () => {
    let nested: Uint8Array = emptyBytes;
    for (let depth = 0; depth < 200; depth++) {
      const operation = new ProtoWriter().bytesFieldAlways(txnField, nested).finish();
      nested = new ProtoWriter().bytesFieldAlways(successField, operation).finish();
    }
    const { request } = namespace.translation("/etcdserverpb.KV/Txn");
    expect(() => request(nested)).toThrow("too many operations");
    expect(() => request(Uint8Array.of(0x12))).toThrow("grpc: error unmarshalling request");
  });

  test("of an administrator is about the whole cluster", () => {
    const limit = UsageLimit.encode(
      newMessage(UsageLimit, { subject: { $case: "prefix", value: utf8Bytes("a") } }),
    ).finish();
    expect(namespace.translation("/quorate.v1.Limits/LimitSet").request(limit)).toEqual(limit);
  });
});

test("an answer has no keys outside of the namespace", () => {
  const keys = ["app/a", "b", "app/c"].map(utf8Bytes);
  const { response } = namespace.translation("/etcdserverpb.Lease/LeaseTimeToLive");
  const seen = response(
    LeaseTimeToLiveResponse.encode(newMessage(LeaseTimeToLiveResponse, { ID: 7n, keys })).finish(),
  );
  expect(LeaseTimeToLiveResponse.decode(seen)).toMatchObject({ ID: 7n, keys: ["a", "c"].map(utf8Bytes) });
});
