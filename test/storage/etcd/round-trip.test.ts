/** Whatever a store holds, the store that is restored from its snapshot has the same revisions, leases and alarms. */

import * as fc from "fast-check";
import { expect, onTestFinished, test } from "vitest";
import { bytesToLatin1, emptyBytes } from "../../../src/base/bytes.js";
import { newMessage } from "../../../src/base/protobuf/new-message.js";
import { alarmKey } from "../../../src/core/apply/alarms.js";
import { usageLimitsKey } from "../../../src/core/apply/usage-limits.js";
import { authRecords, decodeUser, encodeRole, encodeUser } from "../../../src/core/auth/records.js";
import { encodeLease, Lease } from "../../../src/core/lease/lease.js";
import { leaseRecordKey } from "../../../src/core/lease/lease-table.js";
import {
  encodeNumber,
  revisionKey,
  scheduledCompactionKey,
} from "../../../src/core/member/replicated-state.js";
import { encodeMember } from "../../../src/core/membership/member-record.js";
import { encodeKeyValue, encodeTombstone } from "../../../src/core/mvcc/key-value.js";
import { Permission } from "../../../src/gen/auth.js";
import { UsageLimit, UsageLimits } from "../../../src/gen/quorate.js";
import { sha256Bytes } from "../../../src/storage/etcd/etcd-file.js";
import { restoreStore } from "../../../src/storage/etcd/restore-store.js";
import { openSnapshot } from "../../../src/storage/etcd/snapshot.js";
import type { LevelRevisionStore } from "../../../src/storage/leveldb/revision-store.js";
import { MemoryOrderedStore } from "../../support/fakes/memory-ordered-store.js";
import { openOn } from "../../support/store-fixture.js";
import { storedRecords } from "../../support/stored-records.js";
import { changeLimits, restoreLimits } from "../../support/vitest/changed-limits.js";
import { runs } from "../../support/vitest/runs.js";
import { fileBytes } from "./database-file.js";

interface Write {
  /** Distance to the revision before; 0: the same transaction. */
  readonly step: number;
  readonly key: Uint8Array;
  /** Undefined: a deletion. */
  readonly valueBytes: number | undefined;
}

const write: fc.Arbitrary<Write> = fc.record({
  step: fc.constantFrom(0, 1, 1, 1, 5, 1_000_000),
  key: fc.uint8Array({ minLength: 1, maxLength: 40 }),
  valueBytes: fc.option(fc.constantFrom(0, 10, 300, 5_000, 70_000), { nil: undefined }),
});
const leaseId = fc.bigInt({ min: 1n, max: 2n ** 63n - 1n });
const user = { name: "ü", passwordHash: Buffer.from("hash"), roles: ["a", "b"], noPassword: false };
const limit = newMessage(UsageLimit, { subject: { $case: "user", value: "ü" }, keys: 0n });
const member = { id: 9n, name: "m", peerUrls: ["http://a:1"], clientUrls: [], isLearner: false };

async function fill(
  store: LevelRevisionStore,
  writes: readonly Write[],
  leases: readonly bigint[],
): Promise<number> {
  let main = 2;
  let sub = -1;
  for (const { step, key, valueBytes } of writes) {
    sub = step === 0 ? sub + 1 : 0;
    main += step;
    const pair = { key, createRevision: main, modRevision: main, version: 1, lease: 0n };
    const value = new Uint8Array(valueBytes ?? 0).fill(main);
    const stored = valueBytes === undefined ? encodeTombstone(key) : encodeKeyValue({ ...pair, value });
    store.append(main, sub, valueBytes === undefined, stored);
  }
  for (const id of leases) {
    store.setState(leaseRecordKey(id), encodeLease(new Lease(id, Number(id % 1_000n) + 1)));
  }
  store.setState(alarmKey({ memberId: 5n, alarm: "CORRUPT" }), emptyBytes);
  store.setState("member/0000000000000005", encodeMember({ ...member, id: 5n }));
  store.setState(usageLimitsKey, UsageLimits.encode({ limits: [limit] }).finish());
  store.setState(authRecords.enabled, emptyBytes);
  store.setState(authRecords.revision, encodeNumber(9));
  store.setState(`${authRecords.users}4`, encodeUser(user));
  store.setState(revisionKey, encodeNumber(main));
  store.setState(scheduledCompactionKey, encodeNumber(2));
  store.seal({ index: 77, term: 3 });
  await store.flush();
  return main;
}

/** Strings are compared much faster than arrays of bytes. */
async function textOf(store: LevelRevisionStore) {
  return (await storedRecords(store)).map((record) => ({
    ...record,
    keyValue: bytesToLatin1(record.keyValue),
  }));
}

test("a store restored from a snapshot has the same content", async () => {
  const property = fc.property(
    fc.array(write, { maxLength: 60 }),
    fc.uniqueArray(leaseId, { maxLength: 20 }),
    async (writes, leases) => {
      const store = await openOn(new MemoryOrderedStore());
      const restored = await openOn(new MemoryOrderedStore());
      const revision = await fill(store, writes, leases);
      const view = await store.openView();
      const snapshot = await openSnapshot(view);
      const chunks = await Array.fromAsync(snapshot.chunks());
      await view.close();
      const file = Buffer.concat(chunks);
      expect(file.length).toBe(snapshot.sizeBytes + sha256Bytes);
      await restoreStore(fileBytes(file), restored, [member]);
      expect(await textOf(restored)).toEqual(await textOf(store));
      for (const prefix of [
        "lease/",
        "alarm/",
        "limit/",
        "mvcc/",
        authRecords.enabled,
        authRecords.revision,
      ]) {
        expect([...restored.listState(prefix)]).toEqual([...store.listState(prefix)]);
      }
      expect([...restored.listState("member/")].map(([key]) => key)).toEqual(["member/0000000000000009"]);
      expect([...restored.listState(authRecords.users)].map(([, value]) => decodeUser(value))).toEqual([
        user,
      ]);
      expect(restored.getState(revisionKey)).toEqual(encodeNumber(revision));
    },
  );
  await fc.assert(property, { numRuns: runs(60) });
});

test("roles beyond their share do not wait in memory, and are saved as they were when the view was opened", async () => {
  changeLimits({ snapshotRecordBytesMax: 150_000 });
  onTestFinished(restoreLimits);
  const store = await openOn(new MemoryOrderedStore());
  const restored = await openOn(new MemoryOrderedStore());
  const roles = ["c", "a", "b"].map((name, at) => {
    const permission = newMessage(Permission, { key: Buffer.alloc(at === 1 ? 100_000 : 200_000, name) });
    return encodeRole({ name, permissions: [permission] });
  });
  // The key of one record begins with that of another.
  const keys = [1, 10, 11].map((revision) => authRecords.roles + revision);
  for (const [at, role] of roles.entries()) store.setState(keys[at]!, role);
  await fill(store, [], []);
  const view = await store.openView();
  store.setState(keys[0]!, undefined);
  store.seal({ index: 78, term: 3 });
  await store.flush();
  const snapshot = await openSnapshot(view);
  // The second role, and a kilobyte for the other records and their order.
  expect(Math.floor(snapshot.sortedBytes / 1_000)).toBe(101);
  const chunks = await Array.fromAsync(snapshot.chunks());
  await view.close();
  await restoreStore(fileBytes(Buffer.concat(chunks)), restored, [member]);
  const found = [...restored.listState(authRecords.roles)].map(([, value]) => bytesToLatin1(value));
  expect(found.toSorted()).toEqual(roles.map((role) => bytesToLatin1(role)).toSorted());
});
