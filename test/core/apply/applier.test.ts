/** If these fail, members that apply the same log hold different data. */

import { beforeEach, describe, expect, test } from "vitest";
import { emptyBytes, latin1ToBytes } from "../../../src/base/bytes.js";
import type { StoreError } from "../../../src/base/etcd/errors.js";
import { newMessage } from "../../../src/base/protobuf/new-message.js";
import { encodeLeaseCheckpoints, encodeLeaseId } from "../../../src/core/apply/lease-requests.js";
import { ownFeatureVersion } from "../../../src/core/apply/own-requests.js";
import { RequestField } from "../../../src/core/apply/raft-request.js";
import type { ApplyResult } from "../../../src/core/apply/result.js";
import type { LoggedIdentity } from "../../../src/core/auth/caller.js";
import { Membership } from "../../../src/core/membership/membership.js";
import {
  AlarmRequest_AlarmAction,
  AlarmType,
  AuthUserAddRequest,
  CompactionRequest,
  DeleteRangeRequest,
  InternalAuthenticateRequest,
  PutRequest,
  TxnRequest,
} from "../../../src/gen/etcdserver.js";
import { ClusterMemberAttrSetRequest, ClusterVersionSetRequest } from "../../../src/gen/membership.js";
import { applyAtOnce } from "../../support/fakes/store-at-once.js";
import { memberId, refusedWith, State } from "./state.js";

const { ACTIVATE, DEACTIVATE, GET } = AlarmRequest_AlarmAction;
const { NOSPACE, CORRUPT, NONE } = AlarmType;
let state: State;

beforeEach(() => {
  state = new State();
});

describe("entries without a known request", () => {
  test("a new leader's empty entry changes nothing and gives no answer", () => {
    expect(applyAtOnce(state.applier, new Uint8Array(), 1)).toBeUndefined();
  });

  test("an entry that can not be decoded is ignored, and does not stop the member", () => {
    expect(applyAtOnce(state.applier, Uint8Array.of(0xff, 0xff), 1)).toBeUndefined();
    expect(state.store.revision).toBe(1);
  });

  test("a request that can not be decoded fails, and changes nothing", () => {
    refusedWith(state.apply(RequestField.Put, Uint8Array.of(10, 200)), "Other");
    expect(state.store.revision).toBe(1);
  });

  test("a request of a newer version is refused, in the same way by every member", () => {
    refusedWith(state.apply(1_400, new Uint8Array()), "NotCapable");
  });
});

describe("keys", () => {
  test("puts, deletes, transactions and compactions reach the store", () => {
    expect(state.put("a")).toMatchObject({ kind: "put", put: { revision: 2 } });
    expect(state.delete("a")).toMatchObject({
      kind: "deleteRange",
      deleteRange: { deleted: 1, revision: 3 },
    });
    const txn = newMessage(TxnRequest, {
      success: [
        { request: { $case: "requestPut", value: newMessage(PutRequest, { key: latin1ToBytes("b") }) } },
      ],
    });
    expect(state.apply(RequestField.Txn, TxnRequest.encode(txn).finish())).toMatchObject({
      kind: "txn",
      txn: { succeeded: true, revision: 4 },
    });
    const compaction = CompactionRequest.encode({ revision: 3n, physical: false }).finish();
    expect(state.apply(RequestField.Compaction, compaction)).toEqual({ kind: "compaction", revision: 4 });
    refusedWith(state.apply(RequestField.Compaction, compaction), "Compacted");
  });
});

describe("leases", () => {
  test("are granted with the id and the time in the log, and refused in the same way by every member", () => {
    expect(state.grant(7n, 60)).toEqual({ kind: "leaseGrant", id: 7n, ttlSeconds: 60 });
    refusedWith(state.grant(7n, 60), "LeaseExist");
    refusedWith(state.grant(0n, 60), "LeaseNotFound");
    refusedWith(state.grant(8n, 9_000_000_001), "LeaseTTLTooLarge");
  });

  test("delete all their keys in one revision when revoked; a lease without keys makes no revision", () => {
    state.grant(7n, 60);
    state.grant(8n, 60);
    for (const key of ["c", "a", "b"]) state.put(key, 7n);
    state.put("kept");
    const listing = (names: string) => expect.toSatisfy((keys) => [...keys].join() === names);
    expect(state.revoke(7n)).toEqual({ kind: "leaseRevoke", id: 7n, keys: listing("a,b,c"), revision: 6 });
    expect(state.count()).toBe(1);
    expect(state.revoke(8n)).toEqual({ kind: "leaseRevoke", id: 8n, keys: listing(""), revision: 6 });
    refusedWith(state.revoke(8n), "LeaseNotFound");
    refusedWith(state.put("d", 7n), "LeaseNotFound");
  });

  test("do not delete a key that has moved to another lease, or to none", () => {
    state.grant(7n, 60);
    state.grant(8n, 60);
    for (const key of ["a", "b", "c"]) state.put(key, 7n);
    state.put("a", 8n);
    state.put("b");
    state.delete("c");
    state.put("c");
    state.revoke(7n);
    expect(state.count()).toBe(3);
    expect([...state.store.keysOf(8n)]).toEqual(["a"]);
  });

  test("take the time left from a checkpoint, which may also name a lease that is gone", () => {
    state.grant(7n, 60);
    const body = encodeLeaseCheckpoints([
      { id: 6n, remainingSeconds: 3 },
      { id: 7n, remainingSeconds: 20 },
    ]);
    expect(state.apply(RequestField.LeaseCheckpoint, body)).toEqual({ kind: "done" });
    expect(state.leases.find(7n)?.remainingSeconds).toBe(20);
  });
});

