/** Older entries of the log are packed. If unpacking changed an entry, followers that lag would get a wrong log. */
import * as fc from "fast-check";
import { describe, expect, it } from "vitest";
import { limits } from "../../../src/base/limits.js";
import { dataBytes } from "../../../src/core/raft/entry-page.js";
import { PackedEntries } from "../../../src/core/raft/packed-entries.js";
import type { Entry } from "../../../src/core/raft/types.js";
import { testMemory } from "../../support/fakes/test-memory.js";
import { runs } from "../../support/vitest/runs.js";
import { entryOf, same } from "./made-entries.js";

describe("packed entries", () => {
  const sizes = fc.oneof(
    fc.constantFrom(0, 1, 300),
    fc.constantFrom(limits.logPageBytes / 2, limits.logPageBytes, limits.logPageBytes + 1),
  );
  const steps = fc.oneof(
    { weight: 4, arbitrary: fc.record({ kind: fc.constant("push" as const), sizes: fc.array(sizes) }) },
    {
      weight: 1,
      arbitrary: fc.record({
        kind: fc.constant("dropFirst" as const),
        part: fc.double({ min: 0, max: 1, noNaN: true }),
      }),
    },
  );

  it("are read unchanged, whatever entries are dropped", async () => {
    await fc.assert(
      fc.property(fc.array(steps, { maxLength: 25 }), (plan) => {
        const pages = new PackedEntries(testMemory.pool);
        let model: Entry[] = [];
        let index = 0;
        const given: [Entry, Entry][] = [];
        for (const [term, step] of plan.entries()) {
          if (step.kind === "push") {
            for (const size of step.sizes) {
              const entry = entryOf(++index, term, size);
              pages.push(entry);
              model.push(entry);
            }
          } else {
            const count = Math.floor(step.part * model.length);
            pages.dropFirst(count);
            model = model.slice(count);
          }
          expect(pages.length).toBe(model.length);
          model.forEach((entry, at) => {
            expect(pages.termAt(at)).toBe(entry.term);
            const read = pages.entryAt(at, entry.index);
            expect(same(read, entry)).toBe(true);
            if (given.length < 50) given.push([read, entry]);
          });
          const middle = Math.floor(model.length / 2);
          expect(pages.dataBytes(middle, model.length)).toBe(dataBytes(model.slice(middle)));
        }
        for (const [read, entry] of given) expect(same(read, entry)).toBe(true);
      }),
      { numRuns: runs(60) },
    );
  });
});
