/** If the tree misses a range, its watch never gets the events of a key. */
import * as fc from "fast-check";
import { expect, test } from "vitest";
import { IntervalTree } from "../../../../src/core/mvcc/watch/interval-tree.js";
import { runs } from "../../../support/vitest/runs.js";

const text = fc.string({ unit: fc.constantFrom("a", "b", "c", "\xff"), minLength: 1, maxLength: 3 });
const interval = fc.tuple(text, fc.option(text, { nil: undefined }));

test("finds the same intervals as a list, after any additions and removals", async () => {
  await fc.assert(
    fc.property(
      fc.array(fc.tuple(fc.boolean(), interval), { maxLength: 80, size: "max" }),
      fc.array(text),
      (steps, keys) => {
        const tree = new IntervalTree<string>();
        const model = new Map<string, readonly [string, string | undefined]>();
        for (const [adds, [start, end]] of steps) {
          const name = JSON.stringify([start, end]);
          expect(tree.get(start, end)).toBe(model.has(name) ? name : undefined);
          if (adds && !model.has(name)) {
            tree.add(start, end, name);
            model.set(name, [start, end]);
          } else if (!adds && model.has(name)) {
            tree.remove(start, end);
            model.delete(name);
          }
        }
        for (const key of keys) {
          const found: string[] = [];
          tree.containing(key, (name) => found.push(name));
          const expected = [...model].filter(
            ([, [start, end]]) => start <= key && (end === undefined || key < end),
          );
          expect(found.sort()).toEqual(expected.map(([name]) => name).sort());
        }
      },
    ),
    { numRuns: runs(500) },
  );
});

test("a look-up visits only a small part of the tree", () => {
  const tree = new IntervalTree<number>();
  const count = 50_000;
  for (let n = 0; n < count; n++)
    tree.add(`${String(n).padStart(6, "0")}/`, `${String(n).padStart(6, "0")}0`, n);
  const microsEach = (): number => {
    // Not the time on the clock, in which other processes work too.
    const before = process.cpuUsage();
    for (let n = 0; n < 2_000; n++)
      tree.containing(`${String((n * 17) % count).padStart(6, "0")}/k`, () => {});
    return process.cpuUsage(before).user / 2_000;
  };
  microsEach();
  // Looking at all intervals would take a hundred times as long.
  expect(microsEach()).toBeLessThan(100);
});