describe("alarms", () => {
  test("are raised, listed and cleared through the log", () => {
    const record = { memberId, alarm: "NOSPACE" };
    expect(state.alarm(ACTIVATE, NOSPACE)).toEqual({ kind: "alarm", alarms: [record] });
    expect(state.alarm(GET, NONE)).toEqual({ kind: "alarm", alarms: [record] });
    expect(state.alarm(GET, CORRUPT)).toEqual({ kind: "alarm", alarms: [] });
    expect(state.alarm(ACTIVATE, NONE)).toEqual({ kind: "alarm", alarms: [] });
    expect(state.alarm(DEACTIVATE, NOSPACE)).toEqual({ kind: "alarm", alarms: [record] });
    expect(state.alarm(DEACTIVATE, NOSPACE)).toEqual({ kind: "alarm", alarms: [] });
  });

  test("NOSPACE refuses puts and grants, but allows deletes and revokes", () => {
    state.grant(7n, 60);
    state.put("a", 7n);
    state.put("b");
    state.alarm(ACTIVATE, NOSPACE);
    refusedWith(state.put("c"), "NoSpace");
    refusedWith(state.grant(8n, 60), "NoSpace");
    const txn = (success: TxnRequest["success"]): ApplyResult | StoreError =>
      state.apply(RequestField.Txn, TxnRequest.encode({ compare: [], success, failure: [] }).finish());
    const key = latin1ToBytes("b");
    const put = newMessage(PutRequest, { key });
    const deletion = newMessage(DeleteRangeRequest, { key });
    const putting = txn([{ request: { $case: "requestPut", value: put } }]);
    refusedWith(putting, "NoSpace");
    const nested = {
      compare: [],
      success: [{ request: { $case: "requestPut" as const, value: put } }],
      failure: [],
    };
    refusedWith(txn([{ request: { $case: "requestTxn", value: nested } }]), "NoSpace");
    expect(txn([{ request: { $case: "requestDeleteRange", value: deletion } }])).toMatchObject({
      kind: "txn",
    });
    expect(state.revoke(7n)).toMatchObject({ kind: "leaseRevoke" });
    expect(state.count()).toBe(0);
  });

  test("CORRUPT refuses every change until it is cleared; the revoke of an expired lease is tried again", () => {
    state.grant(7n, 60);
    state.put("a", 7n);
    state.leases.countdowns.promote(state.leases.all(), 0);
    state.leases.countdowns.tick(1_000);
    state.leases.countdowns.tick(100_000);
    expect(state.leases.countdowns.takeExpired(100_000, 5)).toHaveLength(1);
    state.alarm(ACTIVATE, CORRUPT);
    const { revision } = state.store;
    refusedWith(state.put("b"), "Corrupt");
    refusedWith(state.delete("a"), "Corrupt");
    refusedWith(state.grant(8n, 60), "Corrupt");
    refusedWith(state.revoke(7n), "Corrupt");
    refusedWith(
      state.apply(
        RequestField.Compaction,
        CompactionRequest.encode({ revision: 1n, physical: false }).finish(),
      ),
      "Corrupt",
    );
    expect(state.store.revision).toBe(revision);
    state.leases.countdowns.tick(200_000);
    expect(state.leases.countdowns.takeExpired(200_000, 5)).toHaveLength(1);
    state.alarm(DEACTIVATE, CORRUPT);
    expect(state.revoke(7n)).toMatchObject({ kind: "leaseRevoke" });
  });
});

