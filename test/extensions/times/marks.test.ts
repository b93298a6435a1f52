/** If these fail, a busy member's marks grow without end, or give a revision a wrong time. */
import { expect, test } from "vitest";
import { timeLimits } from "../../../src/extensions/times/limits.js";
import { addMark, cutMarks, type Mark } from "../../../src/extensions/times/marks.js";

test("after hours of writes, few marks still bound each time, to about 1 % of its age", () => {
  const seconds = 2 * 3_600;
  const marks: Mark[] = [];
  for (let second = 1; second <= seconds; second++)
    addMark(marks, { revision: second, earliestMs: 1_000 * (second - 1), latestMs: 1_000 * second });

  expect(marks).toHaveLength(timeLimits.marksMax);
  const wrong = marks.filter(({ revision, earliestMs, latestMs }, at) => {
    const isBound = earliestMs === 1_000 * (marks[at - 1]?.revision ?? 0) && latestMs === 1_000 * revision;
    return !isBound || latestMs - earliestMs! > Math.max(1_000, (1_000 * seconds - latestMs) / 100);
  });
  expect(wrong).toEqual([]);
});

test("a cut within a mark keeps the time of the revisions before it", () => {
  const mark = (revision: number, latestMs: number): Mark => ({ revision, earliestMs: undefined, latestMs });
  const marks = [mark(3, 10), mark(7, 20), mark(9, 30)];
  cutMarks(marks, 5);
  expect(marks).toEqual([mark(3, 10), mark(5, 20)]);
  cutMarks(marks, 3);
  expect(marks).toEqual([mark(3, 10)]);
});
