/** If these fail, leases end late or never. */
import * as fc from "fast-check";
import { expect, test } from "vitest";
import { type HeapItem, MinHeap } from "../../src/base/collections/min-heap.js";

const step = fc.oneof(
  fc.record({ kind: fc.constant("add" as const), rank: fc.integer({ min: 0, max: 50 }) }),
  fc.record({ kind: fc.constant("remove" as const), at: fc.nat() }),
  fc.record({ kind: fc.constant("first" as const) }),
);

test("the first item has the earliest wake time, after any additions and removals", async () => {
  await fc.assert(
    fc.property(fc.array(step, { maxLength: 200 }), (steps) => {
      const queue = new MinHeap<HeapItem>();
      const asleep = new Set<HeapItem>();
      const remove = (sleeper: HeapItem | undefined): void => {
        if (sleeper === undefined) return;
        queue.remove(sleeper);
        asleep.delete(sleeper);
        expect(sleeper.queuePosition).toBe(-1);
      };
      for (const action of steps) {
        if (action.kind === "add") {
          const sleeper = { rank: action.rank, queuePosition: -1 };
          queue.add(sleeper);
          asleep.add(sleeper);
        } else if (action.kind === "remove") remove([...asleep][action.at % Math.max(1, asleep.size)]);
        else remove(queue.first);
        const earliest = Math.min(...[...asleep].map(({ rank }) => rank));
        expect(queue.first?.rank ?? Number.POSITIVE_INFINITY).toBe(earliest);
      }
    }),
  );
});

test("clearing removes all items, and they can be added again", () => {
  const queue = new MinHeap<HeapItem>();
  const sleepers = [3, 1, 2].map((rank) => ({ rank, queuePosition: -1 }));
  for (const sleeper of sleepers) queue.add(sleeper);
  queue.clear();
  expect(queue.first).toBeUndefined();
  for (const sleeper of sleepers) queue.add(sleeper);
  expect(queue.first).toBe(sleepers[1]);
});
