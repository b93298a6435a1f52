/** If this fails, the member that holds the others together is taken for a spare one. */
import { expect, test } from "vitest";
import { faultTolerance } from "../../src/base/quorum.js";

test.each([
  ["a", 1, "", 0],
  ["abc", 3, "", 1],
  ["ab", 3, "", 0],
  ["a", 3, "", -1],
  ["", 3, "", -1],
  ["abc", 3, "ac", 0],
  ["ac", 3, "ca", -1],
  ["abcde", 5, "ab", 2],
  ["abcde", 5, "ab cd", 2],
  ["abcde", 5, "ab ac", 1],
  ["abcde", 5, "ac ad bc bd", 0],
])(
  "%j of %i voters, without the links %j, tolerate %i failures",
  (running, voterCount, broken, tolerated) => {
    const voters = [...running].map((id) => ({
      id,
      brokenLinks: broken.split(" ").flatMap(([from, to]) => (from === id ? [to!] : [])),
    }));
    expect(faultTolerance(voters, voterCount)).toBe(tolerated);
  },
);
