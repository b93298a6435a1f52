/** If this fails, an operator who only wants to look at the data of one member stops the cluster. */
import { expect, test } from "vitest";
import { foreignConflict } from "../../../src/core/identity/conflicts.js";

const member = { id: 1n, name: "m1", peerUrls: ["p1"], clientUrls: ["c1"], isLearner: false };
const members = [member, { ...member, id: 2n, name: "m2", peerUrls: ["p2"] }];
const originOf = (dataId: string, term: number) => ({
  dataId,
  dataIds: { 1: dataId },
  forcedId: "",
  sinceMs: 0,
  isRestored: false,
  survivors: [],
  processId: "",
  terms: [{ term, first: 4, last: 9, checksum: 0 }],
});

function adviceOf({ ofPeers = originOf("b", 3), listed = members, isAuto = false }): string {
  return foreignConflict(member, {
    single: { members: listed, origin: originOf("a", 2) },
    peers: { members, origin: ofPeers },
    initialMembers: isAuto ? listed : undefined,
  }).advice;
}

test.each([
  ["a log that has diverged", originOf("a", 3), "stops its peers"],
  ["the data of another cluster", originOf("b", 3), "as a separate cluster"],
])("the advice says what --force-new-cluster does with %s", (_, ofPeers, effect) => {
  expect(adviceOf({ ofPeers })).toContain(effect);
});

test("a self-managed member is forced by a command, because a flag would reach all", () => {
  expect(adviceOf({ isAuto: true })).toContain(": quorate member force a --endpoints=c1.");
});

test("a member that lists only itself is told the flags with which it does not bootstrap again", () => {
  const flagsOf = (sides: object) => adviceOf(sides).split("--discard-data=a")[1];
  expect(flagsOf({})).toBe("");
  expect(flagsOf({ listed: [member] })).toBe(
    " --initial-cluster=m1=p1,m2=p2 --initial-cluster-state=existing",
  );
  expect(flagsOf({ listed: [member], isAuto: true })).toBe(" --initial-cluster=m1=p1,m2=p2");
});
