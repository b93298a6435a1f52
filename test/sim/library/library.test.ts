/**
 * Programs that use the client library, for each of some seeds. A failure means that a program could rely on a wrong copy, on a lock that
 * another one has too, or on a write or a job that is executed twice. `npm run sim -- --library` repeats a single seed, or runs many more.
 */
import { expect, test, vi } from "vitest";
import { cases } from "../../support/vitest/runs.js";
import { runnerOfFile } from "../runner/in-tests.js";
import { type LibraryOptions, libraryOptionsOf, librarySimulator } from "./options.js";
import { simulateLibrary } from "./simulate-library.js";

const { passing } = runnerOfFile(librarySimulator);

/** Short, because they run on each change. */
const durationMs = 10_000;

test.each(
  cases<readonly [number, LibraryOptions["subject"]]>(
    [
      [2, "copies"],
      [4, "locks"],
      [5, "writes"],
      [7, "jobs"],
    ],
    [
      [1, "copies"],
      [3, "locks"],
    ],
  ),
)("seed %i keeps the promises about %s", async (seed, subject) => {
  const { answered } = await passing(seed, { durationMs, subject });
  expect(answered.writes).toBeGreaterThan(20);
});

test("a seed gives the same run again, also where clients choose among endpoints", async () => {
  const options = libraryOptionsOf(6, { durationMs: 1_000, subject: "locks", members: 3, faults: [] });
  const traceWith = async (chance: number): Promise<number> => {
    using _ = vi.spyOn(Math, "random").mockReturnValue(chance);
    return (await simulateLibrary(options)).traceHash;
  };
  expect(await traceWith(0)).toBe(await traceWith(0.9));
});
