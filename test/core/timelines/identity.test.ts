/** If these fail, a repair, a resync or the retention of backups can replace data that nothing continues. */
import { expect, test } from "vitest";
import { continues, relationOf } from "../../../src/core/timelines/identity.js";
import { branch, type History, newTimeline } from "../../../src/core/timelines/timelines.js";

const on = (id: string, revision: number): History => ({ timelines: [newTimeline(id)], revision });
const after = (parent: History, id: string, revision: number): History => ({
  timelines: branch(parent, newTimeline(id), 0),
  revision,
});

test.each([
  ["an equal copy", on("a", 9), "same", "same"],
  ["a backup", on("a", 7), "ancestor", "descendant"],
  ["the standby after a switchover", after(on("a", 9), "b", 12), "descendant", "ancestor"],
  ["a restored backup with more writes", after(on("a", 7), "b", 20), "branch", "branch"],
  ["an empty restart at the same revision", on("c", 9), "unrelated", "unrelated"],
  ["a store without a timeline", { timelines: [], revision: 9 }, "unrelated", "unrelated"],
] as const)("the relation of %s", (_, other, relation, reverse) => {
  expect([relationOf(other, on("a", 9)), relationOf(on("a", 9), other)]).toEqual([relation, reverse]);
});

test("only data with all of a store's writes continue it", () => {
  const relations = ["same", "ancestor", "descendant", "branch", "unrelated"] as const;
  expect(relations.filter(continues)).toEqual(["same", "descendant"]);
});
