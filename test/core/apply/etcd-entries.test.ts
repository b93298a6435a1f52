/** Entries in a log that members of etcd share. If these fail, a member of ours holds other data than they do, and says so in no error. */

import { beforeEach, describe, expect, test } from "vitest";
import { latin1ToBytes, utf8Bytes } from "../../../src/base/bytes.js";
import { StoreError } from "../../../src/base/etcd/errors.js";
import { newMessage } from "../../../src/base/protobuf/new-message.js";
import { ProtoWriter } from "../../../src/base/protobuf/protowire.js";
import { GrantEntry } from "../../../src/core/apply/auth-requests.js";
import { RequestField } from "../../../src/core/apply/raft-request.js";
import { needsNesting, nestRanges, unnestResult } from "../../../src/core/apply/txn-ranges.js";
import { decodeTxnRequest } from "../../../src/core/mvcc/codec.js";
import { Permission_Type } from "../../../src/gen/auth.js";
import {
  AuthRoleGrantPermissionRequest,
  AuthUserAddRequest,
  AuthUserChangePasswordRequest,
  InternalAuthenticateRequest,
  PutRequest,
  RangeRequest,
  type RequestOp,
  TxnRequest,
} from "../../../src/gen/etcdserver.js";
import { ClusterMemberAttrSetRequest, ClusterVersionSetRequest } from "../../../src/gen/membership.js";
import { applyAtOnce } from "../../support/fakes/store-at-once.js";
import { refusedWith, State } from "./state.js";

const etcd = 0xcafen;
let state: State;

beforeEach(() => {
  state = new State();
  state.membership.add({
    id: etcd,
    peerUrls: ["http://127.0.0.1:2380"],
    isLearner: false,
    name: "",
    clientUrls: [],
  });
});

function meetEtcd(version = "3.7.0"): void {
  const memberAttributes = { name: "e", clientUrls: [] };
  const name = ClusterMemberAttrSetRequest.encode({ memberID: etcd, memberAttributes }).finish();
  state.applyOfEtcd(RequestField.ClusterMemberAttrSet, name);
  state.applyOfEtcd(
    RequestField.ClusterVersionSet,
    ClusterVersionSetRequest.encode({ ver: version }).finish(),
  );
}

const put = (key: string): RequestOp => ({
  request: { $case: "requestPut", value: newMessage(PutRequest, { key: latin1ToBytes(key) }) },
});
const rangeAt = (revision: number): RequestOp => {
  const value = newMessage(RangeRequest, { key: latin1ToBytes("a"), revision: BigInt(revision) });
  return { request: { $case: "requestRange", value } };
};
const txn = (...success: RequestOp[]): Uint8Array =>
  TxnRequest.encode(newMessage(TxnRequest, { success })).finish();

/** Etcd 3.5 writes every field, also those without a value. */
function requestOfV2(method: string, path: string, value: string): Uint8Array {
  const writer = new ProtoWriter(300).bigField(1, 9n);
  for (const [at, text] of [method, path, value].entries()) writer.bytesFieldAlways(at + 2, utf8Bytes(text));
  writer
    .varint(5 * 8)
    .varint(0)
    .bytesFieldAlways(6, utf8Bytes(""));
  return writer.finish();
}

describe("a member of etcd 3.5", () => {
  const apply = (...request: Parameters<typeof requestOfV2>) =>
    applyAtOnce(state.applier, requestOfV2(...request), 1);

  test("writes its name, its URLs and the cluster version as requests of the old API", () => {
    const attributes = '{"name":"é","clientURLs":["http://127.0.0.1:2379"]}';
    expect(apply("PUT", "/0/members/cafe/attributes", attributes)).toMatchObject({
      id: 9n,
      outcome: { kind: "done" },
    });
    apply("PUT", "/0/version", "3.5.0");
    expect(state.membership.member(etcd)).toMatchObject({ name: "é", clientUrls: ["http://127.0.0.1:2379"] });
    expect(state.membership.clusterVersion).toBe("3.5.0");
    expect(state.membership.hasEtcd).toBe(true);
  });

  test("writes other requests of the old API, which change nothing", () => {
    for (const [method, path] of [
      ["PUT", "/1/key"],
      ["SYNC", ""],
      ["DELETE", "/0/members/cafe/attributes"],
      ["QGET", "/1"],
    ] as const)
      expect(apply(method, path, "x")?.outcome).toEqual({ kind: "done" });
    expect(state.store.revision).toBe(1);
    expect(state.membership.member(etcd)?.name).toBe("");
  });
});

test("the entry with which etcd tests a downgrade changes nothing", () => {
  expect(state.applyOfEtcd(RequestField.DowngradeVersionTest, utf8Bytes("\n\x013"))).toEqual({
    kind: "done",
  });
});

/** If only one kind of member took it, their auth revisions would differ from then on, and one kind would refuse all users. */
test("a new password without a readable hash is refused if a member of etcd proposed it", () => {
  state.auth.addUser({ name: "u", passwordHash: new Uint8Array(), noPassword: false });
  const request = AuthUserChangePasswordRequest.encode({
    name: "u",
    password: "",
    hashedPassword: "no hash",
  });
  expect(state.applyOfEtcd(RequestField.AuthUserChangePassword, request.finish())).toBeInstanceOf(StoreError);
  expect(state.auth.revision).toBe(2);
});

