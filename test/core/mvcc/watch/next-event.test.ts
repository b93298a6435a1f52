/** If this fails, a watch of a few keys reads the history of all others, or skips one of its own events. */
import { afterEach, beforeEach, expect, test, vi } from "vitest";
import { KeyLeaf } from "../../../../src/core/mvcc/key-index/key-leaf.js";
import { skippingKeysMax } from "../../../../src/core/mvcc/watch/next-event.js";
import { del, put } from "../../../support/fakes/mvcc.js";
import { changeLimits, restoreLimits } from "../../../support/vitest/changed-limits.js";
import { WatchBench } from "./fixture.js";

beforeEach(() => void changeLimits({ sliceKeysMax: 2, watchNearRevisions: 2 }));
afterEach(restoreLimits);
afterEach(() => void vi.restoreAllMocks());

/** Forty changes of "a/1" and "a/2", which outgrow their page, each after 20 of other keys. Returns their events. */
function writeSparsely({ store }: WatchBench): string[] {
  return Array.from({ length: 40 }, (_, round) => {
    for (let other = 0; other < 20; other++) store.put(put(`b/${other}`, "v"));
    if (round % 10 === 9) return `-a/1@${store.deleteRange(del("a/1")).revision}`;
    const key = round % 10 === 4 ? "a/2" : "a/1";
    return `${key}@${store.put(put(key, "v")).revision}`;
  });
}

const revisionOf = (event: string): number => Number(event.split("@")[1]);

test.each([
  { key: "a/1", rangeEnd: "" },
  { key: "a/", rangeEnd: "a0" },
])(
  "a watch of $key reads at most one slice for each of its events, from any revision",
  ({ key, rangeEnd }) => {
    const bench = new WatchBench();
    const events = writeSparsely(bench).filter((event) => event.includes(key));
    bench.settle();
    const walks = vi.spyOn(bench.log, "walk");
    for (const startRevision of events.map(revisionOf).flatMap((at) => [at - 1, at, at + 1])) {
      walks.mockClear();
      const client = bench.client();
      const id = client.create(key, { rangeEnd, startRevision });
      bench.settle();
      const expected = events.filter((event) => revisionOf(event) >= startRevision);
      expect(client.eventsOf(id)).toEqual(expected);
      expect(walks.mock.calls.length).toBeLessThanOrEqual(expected.length);
    }
  },
);

test("a watch from a compacted revision ends, although none of its events is compacted", () => {
  const bench = new WatchBench();
  writeSparsely(bench);
  bench.settle();
  bench.compact(10);
  const client = bench.client();
  const id = client.create("a/1", { startRevision: 5 });
  bench.settle();
  expect(client.answersOf(id).at(-1)).toMatchObject({ canceled: true, compactRevision: 10 });
});

test("a watch that has seen a lost revision ends, although its key has not changed since", () => {
  const bench = new WatchBench();
  writeSparsely(bench);
  bench.store.leaveOut([{ last: 5, next: 10 }]);
  bench.settle();
  const client = bench.client();
  const id = client.create("c", { startRevision: 8 });
  bench.settle();
  expect(client.answersOf(id).at(-1)).toMatchObject({ canceled: true, compactRevision: 10 });
});

test.each([
  { key: "a/1", rangeEnd: "" },
  { key: "a", rangeEnd: "c" },
  { key: "quiet", rangeEnd: "" },
])("a watch of $key gets the events before a gap, and ends there", ({ key, rangeEnd }) => {
  const bench = new WatchBench();
  const { store } = bench;
  const watch = (startRevision: number) => {
    const client = bench.client();
    const id = client.create(key, { rangeEnd, startRevision });
    bench.settle();
    return () => ({ events: client.eventsOf(id), end: client.answersOf(id).at(-1)!.compactRevision });
  };
  const live = watch(0);
  writeSparsely(bench);
  bench.settle();
  const before = live().events;
  expect(before.length === 0).toBe(key === "quiet");
  const gap = { last: store.revision, next: store.revision + 1_000_000 };
  store.leaveOut([gap]);
  store.raise(gap.next);
  const after = writeSparsely(bench).filter((event) => event.includes(key));
  bench.settle();
  expect(live()).toEqual({ events: before, end: gap.next });
  for (const start of [1, gap.last - 30, gap.last, gap.last + 1, gap.last + 2, gap.next - 1]) {
    const events = before.filter((event) => revisionOf(event) >= start);
    expect(watch(start)(), `from ${start}`).toEqual({ events, end: gap.next });
  }
  expect(watch(gap.next)().events).toEqual(expect.arrayContaining(after));
});

test("each key skips, wherever its leaf ends, and a watch of many changed keys searches only a few", () => {
  const bench = new WatchBench();
  const keys = Array.from({ length: 500 }, (_, number) => `k${1000 + number}`);
  for (const key of [...keys, "x", "y", "z", "z"]) bench.store.put(put(key, "v"));
  bench.settle();
  const walks = vi.spyOn(bench.log, "walk");
  for (const key of keys) {
    bench.client().create(key, { startRevision: 1 });
    bench.settle();
  }
  expect(walks).toHaveBeenCalledTimes(keys.length);
  const searches = vi.spyOn(KeyLeaf.prototype, "firstChangeFrom");
  bench.client().create("k", { rangeEnd: "l", startRevision: 1 });
  expect(searches).toHaveBeenCalledTimes(skippingKeysMax);
});
