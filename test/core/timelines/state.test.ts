/** What a standby does with the log and the store of the primary. If this fails, the two have different data under one revision. */

import { expect, test } from "vitest";
import { emptyBytes, latin1ToBytes } from "../../../src/base/bytes.js";
import { StoreError } from "../../../src/base/etcd/errors.js";
import { seededRandom } from "../../../src/base/prng.js";
import { newMessage } from "../../../src/base/protobuf/new-message.js";
import { encodeRaftRequest, RequestField } from "../../../src/core/apply/raft-request.js";
import { anonymous } from "../../../src/core/auth/caller.js";
import { authPrefix, authRecords } from "../../../src/core/auth/records.js";
import { encodeLease, Lease } from "../../../src/core/lease/lease.js";
import { leaseRecordKey } from "../../../src/core/lease/lease-table.js";
import { encodeKeyValue, encodeTombstone } from "../../../src/core/mvcc/key-value.js";
import { decodeReplicationRecord, replicationKey } from "../../../src/core/timelines/record.js";
import { newTimeline } from "../../../src/core/timelines/timelines.js";
import { StoreReceiver } from "../../../src/extensions/standby/store-receiver.js";
import { PutRequest } from "../../../src/gen/etcdserver.js";
import {
  FollowedEntry,
  SiteEntry,
  StandbyEntry,
  StandbyTakeHead,
  StandbyTakeResponse,
} from "../../../src/gen/quorate.js";
import { State } from "../apply/state.js";

type Step = NonNullable<StandbyEntry["step"]>;

function apply(state: State, step: Step): void {
  state.apply(RequestField.Standby, StandbyEntry.encode({ step }).finish());
}

const history = newTimeline("of the first");

function headOf(fields: Partial<StandbyTakeHead>): StandbyTakeHead {
  return newMessage(StandbyTakeHead, {
    histories: [history],
    index: 10n,
    revision: 1n,
    compactRevision: -1n,
    firstPart: 100n,
    ...fields,
  });
}

/** A standby that has taken over an empty store at entry 10. */
function freshStandby(): State {
  const state = new State();
  apply(state, { $case: "takeBegun", value: headOf({}) });
  apply(state, { $case: "taken", value: headOf({}) });
  return state;
}

function putOf(key: string): Uint8Array {
  const body = PutRequest.encode(newMessage(PutRequest, { key: latin1ToBytes(key) })).finish();
  return encodeRaftRequest({ id: 5n, identity: anonymous, field: RequestField.Put, body });
}

function follow(state: State, after: number, index: number, data: Uint8Array): void {
  const [a, i] = [BigInt(after), BigInt(index)];
  apply(state, { $case: "followed", value: newMessage(FollowedEntry, { after: a, index: i, data }) });
}

test("an entry of the primary has its effect once, in its order, whoever repeats it", () => {
  const state = freshStandby();
  follow(state, 10, 12, putOf("a"));
  follow(state, 10, 12, putOf("a"));
  // The leader before has lost the entry between both.
  follow(state, 13, 14, putOf("c"));
  expect([state.store.revision, state.standby.logPosition.index]).toEqual([2, 12]);
  follow(state, 12, 13, putOf("b"));
  follow(state, 13, 14, putOf("c"));
  expect([state.store.revision, state.standby.logPosition.index, state.count()]).toEqual([4, 14, 3]);
});

test("a standby refuses each own write until its promotion, and then begins a history of its own", () => {
  const state = freshStandby();
  const refused = state.put("own");
  expect(refused).toBeInstanceOf(StoreError);
  expect((refused as StoreError).shown[0]).toBe("FailedPrecondition");
  apply(state, { $case: "promotion", value: { history: "own", firstRevision: 0n, isPractice: false } });
  expect(state.put("own")).toMatchObject({ kind: "put" });
  // The old leader of the standby may still send what it has read.
  follow(state, 10, 12, putOf("late"));
  expect([state.store.revision, state.standby.follows]).toEqual([2, false]);
  expect(state.standby.timelines).toMatchObject([{ id: "of the first", lastRevision: 1n }, { id: "own" }]);
});

test("no revision that the lost cluster may have given out gets another meaning after a promotion", () => {
  const state = freshStandby();
  follow(state, 10, 12, putOf("a"));
  apply(state, { $case: "promotion", value: { history: "own", firstRevision: 1_000n, isPractice: false } });
  expect(state.put("own")).toMatchObject({ kind: "put" });
  expect([state.store.revision, state.store.gaps.has(3), state.store.gaps.has(1_001)]).toEqual([
    1_001,
    true,
    false,
  ]);
});

