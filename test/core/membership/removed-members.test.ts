/** If these fail, a removed host gets all data again, or a member that the cluster has shed by itself cannot return. */
import { expect, test } from "vitest";
import { exclusionsKept, RemovedMembers } from "../../../src/core/membership/removed-members.js";
import { MemoryState } from "../../support/fakes/memory-state.js";

const member = (id: number, host = id) => ({
  id: BigInt(id),
  name: "",
  peerUrls: [`http://h${host}:1`],
  clientUrls: [],
  isLearner: false,
});
const excludedIn = (records: MemoryState) => new RemovedMembers({ records }).excluded.map(({ id }) => id);

test("an exclusion survives a restart, and ends with an addition or a later removal at its URL", () => {
  const records = new MemoryState();
  const removed = new RemovedMembers({ records });
  for (const id of [3, 2, 1]) removed.add(member(id), "excluded");
  removed.add(member(4), "may return");
  expect(excludedIn(records)).toEqual([3n, 2n, 1n]);
  removed.readmit(member(2).peerUrls);
  removed.add(member(5, 1), "may return");
  expect(excludedIn(records)).toEqual([3n]);
  expect(new RemovedMembers({ records }).ids()).toHaveLength(5);
});

test("beyond the limit, the oldest exclusion goes, whatever its ID", () => {
  const records = new MemoryState();
  const removed = new RemovedMembers({ records });
  for (let id = exclusionsKept + 1; id > 1; id--) removed.add(member(id), "excluded");
  new RemovedMembers({ records }).add(member(1), "excluded");
  expect(excludedIn(records)).toEqual([...removed.excluded.slice(1).map(({ id }) => id), 1n]);
});
