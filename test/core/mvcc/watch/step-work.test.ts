/** If this fails, a watch that meets a large delete stalls the event loop: clients lose their connections, and a leader its term. */
import { afterEach, beforeEach, expect, test, vi } from "vitest";
import { SliceFetcher } from "../../../../src/core/mvcc/watch/slice-fetcher.js";
import { Watch } from "../../../../src/core/mvcc/watch/watch.js";
import { WatchIndex } from "../../../../src/core/mvcc/watch/watch-index.js";
import { WatchOption } from "../../../../src/core/mvcc/watch/watch-options.js";
import { del, put } from "../../../support/fakes/mvcc.js";
import { testMemory } from "../../../support/fakes/test-memory.js";
import { changeLimits, restoreLimits } from "../../../support/vitest/changed-limits.js";
import { WatchBench } from "./fixture.js";

const stepWrites = 20;
const keys = Array.from({ length: 50 * stepWrites }, (_, number) => `k${1000 + number}`);

beforeEach(() => void changeLimits({ sliceKeysMax: 5, watchStepWritesMax: stepWrites }));
afterEach(restoreLimits);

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
  const source = { store, history, shares, readable: true, eventBytesMax: 0, later: () => expect.fail() };
  const lookups = vi.spyOn(store.index, "get");
  expect(new SliceFetcher(index, () => {}).isFetched(source, revision)).toBe(true);
  expect(lookups).toHaveBeenCalledTimes(stepWrites);
});
