/** The entries in memory. If one changed, followers that lag would get a wrong log. */
import * as fc from "fast-check";
import { describe, expect, it } from "vitest";
import { dataBytes } from "../../../src/core/raft/entry-page.js";
import { MemoryLog } from "../../../src/core/raft/log-store.js";
import type { Entry } from "../../../src/core/raft/types.js";
import { testMemory } from "../../support/fakes/test-memory.js";
import { runs } from "../../support/vitest/runs.js";
import { entryOf, same } from "./made-entries.js";

describe("the entries in memory", () => {
  const steps = fc.oneof(
    {
      weight: 3,
      arbitrary: fc.record({
        kind: fc.constant("append" as const),
        count: fc.integer({ min: 1, max: 1_500 }),
        back: fc.integer({ min: 0, max: 3_000 }),
      }),
    },
    {
      weight: 1,
      arbitrary: fc.record({
        kind: fc.constantFrom("compact", "apply"),
        part: fc.double({ min: 0, max: 1, noNaN: true }),
      }),
    },
  );

  it("behaves like one list, also when a new leader replaces entries", async () => {
    await fc.assert(
      fc.property(fc.array(steps, { minLength: 4, maxLength: 12 }), (plan) => {
        const log = new MemoryLog(testMemory.pool);
        let cut = 0;
        let applied = 0;
        let model: Entry[] = [];
        plan.forEach((step, at) => {
          const term = at + 1;
          if (step.kind === "append") {
            // Most appends add at the end; some replace the last entries.
            const replaced = step.back % 3 === 0 ? Math.min(step.back, cut + model.length - applied) : 0;
            const kept = model.length - replaced;
            const added = Array.from({ length: step.count }, (_, i) =>
              entryOf(cut + kept + 1 + i, term, (i * 997) % 9_000),
            );
            log.append(added);
            model = [...model.slice(0, kept), ...added];
          } else {
            const count = Math.floor(step.part * model.length);
            applied = Math.max(applied, cut + count);
            log.noteApplied(applied);
            if (step.kind === "apply") return;
            log.compact(cut + count);
            cut += count;
            model = model.slice(count);
          }
          expect(log.lastIndex()).toBe(cut + model.length);
          const all = log.entries(log.firstIndex(), log.lastIndex() + 1, Number.POSITIVE_INFINITY);
          expect(all.length).toBe(model.length);
          expect(all.every((entry, i) => same(entry, model[i]!))).toBe(true);
          expect(model.every((entry) => log.term(entry.index) === entry.term)).toBe(true);
          const half = Math.floor(model.length / 2);
          expect(log.dataBytes(cut, cut + half)).toBe(dataBytes(model.slice(0, half)));
          expect(log.dataBytes(cut + half, log.lastIndex())).toBe(dataBytes(model.slice(half)));
        });
      }),
      { numRuns: runs(40) },
    );
  });
});