test("a drill has the same gaps as after a restart, because it stores no timelines", () => {
  const state = new State();
  const head = headOf({
    histories: [{ ...history, lastRevision: 1n }, newTimeline("after a failover", 1_000)],
  });
  apply(state, { $case: "takeBegun", value: head });
  apply(state, { $case: "taken", value: head });
  expect(state.store.gaps.has(3)).toBe(true);
  apply(state, { $case: "promotion", value: { history: "own", firstRevision: 0n, isPractice: true } });
  expect([state.standby.timelines, state.store.gaps.isEmpty]).toEqual([[], true]);
});

test("a member that was promoted and has just started asks for patience, until it knows that nobody has replaced it", () => {
  const state = freshStandby();
  const refusal = (): unknown => {
    try {
      state.standby.checkWritable(RequestField.Put, emptyBytes, ["http://old"]);
    } catch (error) {
      return (error as StoreError).shown[0];
    }
    return undefined;
  };
  expect(refusal()).toBe("FailedPrecondition");
  apply(state, { $case: "promotion", value: { history: "own", firstRevision: 0n, isPractice: false } });
  expect(refusal()).toBe("Unavailable");
});

test("a promotion gives each lease its full time", () => {
  const state = freshStandby();
  const lease = new Lease(7n, 600);
  lease.remainingSeconds = 5;
  state.leases.copy(lease);
  apply(state, { $case: "promotion", value: { history: "own", firstRevision: 0n, isPractice: false } });
  expect(state.leases.find(7n)).toMatchObject({ ttlSeconds: 600, remainingSeconds: 0 });
});

const pair = (key: string, main: number, lease = 0n) => ({
  main: BigInt(main),
  sub: 0,
  tombstone: false,
  keyValue: encodeKeyValue({
    key: latin1ToBytes(key),
    createRevision: main,
    modRevision: main,
    version: 1,
    value: emptyBytes,
    lease,
  }),
});

test("parts of an abandoned attempt never mix with those of the next", () => {
  const state = new State();
  const first = headOf({ revision: 5n });
  apply(state, { $case: "takeBegun", value: first });
  expect(state.standby.isPartial).toBe(true);
  const second = headOf({ revision: 5n, firstPart: 900n });
  apply(state, { $case: "takeBegun", value: second });
  apply(state, { $case: "revisions", value: { part: 100n, revisions: [pair("old", 3)], revision: 3n } });
  expect(state.store.revision).toBe(1);
  apply(state, { $case: "revisions", value: { part: 900n, revisions: [pair("new", 4)], revision: 4n } });
  apply(state, { $case: "taken", value: { ...first, firstPart: 101n } });
  expect(state.standby.isPartial).toBe(true);
  apply(state, { $case: "taken", value: { ...second, firstPart: 901n } });
  expect([state.standby.isPartial, state.store.revision, state.count()]).toEqual([false, 5, 1]);
});

test("a first snapshot that resumes after a crash is neither read nor promoted before it is whole", () => {
  const state = new State();
  apply(state, { $case: "takeBegun", value: headOf({ revision: 9n }) });
  apply(state, { $case: "revisions", value: { part: 100n, revisions: [pair("a", 3)], revision: 3n } });
  const rest = headOf({ revision: 9n, firstPart: 900n, fromRevision: 3n });
  apply(state, { $case: "takeBegun", value: rest });
  apply(state, { $case: "promotion", value: { history: "own", firstRevision: 0n, isPractice: false } });
  expect([state.standby.isPartial, state.standby.follows]).toEqual([true, true]);
  apply(state, { $case: "taken", value: rest });
  expect([state.standby.isPartial, state.store.revision]).toEqual([false, 9]);
});

test("a standby that was away during `auth enable` requires a login before it has the later keys", () => {
  const state = freshStandby();
  const records = [{ key: authRecords.enabled, value: Uint8Array.of(1) }];
  apply(state, { $case: "takeBegun", value: headOf({ revision: 9n, fromRevision: 1n }) });
  apply(state, { $case: "records", value: { part: 100n, records, from: "", to: "\x7f", isExact: false } });
  apply(state, { $case: "revisions", value: { part: 101n, revisions: [pair("secret", 3)], revision: 3n } });
  expect([state.store.revision, state.auth.enabled]).toEqual([3, true]);
});

