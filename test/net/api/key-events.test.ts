/** If this fails, each client that ever waited for a lock leaves its watches in the member's memory. */
import { expect, test } from "vitest";
import type { Member } from "../../../src/member/contract.js";
import { KeyEventReader } from "../../../src/net/api/watch/key-events.js";
import { WatchBench } from "../../core/mvcc/watch/fixture.js";
import { patientCall } from "../../support/fakes/callers.js";
import { FakeMemory } from "../../support/fakes/fake-memory.js";
import { range } from "../../support/fakes/mvcc.js";

test("a reader of events ends its watches when it is disposed", () => {
  const { hub } = new WatchBench();
  const member = { keys: { watch: hub.open.bind(hub) } } as Pick<Member, "keys">;
  // The account of `patientCall` is shared with the tests of other files.
  const account = new FakeMemory(2 ** 20).budget.openPermanent();
  const reader = new KeyEventReader(member, [range("a"), range("b")], 2, { ...patientCall, account });
  expect(hub.watchCount).toBe(2);
  reader[Symbol.dispose]();
  expect(account.heldBytes).toBe(0);
  expect([hub.watchCount, hub.streamCount]).toEqual([0, 0]);
});
