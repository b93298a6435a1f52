/** If this fails, a member reads every waiting machine, or whatever clients store below the prefix, every two seconds. */
import { afterEach, expect, test, vi } from "vitest";
import { type Caller, ownServer } from "../../../src/core/auth/caller.js";
import type { RangeRequest } from "../../../src/core/mvcc/requests.js";
import { fetchPairs, readOwn, readPairs } from "../../../src/extensions/reboots/member-store.js";
import { keysOf, recordKey, settingsKey, waitingKey } from "../../../src/fleet/rules/group.js";
import { machineKey } from "../../../src/fleet/rules/quorum.js";
import { airlockKey, airlockPrefix } from "../../../src/fleet/rules/semaphore.js";
import type { Member } from "../../../src/member/contract.js";
import { MemoryOrderedStore } from "../../support/fakes/memory-ordered-store.js";
import { freshStore, MemoryLeases, put } from "../../support/fakes/mvcc.js";
import { StoreAtOnce } from "../../support/fakes/store-at-once.js";
import { testMemory } from "../../support/fakes/test-memory.js";
import { openOn } from "../../support/store-fixture.js";
import { changeLimits, restoreLimits } from "../../support/vitest/changed-limits.js";

afterEach(restoreLimits);

const readWithoutWaiters = (member: Member, caller: Caller) =>
  readPairs(member, airlockPrefix, caller, keysOf.withoutWaiters);

function memberWith(keys: readonly string[], value: string, store = freshStore().store) {
  for (const key of keys) store.put(put(key, value));
  const range = vi.fn((request: RangeRequest) => store.range(request));
  const rangeOrWait = (request: RangeRequest) => store.rangeOrWait(request);
  const access = { keys: { checkRange: () => {} } };
  const member = { memory: testMemory, keys: { range, rangeOrWait, names: () => store }, access };
  const pairsRead = (): number => range.mock.results.reduce((sum, { value }) => sum + value.kvs.length, 0);
  return { member: member as unknown as Member, pairsRead };
}

test("waiting machines and the keys of other programs are skipped, not read", () => {
  const groups = ["a", "b", "c"];
  const wanted = [
    ...groups.flatMap((name) => [recordKey(name), airlockKey(name)]),
    settingsKey("b"),
    machineKey("1"),
  ];
  const waiting = groups.flatMap((name) =>
    Array.from({ length: 100 }, (_, at) => waitingKey(name, `m${at}`)),
  );
  const foreign = [`${airlockPrefix}x`, `${airlockKey("a")}/x`];
  const { member, pairsRead } = memberWith([...wanted, ...waiting, ...foreign], "");
  expect(readWithoutWaiters(member, ownServer).map(({ key }) => key)).toEqual(wanted.sort());
  expect(pairsRead()).toBe(wanted.length);
});

test("groups that are too large for memory are refused before any is read", () => {
  changeLimits({ rebootGroupBytesMax: 2_500 });
  const { member, pairsRead } = memberWith(["a", "b", "c"].map(airlockKey), "v".repeat(1_000));
  expect(() => readWithoutWaiters(member, ownServer)).toThrow("too large for reboot groups");
  expect(readOwn((caller) => readWithoutWaiters(member, caller))).toEqual([]);
  expect(pairsRead()).toBe(0);
});

test("without groups, no name of another program's keys is looked at", () => {
  const { member } = memberWith([`${airlockPrefix}a`, `${airlockPrefix}x`], "");
  const wanted = /./;
  const looks = vi.spyOn(wanted, "test");
  expect(readPairs(member, airlockPrefix, ownServer, wanted)).toEqual([]);
  expect(looks).not.toHaveBeenCalled();
});

test("groups on disk are read without blocking once they are fetched", async () => {
  const ordered = new MemoryOrderedStore();
  const log = await openOn(ordered);
  const store = new StoreAtOnce({ log, leases: new MemoryLeases() });
  const { member } = memberWith(["a", "b"].map(airlockKey), "v", store);
  log.seal({ index: 1, term: 1 });
  await log.flush();
  log.dropUnread();
  log.dropUnread();
  ordered.getSync = (): never => expect.fail("a read blocks on the disk");
  await fetchPairs(member, airlockPrefix);
  expect(readPairs(member, airlockPrefix, ownServer)).toHaveLength(2);
  expect(fetchPairs(member, airlockPrefix)).toBeUndefined();
});
