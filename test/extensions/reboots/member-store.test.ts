/** If this fails, a member reads every waiting machine of every group, every two seconds. */
import { expect, test } from "vitest";
import { ownServer } from "../../../src/core/auth/caller.js";
import type { RangeRequest } from "../../../src/core/mvcc/requests.js";
import { readWithoutWaiters } from "../../../src/extensions/reboots/member-store.js";
import { recordKey, settingsKey, waitingKey } from "../../../src/extensions/reboots/rules/group.js";
import { machineKey } from "../../../src/extensions/reboots/rules/quorum.js";
import { airlockKey } from "../../../src/extensions/reboots/rules/semaphore.js";
import type { Member } from "../../../src/member/contract.js";
import { freshStore, put } from "../../core/mvcc/fakes.js";

test("the waiting machines are skipped, not read", () => {
  const groups = ["a", "b", "c"];
  const wanted = [
    ...groups.flatMap((name) => [recordKey(name), airlockKey(name)]),
    settingsKey("b"),
    machineKey("1"),
  ];
  const waiting = groups.flatMap((name) =>
    Array.from({ length: 100 }, (_, at) => waitingKey(name, `m${at}`)),
  );
  const { store } = freshStore();
  for (const key of [...wanted, ...waiting]) store.put(put(key, ""));
  let read = 0;
  const range = (request: RangeRequest) => {
    const result = store.range(request);
    read += result.kvs.length;
    return result;
  };
  const member = { keys: { range }, access: { keys: { checkRange: () => {} } } } as unknown as Member;
  expect(readWithoutWaiters(member, ownServer).map(({ key }) => key)).toEqual(wanted.sort());
  expect(read).toBeLessThan(30);
});
