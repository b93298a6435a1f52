/** If these tests fail, long lists are in the wrong order, or to sort them keeps other requests waiting. */
import * as fc from "fast-check";
import { expect, test } from "vitest";
import { finish } from "../../src/base/async/steps.js";
import { StepSort, sortInSteps } from "../../src/base/collections/step-sort.js";
import { limits } from "../../src/base/limits.js";

interface Item {
  readonly rank: number;
  readonly at: number;
}

test("items that come in runs are in order, and equal ones stay as they came", async () => {
  const runs = fc.array(fc.array(fc.integer({ min: 0, max: 20 }), { maxLength: 30 }), { maxLength: 12 });
  await fc.assert(
    fc.property(runs, fc.integer({ min: 1, max: 100 }), (ranks, itemsMax) => {
      const sort = new StepSort<Item>({ compare: (a, b) => a.rank - b.rank, itemsMax });
      const all: Item[] = [];
      for (const run of ranks) {
        const items = run.map((rank, at) => ({ rank, at: all.length + at }));
        all.push(...items);
        finish(sort.add(items));
      }
      const expected = all.sort((a, b) => a.rank - b.rank || a.at - b.at).slice(0, itemsMax);
      expect(finish(sort.finish())).toEqual(expected);
    }),
  );
});

test("a long list takes many steps", () => {
  const texts = Array.from({ length: 10 * limits.sliceKeysMax }, (_, at) => String((at * 7_919) % 100_003));
  const steps = sortInSteps(texts, (a, b) => (a < b ? -1 : 1));
  let count = 0;
  let step = steps.next();
  for (; step.done !== true; step = steps.next()) count++;
  expect(step.value).toEqual([...texts].sort());
  expect(count).toBeGreaterThan(20);
});
