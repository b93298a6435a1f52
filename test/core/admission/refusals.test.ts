/** If these fail, one short slowdown starts lasting refusals of patient writers, or the calls of a flood start at their last moment. */
import { expect, test } from "vitest";
import { AdmissionQueue, type QueuedCall } from "../../../src/core/admission/queue.js";
import type { Caller } from "../../../src/core/auth/caller.js";
import { clientAt } from "../../support/fakes/callers.js";

interface Call extends QueuedCall<Call> {}

const deadlineMs = 2_000;
const takesMs = 100;
const stepMs = 10;
const runMs = 60_000;
const rival = clientAt("b:1");

interface Load {
  readonly way?: "grpc" | "json";
  /** Each sends its next call as soon as the last one has started or was refused. */
  readonly writers?: number;
  /** Further calls in each step. */
  readonly arrivals?: number;
  /** Another client always has calls waiting, and never misses a deadline. */
  readonly hasRival?: boolean;
  readonly isStalled?: (nowMs: number) => boolean;
}

/** A member starts one call in each step. The results leave out the rival. */
function play({ way = "grpc", writers = 0, arrivals = 0, hasRival = false, isStalled = () => false }: Load) {
  const own: Caller = { ...clientAt("a:1"), way };
  const refusedMs: number[] = [];
  const waitsMs: number[] = [];
  let [nowMs, free, ended] = [0, 0, writers];
  const start = ({ caller, startedMs }: Call): number => {
    free--;
    if (caller === rival) return 1;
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
  const add = (caller: Caller, patienceMs: number): void =>
    queue.add({ caller, startedMs: nowMs, untilMs: nowMs + patienceMs, link: undefined }, nowMs);
  for (; nowMs < runMs; nowMs += stepMs) {
    const count = Math.min(ended, writers) + arrivals;
    [free, ended] = [0, 0];
    for (let at = 0; at < count; at++) add(own, deadlineMs);
    while (hasRival && queue.countOf(rival) < 2) add(rival, runMs);
    free = isStalled(nowMs) ? 0 : 1;
    queue.tick(nowMs);
    queue.advance(nowMs);
  }
  return { refusedMs, waitsMs };
}

// Without the slowdown, they wait for 1 s, or for 1.8 s. That is within the largest margin, so only the end of their series helps them.
test.for<[Load, number]>([
  [{ writers: 100 }, 1],
  [{ writers: 50, hasRival: true }, 1],
  [{ writers: 180 }, 16],
  [{ writers: 90, hasRival: true }, 16],
])("after a short slowdown, refusals of %j end within %i deadlines", ([load, deadlines]) => {
  const [fromMs, slowMs] = [5_000, 3_000];
  expect(play(load).refusedMs).toEqual([]);
  const isStalled = (nowMs: number): boolean =>
    nowMs >= fromMs && nowMs < fromMs + slowMs && nowMs % 100 !== 0;
  const { refusedMs } = play({ ...load, isStalled });
  expect(refusedMs.at(-1)).toBeLessThan(fromMs + slowMs + deadlines * deadlineMs);
});

test("each of two elections costs only the calls that it makes late", () => {
  const isStalled = (nowMs: number): boolean => nowMs % 30_000 >= 5_000 && nowMs % 30_000 < 7_500;
  const { refusedMs } = play({ writers: 50, isStalled });
  expect(refusedMs).toEqual([...Array(50).fill(7_500), ...Array(50).fill(37_500)]);
});

test.for([
  // The way, and the part of the deadline that half of the calls wait at most.
  ["grpc", 0.3],
  ["json", 0.7],
] as const)("a %s flood of twice the capacity gets all turns, well before its deadlines", ([way, part]) => {
  const { waitsMs } = play({ way, arrivals: 2 });
  expect(waitsMs).toHaveLength(runMs / stepMs);
  // Within the first series, after its margin has grown.
  const laterMs = waitsMs.slice(10_000 / stepMs, 30_000 / stepMs).sort((a, b) => a - b);
  expect(laterMs[laterMs.length / 2]).toBeLessThan(part * deadlineMs);
  expect(laterMs.at(-1)).toBeLessThan(0.7 * deadlineMs);
});
