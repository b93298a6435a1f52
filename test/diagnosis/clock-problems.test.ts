/** Which clocks `why`, `top` and the dashboard call wrong. A wrong name would make an operator set the clock of a good machine. */
import { expect, test } from "vitest";
import { clockProblems } from "../../src/diagnosis/clock-problems.js";
import type { MemberView } from "../../src/diagnosis/cluster-view.js";

const hourMs = 3_600_000;

/** Members whose clocks are ahead by so much. `silent`: does not compare, as members of etcd and those that are down. */
function problems(aheadMs: readonly number[], silent: readonly number[] = []): readonly string[] {
  const members = aheadMs.map((ownMs, at): MemberView => {
    const others = aheadMs.flatMap((ms, other) => (other === at ? [] : [[`${other}`, ms - ownMs] as const]));
    const clocks = silent.includes(at) ? undefined : new Map(others);
    return { id: `${at}`, name: `m${at + 1}`, urls: [], isLearner: false, status: undefined, clocks };
  });
  return clockProblems(members).map(({ text }) => text);
}

test("the member that differs from the others is named, in both directions", () => {
  expect(problems([0, 0, -hourMs])).toEqual(["The clock of m3 is 1h0m0s behind the others"]);
  expect(problems([2_000, 0, 0])).toEqual(["The clock of m1 is 2s ahead of the others"]);
  expect(problems([hourMs, 0, 0, -hourMs, 300])).toEqual([
    "The clock of m1 is 1h0m0s ahead of the others",
    "The clock of m4 is 1h0m0s behind the others",
  ]);
});

test("it is also named if it is a member of etcd, or the only one that has compared", () => {
  expect(problems([0, hourMs, 0], [0, 1])).toEqual(["The clock of m2 is 1h0m0s ahead of the others"]);
  expect(problems([0, hourMs, 0], [0, 2])).toEqual(["The clock of m2 is 1h0m0s ahead of the others"]);
});

test("without a majority that agrees, nobody knows which clock is wrong", () => {
  expect(problems([0, hourMs])).toEqual(["The clocks of m1, m2 differ by up to 1h0m0s"]);
});

test("less than a second is no problem, and neither is a member alone", () => {
  expect(problems([0, 900, 400])).toEqual([]);
  expect(problems([0])).toEqual([]);
  expect(problems([0, hourMs, 0], [0, 1, 2])).toEqual([]);
});
