/** If this fails, a member deletes history that clients were promised, or keeps it until the store is full. */

import { expect, test } from "vitest";
import { KeepRevisions } from "../../../src/core/member/retention.js";
import { Gaps } from "../../../src/core/mvcc/gaps.js";

test("the last revisions are kept, and nothing is compacted twice", () => {
  const keep = new KeepRevisions(100);
  const look = (revision: number) => keep.look({ revision, gaps: new Gaps(), nowMs: 0 });
  expect(keep.lookIntervalMs).toBe(300_000);
  expect([look(1), look(100), look(101)]).toEqual([undefined, undefined, 1]);
  expect(look(150)).toBe(50);
  keep.compacted(50);
  expect([look(150), look(151)]).toEqual([undefined, 51]);
});

test("revisions that failovers have skipped do not count", () => {
  const gaps = new Gaps([
    { last: 50, next: 1_000 },
    { last: 1_003, next: 9_000 },
  ]);
  const due = (kept: number) => new KeepRevisions(kept).look({ revision: 9_002, gaps, nowMs: 0 });
  expect([1, 2, 4, 5, 6, 54, 55].map(due)).toEqual([9_001, 1_003, 1_001, 50, 49, 1, undefined]);
});