test("a resync takes the rights that the primary has taken, before it brings the later keys", async () => {
  const [primary, state] = [new State(), freshStandby()];
  for (const { auth } of [primary, state]) {
    for (const name of ["root", "revoked", "deleted"]) {
      auth.addUser({ name, passwordHash: emptyBytes, noPassword: true });
      auth.grantRole(name, "root");
    }
    auth.enable();
  }
  primary.auth.revokeRole("revoked", "root");
  primary.auth.deleteUser("deleted");
  const records = [...primary.records.listState(authPrefix)].map(([key, value]) => ({ key, value }));
  async function* cutShort() {
    for (const record of records) yield newMessage(StandbyTakeResponse, { records: [record] });
    yield newMessage(StandbyTakeResponse, { revisions: [pair("secret", 3), pair("more", 4)] });
  }
  const write = async (steps: readonly Step[]) => apply(state, steps[0]!);
  const taken = new StoreReceiver(write, seededRandom(1)).take(
    headOf({ revision: 9n, fromRevision: 1n }),
    cutShort(),
  );
  await expect(taken).rejects.toThrow("has not sent all");
  expect([state.store.revision, state.auth.enabled]).toEqual([3, true]);
  const roles = ["root", "revoked", "deleted"].map((name) => state.auth.user(name)?.roles);
  expect(roles).toEqual([["root"], [], undefined]);
});

test("a lease that ended while the standby was away goes after its keys", () => {
  const state = freshStandby();
  state.leases.copy(new Lease(7n, 60));
  const records = [{ key: leaseRecordKey(8n), value: encodeLease(new Lease(8n, 60)) }];
  const all = { records, from: "", to: "\x7f" };
  apply(state, { $case: "takeBegun", value: headOf({ fromRevision: 1n }) });
  apply(state, { $case: "records", value: { ...all, part: 100n, isExact: false } });
  const deleted = {
    main: 3n,
    sub: 0,
    tombstone: true,
    keyValue: encodeTombstone(latin1ToBytes("a")),
  };
  const revisions = [pair("a", 2, 7n), deleted, pair("b", 4, 8n)];
  apply(state, { $case: "revisions", value: { part: 101n, revisions, revision: 4n } });
  apply(state, { $case: "records", value: { ...all, part: 102n, isExact: true } });
  apply(state, { $case: "taken", value: headOf({ revision: 4n, firstPart: 103n }) });
  expect([...state.leases.all()].map(({ id }) => [id, [...state.store.keysOf(id)]])).toEqual([[8n, ["b"]]]);
});

test("a standby applies the writes that the primary has applied around two switchovers at once", () => {
  const state = freshStandby();
  const handOver = (id: string, successors: string[], isFinal: boolean): Uint8Array => {
    const step: Step = { $case: "handOver", value: { id, successors, isFinal, atMs: 0n, ofHistory: "" } };
    const body = StandbyEntry.encode({ step }).finish();
    return encodeRaftRequest({ id: 5n, identity: anonymous, field: RequestField.Standby, body });
  };
  follow(state, 10, 11, handOver("one", ["b"], false));
  follow(state, 11, 12, handOver("two", ["b"], false));
  // The primary refuses this one, and the next write too.
  follow(state, 12, 13, handOver("one", [], false));
  follow(state, 13, 14, putOf("refused"));
  follow(state, 14, 15, handOver("two", [], false));
  // It refuses this one as well, and takes the write.
  follow(state, 15, 16, handOver("one", ["b"], true));
  follow(state, 16, 17, putOf("taken"));
  expect(state.store.revision).toBe(2);
});

test("a cluster that was promoted again does not give way to the one that it has replaced", () => {
  const state = freshStandby();
  apply(state, { $case: "promotion", value: { history: "own", firstRevision: 0n, isPractice: false } });
  // A member found the other cluster before the promotion.
  const value = { successors: ["http://b"], id: "", isFinal: true, atMs: 0n, ofHistory: "of the first" };
  expect(() => apply(state, { $case: "handOver", value })).not.toThrow();
  expect(state.standby.isReadOnly).toBe(false);
  apply(state, { $case: "handOver", value: { ...value, ofHistory: "own" } });
  expect(state.standby.isReadOnly).toBe(true);
});

test.for([false, true])(
  "a forgotten site is listed only if the entry says so, which one of 0.2 does not: %s",
  (isListed) => {
    const state = new State();
    const endpoints = ["http://10.0.0.1:2379"];
    apply(state, { $case: "came", value: { history: "a", endpoints } });
    const step = { $case: "forgotten", value: { endpoints, isListed } } as const;
    state.apply(RequestField.Site, SiteEntry.encode({ step }).finish());
    expect(decodeReplicationRecord(state.records.getState(replicationKey))).toMatchObject({
      relatedSites: [],
      forgottenSites: isListed ? [{ endpoints }] : [],
    });
  },
);