describe("the cluster", () => {
  test("a member's name and the cluster version come from the log", () => {
    state.membership.add({
      id: memberId,
      name: "",
      peerUrls: ["http://x"],
      clientUrls: [],
      isLearner: false,
    });
    const attributes = { name: "m1", clientUrls: ["http://c"] };
    const set = ClusterMemberAttrSetRequest.encode({
      memberID: memberId,
      memberAttributes: attributes,
    }).finish();
    expect(state.apply(RequestField.ClusterMemberAttrSet, set)).toEqual({ kind: "done" });
    expect(state.membership.member(memberId)).toMatchObject(attributes);
    const version = ClusterVersionSetRequest.encode({ ver: "3.7.0" }).finish();
    expect(state.apply(RequestField.ClusterVersionSet, version)).toEqual({ kind: "done" });
    expect(state.membership.clusterVersion).toBe("3.7.0");
  });

  test("an update without attributes, for a member that is gone, changes nothing", () => {
    const empty = ClusterMemberAttrSetRequest.encode({
      memberID: memberId,
      memberAttributes: undefined,
    }).finish();
    expect(state.apply(RequestField.ClusterMemberAttrSet, empty)).toEqual({ kind: "done" });
    expect(state.membership.members()).toEqual([]);
  });
});

test("two members that apply the same entries hold the same records and revision", () => {
  const other = new State();
  for (const one of [state, other]) {
    one.grant(7n, 60);
    one.put("a", 7n);
    one.put("b", 8n);
    one.alarm(ACTIVATE, NOSPACE);
    one.put("c");
    one.revoke(7n);
  }
  expect(other.records.listState("")).toEqual(state.records.listState(""));
  expect(other.store.revision).toBe(state.store.revision);
});

describe("while authentication is on", () => {
  const hashedPassword = Buffer.from("a hash").toString("base64");
  const putBody = PutRequest.encode(newMessage(PutRequest, { key: latin1ToBytes("a"), lease: 7n })).finish();
  /** The user "u" at the present auth revision. */
  const user = (): LoggedIdentity => ({ kind: "user", name: "u", authRevision: state.auth.revision });

  beforeEach(() => {
    for (const name of ["root", "u"]) {
      const request = newMessage(AuthUserAddRequest, { name, hashedPassword });
      expect(state.apply(RequestField.AuthUserAdd, AuthUserAddRequest.encode(request).finish())).toEqual({
        kind: "done",
      });
      state.auth.grantRole(name, "root");
    }
    state.grant(7n, 60);
    expect(state.apply(RequestField.AuthEnable, new Uint8Array())).toEqual({ kind: "done" });
  });

  test("a put is refused if a permission was taken back after it was checked", () => {
    const before = user();
    expect(state.apply(RequestField.Put, putBody, before)).toMatchObject({ kind: "put" });
    state.auth.revokeRole("u", "root");
    refusedWith(state.apply(RequestField.Put, putBody, before), "AuthOldRevision");
    refusedWith(state.apply(RequestField.Put, putBody, user()), "PermissionDenied");
    refusedWith(state.apply(RequestField.Put, putBody), "UserEmpty");
    expect(state.store.revision).toBe(2);
  });

  test("the leader still ends leases, and nobody without permission does", () => {
    state.apply(RequestField.Put, putBody, user());
    refusedWith(state.revoke(7n), "UserEmpty");
    expect(state.count()).toBe(1);
    const leader: LoggedIdentity = { kind: "user", name: "root", authRevision: 0 };
    const revoked = state.apply(RequestField.LeaseRevoke, encodeLeaseId(7n), leader);
    expect(revoked).toMatchObject({ kind: "leaseRevoke" });
    expect(state.count()).toBe(0);
  });

  test("only root changes users, also if the caller was root when it was checked", () => {
    const caller = user();
    const disable = () => state.apply(RequestField.AuthDisable, new Uint8Array(), caller);
    state.auth.revokeRole("u", "root");
    refusedWith(disable(), "PermissionDenied");
    state.auth.deleteUser("u");
    refusedWith(disable(), "UserNotFound");
    expect(state.auth.enabled).toBe(true);
  });

  test("a log-in gives a token that names the place in the log; with signed tokens it gives none", () => {
    const logIn = (simpleToken: string) => {
      const request = newMessage(InternalAuthenticateRequest, { name: "u", simpleToken });
      return state.apply(RequestField.Authenticate, InternalAuthenticateRequest.encode(request).finish());
    };
    const result = logIn("abc");
    expect(result).toMatchObject({ kind: "loggedIn", token: expect.stringMatching(/^abc\.\d+$/) });
    expect(state.sessions.use((result as { token: string }).token)).toBe("u");
    expect(logIn("")).toMatchObject({ kind: "loggedIn", token: "" });
    expect(state.sessions.use("")).toBeUndefined();
  });
});

test("the state keeps the level that a member needs for the log, so that no older release gets it later", () => {
  const state = new State();
  state.apply(RequestField.UsageLimitSet, emptyBytes);
  expect(state.membership.featureVersion).toBe(1);
  // The entry counts although it is refused here.
  state.apply(RequestField.Lifecycle, emptyBytes);
  expect(new Membership({ records: state.records }).featureVersion).toBe(ownFeatureVersion);
});
