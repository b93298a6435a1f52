/** If this fails, an operator who only wants to look at the data of one member stops the cluster. */
import { expect, test } from "vitest";
import { foreignConflict } from "../../../src/core/identity/conflicts.js";

const member = { id: 1n, name: "m1", peerUrls: [], clientUrls: [], isLearner: false };
const originOf = (dataId: string, term: number) => ({
  dataId,
  dataIds: { 1: dataId },
  forcedId: "",
  sinceMs: 0,
  isRestored: false,
  survivors: [],
  terms: [{ term, first: 4, last: 9, checksum: 0 }],
});

test.each([
  ["a log that has diverged", originOf("a", 3), "stops its peers"],
  ["the data of another cluster", originOf("b", 3), "as a separate cluster"],
])("the advice says what --force-new-cluster does with %s", (_, ofPeers, effect) => {
  expect(foreignConflict(member, originOf("a", 2), ofPeers).advice).toContain(effect);
});
