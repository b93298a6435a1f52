/** If these fail, a standby, a backup or a client takes a lost write for one that survived, or a revision is given out twice. */
import { expect, test } from "vitest";
import { firstUnusedRevision } from "../../../src/core/timelines/first-revision.js";
import {
  branch,
  branchPointOf,
  commonPosition,
  locate,
  nameCurrentTimeline,
  newTimeline,
  reachedTimelines,
  writesAfter,
} from "../../../src/core/timelines/timelines.js";

const lost = { timelines: [newTimeline("a")], revision: 9 };
/** Its standby was promoted at revision 7. */
const promoted = { timelines: branch({ ...lost, revision: 7 }, newTimeline("b", 1_000), 0), revision: 1_002 };

test.each([
  ["a", 7, "included", 7],
  ["a", 8, "diverged", 7],
  ["b", 3, "included", 3],
  ["b", 8, "diverged", 7],
  ["b", 1_000, "included", 1_000],
  ["b", 1_003, "ahead", 1_002],
  ["c", 2, "diverged", 0],
])("after a failover, (%s, %i) is %s", (timeline, revision, verdict, commonRevision) => {
  expect(locate({ timeline, revision }, promoted)).toEqual({ verdict, commonRevision });
});

test("both sides of a split brain find the same common position, and count their own writes", () => {
  const common = { timeline: "a", revision: 7 };
  expect([commonPosition(lost, promoted.timelines), commonPosition(promoted, lost.timelines)]).toEqual([
    common,
    common,
  ]);
  expect(commonPosition(lost, [newTimeline("c")])).toBeUndefined();
  expect(writesAfter(7, lost)).toEqual({ first: 8, count: 2 });
  expect(writesAfter(7, promoted)).toEqual({ first: 1_001, count: 2 });
});

test("a standby in a resync has not reached the later timelines of its primary", () => {
  expect(reachedTimelines({ ...promoted, revision: 5 }).map(({ id }) => id)).toEqual(["a"]);
  expect(reachedTimelines(promoted)).toEqual(promoted.timelines);
});

test("to name a timeline starts none", () => {
  const restored = branch(lost, { ...newTimeline("restored"), isProvisional: true }, 0);
  expect(branchPointOf(nameCurrentTimeline([], "a"))).toBe(branchPointOf([]));
  expect(branchPointOf(nameCurrentTimeline(restored, "r"))).toBe(branchPointOf(restored));
  expect(new Set([lost.timelines, promoted.timelines, restored].map(branchPointOf)).size).toBe(3);
});

const dayMs = 86_400_000;

test("revisions keep 14 digits after a failover in 2080, also at a standby that is a year old", () => {
  const nowMs = Date.UTC(2080, 0, 1);
  const revision = firstUnusedRevision({ revision: 1, ageMs: 0 }, nowMs - 365 * dayMs);
  expect(String(firstUnusedRevision({ revision, ageMs: 365 * dayMs }, nowMs))).toHaveLength(14);
});

test.each([2027, 2040])(
  "in %i, a restore of any backup starts above the timeline of a second ago",
  (year) => {
    const nowMs = Date.UTC(year, 0, 1);
    const recent = firstUnusedRevision({ revision: 7 }, nowMs - 60_000) + 500;
    const used = firstUnusedRevision({ revision: recent }, nowMs - 1_000) + 20_000;
    for (const revision of [7, recent, used])
      expect(firstUnusedRevision({ revision }, nowMs)).toBeGreaterThan(used);
  },
);

test("a failover after an hour's lag leaves room for the restore of an older backup", () => {
  const nowMs = Date.UTC(2030, 0, 1);
  const revision = firstUnusedRevision({ revision: 7 }, nowMs - 3_700_000) + 500;
  const promoted = firstUnusedRevision({ revision, ageMs: 3_600_000 }, nowMs);
  expect(firstUnusedRevision({ revision: 7 }, nowMs + 1_000)).toBeGreaterThan(promoted + 20_000);
});

test("with a clock that is far behind, a restore still skips more than a billion revisions", () => {
  for (const [revision, nowMs] of [
    [7, 0],
    [4e13, Date.UTC(2026, 5, 1)],
  ] as const)
    expect(firstUnusedRevision({ revision }, nowMs)).toBeGreaterThan(revision + 1e9);
});

test("a failover starts above those of earlier releases, and above what a busy primary wrote meanwhile", () => {
  const nowMs = Date.UTC(2027, 5, 1);
  const earlierRelease = 1_000 * (nowMs - Date.UTC(2026, 0, 1));
  expect(firstUnusedRevision({ revision: 1, ageMs: 0 }, nowMs + 1_000)).toBeGreaterThan(earlierRelease);
  expect(firstUnusedRevision({ revision: 2e14, ageMs: 60_000 }, nowMs)).toBeGreaterThan(2e14 + 60e6);
});