/** A log can still have entries of releases before c6811559, and is applied again after an upgrade. */
test("a permission is merged as in etcd, but an entry of an earlier release has its old effect", () => {
  const { READ, WRITE } = Permission_Type;
  const body = (codec: typeof AuthRoleGrantPermissionRequest, permType: Permission_Type, end: string) => {
    const perm = { permType, key: utf8Bytes("a"), rangeEnd: utf8Bytes(end) };
    return codec.encode({ name: "r", perm }).finish();
  };
  const typesAfter = (write: (type: Permission_Type, end: string) => unknown): readonly number[] => {
    state = new State();
    state.auth.addRole("r");
    for (const type of [READ, WRITE]) for (const end of ["c", ""]) write(type, end);
    return state.auth.permissionsOf("r").map(({ permType }) => permType);
  };
  const field = RequestField.AuthRoleGrantPermission;
  const merged = typesAfter((type, end) => state.apply(field, body(GrantEntry, type, end)));
  const ofEtcd = typesAfter((type, end) =>
    state.applyOfEtcd(field, body(AuthRoleGrantPermissionRequest, type, end)),
  );
  expect([merged, ofEtcd]).toEqual(Array(2).fill([WRITE, READ, WRITE]));
  const old = typesAfter((type, end) => state.apply(field, body(AuthRoleGrantPermissionRequest, type, end)));
  expect(old).toEqual([WRITE, WRITE]);
});

describe("next to a member of etcd", () => {
  test("a lease gets the lowest time to live when its entry is applied", () => {
    expect(state.grant(1n, 1)).toMatchObject({ ttlSeconds: 1 });
    meetEtcd();
    expect(state.grant(2n, 1)).toMatchObject({ ttlSeconds: 2 });
    state.membership.remove(etcd, "may return");
    expect(state.grant(3n, 1)).toMatchObject({ ttlSeconds: 1 });
  });

  test("a token has the index of the entry before its log-in", () => {
    state.auth.addUser({ name: "root", passwordHash: new Uint8Array(), noPassword: false });
    state.auth.addRole("root");
    state.auth.grantRole("root", "root");
    state.auth.enable();
    const request = newMessage(InternalAuthenticateRequest, { name: "root", simpleToken: "t" });
    const logIn = (): unknown =>
      state.apply(RequestField.Authenticate, InternalAuthenticateRequest.encode(request).finish());
    expect(logIn()).toMatchObject({ token: "t.1" });
    meetEtcd();
    expect(logIn()).toMatchObject({ token: "t.3" });
  });

  /** Where the client waits, etcd 3.5 and 3.6 refuse this transaction. All their other members apply it. */
  test("a transaction that etcd proposed is applied without its ranges below version 3.7, and refused from then on", () => {
    meetEtcd("3.6.0");
    const request = txn(put("a"), rangeAt(99));
    expect(state.applyOfEtcd(RequestField.Txn, request)).toMatchObject({ kind: "txn", txn: { revision: 2 } });
    meetEtcd("3.7.0");
    refusedWith(state.applyOfEtcd(RequestField.Txn, request), "FutureRev");
    expect(state.store.revision).toBe(2);
  });

  test("until the releases of a new cluster are known, ranges are checked, and nested in what we propose", () => {
    meetEtcd("3.0.0");
    refusedWith(state.applyOfEtcd(RequestField.Txn, txn(put("a"), rangeAt(99))), "FutureRev");
    const versions = [undefined, "3.0.0", "3.6.0", "3.7.0"];
    const nests = versions.map((clusterVersion) => needsNesting({ hasEtcd: true, clusterVersion }));
    expect(nests).toEqual([true, true, true, false]);
  });

  test("a transaction that we propose below version 3.7 is checked by all members, and answered as ever", () => {
    const ops: RequestOp[] = [
      put("a"),
      rangeAt(0),
      {
        request: { $case: "requestTxn", value: newMessage(TxnRequest, { success: [rangeAt(0)] }) },
      },
    ];
    const plain = state.apply(RequestField.Txn, txn(...ops));
    state = new State();
    const nested = state.apply(RequestField.Txn, nestRanges(txn(...ops)));
    if (!("txn" in nested) || !("txn" in plain)) throw new Error("both are applied");
    expect(unnestResult(decodeTxnRequest(txn(...ops)), nested.txn)).toEqual(plain.txn);
    refusedWith(state.apply(RequestField.Txn, nestRanges(txn(put("a"), rangeAt(99)))), "FutureRev");
  });
});

test("a user from the log of etcd 3.4, which has the password itself, keeps that password", () => {
  const name = "user";
  state.applyOfEtcd(
    RequestField.AuthUserAdd,
    AuthUserAddRequest.encode(newMessage(AuthUserAddRequest, { name, password: "first" })).finish(),
  );
  expect(state.auth.user(name)!.passwordHash).toEqual(utf8Bytes("hash of first"));
  state.applyOfEtcd(
    RequestField.AuthUserChangePassword,
    AuthUserChangePasswordRequest.encode(
      newMessage(AuthUserChangePasswordRequest, { name, password: "second" }),
    ).finish(),
  );
  expect(state.auth.user(name)!.passwordHash).toEqual(utf8Bytes("hash of second"));
});
