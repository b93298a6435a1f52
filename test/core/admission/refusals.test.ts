/** If these fail, one short slowdown starts lasting refusals of patient writers, or the calls of a flood all start at their last moment. */
import { expect, test } from "vitest";
import { AdmissionQueue, type QueuedCall } from "../../../src/core/admission/queue.js";
import { clientAt } from "../../support/fakes/callers.js";

interface Call extends QueuedCall<Call> {}

const deadlineMs = 2_000;
const takesMs = 100;
const stepMs = 10;
const caller = clientAt("a:1");

interface Load {
  /** Each sends its next call as soon as the last one has started or was refused. */
  readonly writers?: number;
  /** Further calls in this step. */
  readonly arrivals?: (nowMs: number) => number;
  readonly isStalled?: (nowMs: number) => boolean;
}

/** A member starts one call in each step, for 40 s. */
function play({ writers = 0, arrivals = () => 0, isStalled = () => false }: Load) {
  const refusedMs: number[] = [];
  const waitsMs: number[] = [];
  let [nowMs, free, ended] = [0, 0, writers];
  const start = ({ startedMs }: Call): number => {
    free--;
    ended++;
    waitsMs.push(nowMs - startedMs);
    return 1;
  };
  const refused = (): void => {
    ended++;
    refusedMs.push(nowMs);
  };
  const queue = new AdmissionQueue<Call>(
    { admissionControl: true },
    { takesMs, room: () => (free > 0 ? "any" : "none"), start },
    { refused, waited: () => {} },
  );
  for (; nowMs < 40_000; nowMs += stepMs) {
    const count = Math.min(ended, writers) + arrivals(nowMs);
    [free, ended] = [0, 0];
    for (let at = 0; at < count; at++)
      queue.add({ caller, startedMs: nowMs, untilMs: nowMs + deadlineMs, link: undefined }, nowMs);
    free = isStalled(nowMs) ? 0 : 1;
    queue.advance(nowMs);
  }
  return { refusedMs, waitsMs };
}

test.for([100, 150, 180])("refusals of %i patient writers end with a short slowdown", (writers) => {
  const [fromMs, untilMs] = [5_000, 8_000];
  expect(play({ writers }).refusedMs).toEqual([]);
  const isStalled = (nowMs: number): boolean => nowMs >= fromMs && nowMs < untilMs && nowMs % 100 !== 0;
  const { refusedMs } = play({ writers, isStalled });
  expect(refusedMs.length).toBeGreaterThan(0);
  // Only calls that have waited during the slowdown.
  expect(refusedMs.at(-1)).toBeLessThan(untilMs + deadlineMs);
});

test("each of two elections costs only the calls that it makes late", () => {
  const isStalled = (nowMs: number): boolean => nowMs % 20_000 >= 5_000 && nowMs % 20_000 < 7_500;
  const { refusedMs } = play({ writers: 50, isStalled });
  expect(refusedMs).toEqual([...Array(50).fill(7_500), ...Array(50).fill(27_500)]);
});

test("a flood of twice the capacity gets all turns, well before its deadlines", () => {
  const { waitsMs } = play({ arrivals: () => 2 });
  expect(waitsMs).toHaveLength(40_000 / stepMs);
  expect(Math.max(...waitsMs.slice(waitsMs.length / 2))).toBeLessThan(0.6 * deadlineMs);
});
