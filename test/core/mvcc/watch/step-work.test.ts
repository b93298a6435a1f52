/** If this fails, a watch that meets a large delete stalls the event loop: clients lose their connections, and a leader its term. */
import { afterEach, beforeEach, expect, test, vi } from "vitest";
import { SliceFetcher } from "../../../../src/core/mvcc/watch/slice-fetcher.js";
import { Watch } from "../../../../src/core/mvcc/watch/watch.js";
import { WatchIndex } from "../../../../src/core/mvcc/watch/watch-index.js";
import { WatchOption } from "../../../../src/core/mvcc/watch/watch-options.js";
import { del, put } from "../../../support/fakes/mvcc.js";
import { testMemory } from "../../../support/fakes/test-memory.js";
import { changeLimits, restoreLimits } from "../../../support/vitest/changed-limits.js";
import { WatchBench, watchCreate } from "./fixture.js";

const stepWrites = 20;
const keys = Array.from({ length: 50 * stepWrites }, (_, number) => `k${1000 + number}`);

beforeEach(() => void changeLimits({ sliceKeysMax: 5, watchStepWritesMax: stepWrites }));
afterEach(restoreLimits);
afterEach(() => void vi.restoreAllMocks());

function filledBench(): WatchBench {
  const bench = new WatchBench();
  for (const key of keys) bench.store.put(put(key, "v"));
  bench.settle();
  return bench;
}

test("the fetch for a large revision looks up the previous pairs of one step", () => {
  const bench = filledBench();
  const { store, log: history } = bench;
  const { revision } = store.deleteRange(del("k", "l"));
  const index = new WatchIndex();
  index.add(new Watch(0, bench.client().stream, "k", "l", WatchOption.PrevKv, revision, revision));
  const { shares } = testMemory;
  const source = {
    store,
    history,
    shares,
    pool: testMemory.pool,
    readable: true,
    eventBytesMax: 0,
    later: () => expect.fail(),
  };
  const lookups = vi.spyOn(store.index, "get");
  expect(new SliceFetcher(index, () => {}).isFetched(source, revision)).toBe(true);
  expect(lookups).toHaveBeenCalledTimes(stepWrites);
});

test.each(["is live", "catches up"])(
  "a watch that %s leaves most of a large revision to later steps",
  (state) => {
    const bench = filledBench();
    const { store, hub } = bench;
    const events = vi.fn(() => false);
    const stream = hub.open({ events, compacted: () => true, progress: () => true });
    const startRevision = store.revision + 1;
    const request = watchCreate("k", { rangeEnd: "l", startRevision, options: WatchOption.PrevKv });
    if (state === "is live") stream.create(request);
    store.deleteRange(del("k", "l"));
    const reads = vi.spyOn(bench.log, "read");
    const matches = vi.spyOn(WatchIndex.prototype, "visit");
    if (state === "catches up") stream.create(request);
    hub.catchUp();
    expect(events).toHaveBeenCalledOnce();
    // The fetch and the slice each look at the writes of one step.
    expect(reads.mock.calls.length).toBeLessThan(3 * stepWrites);
    expect(matches.mock.calls.length).toBeLessThan(3 * stepWrites);
  },
);

test("watches of all and of the last keys of a large revision get each event once, between its neighbours", () => {
  const bench = filledBench();
  const last = keys.at(-1)!;
  const { revision: before } = bench.store.put(put(last, "v"));
  bench.store.deleteRange(del("k", "l"));
  bench.store.put(put(last, "v"));
  const client = bench.client();
  const wide = client.create("k", { rangeEnd: "l", startRevision: before });
  const narrow = client.create(last, { startRevision: before });
  bench.settle();
  const eventsOf = (deleted: readonly string[]) => [
    `${last}@${before}`,
    ...deleted.map((key) => `-${key}@${before + 1}`),
    `${last}@${before + 2}`,
  ];
  expect(client.eventsOf(wide)).toEqual(eventsOf(keys));
  expect(client.eventsOf(narrow)).toEqual(eventsOf([last]));
  expect(client.longSteps).toBe(keys.length / 5);
});

test("many watches of the same keys still share the events of a large revision", () => {
  const bench = filledBench();
  const clients = Array.from({ length: keys.length / stepWrites }, () => bench.client());
  for (const client of clients) client.create("k", { rangeEnd: "l" });
  bench.store.deleteRange(del("k", "l"));
  bench.settle();
  expect(new Set(clients.map(({ eventBytes }) => eventBytes[0])).size).toBe(1);
});
