/** If this fails, a watch that once lags behind a busy store falls further behind for ever, or its catch-up delays the writes. */
import { afterEach, beforeEach, expect, test } from "vitest";
import { roundsPerStepMax } from "../../../../src/core/mvcc/watch/catch-up.js";
import { put } from "../../../support/fakes/mvcc.js";
import { changeLimits, restoreLimits } from "../../../support/vitest/changed-limits.js";
import { WatchBench } from "./fixture.js";

const sliceKeys = 4;

beforeEach(() => void changeLimits({ sliceKeysMax: sliceKeys, watchNearRevisions: 20 }));
afterEach(restoreLimits);

function turn(bench: WatchBench, writes: number): void {
  for (let done = 0; done < writes; done++) bench.store.put(put("a", "v"));
  bench.hub.deliver();
  bench.hub.catchUp();
}

function lagging(bench: WatchBench, lag: number) {
  const client = bench.client();
  const id = client.create("a", { startRevision: bench.store.revision + 1 - lag });
  return { client, events: () => client.eventsOf(id).length };
}

test.each([5, 12, 30])(
  "watches that lag by up to 300 revisions are live after 300 more, at %d in each turn",
  (writes) => {
    const bench = new WatchBench();
    turn(bench, 300);
    const lags = [300, 170, 15];
    const watches = lags.map((lag) => lagging(bench, lag));
    for (let done = 0; done < 300; done += writes) turn(bench, writes);
    expect(watches.map(({ events }) => events())).toEqual(lags.map((lag) => lag + 300));
    expect(bench.hub.laggingCount).toBe(0);
  },
);

test("a watch gets one slice in a turn without writes, and that lead does not slow it when they begin", () => {
  const bench = new WatchBench();
  turn(bench, 300);
  turn(bench, 1);
  const { events } = lagging(bench, 300);
  for (let turns = 0; turns < 10; turns++) turn(bench, 0);
  // One more for the last write.
  expect(events()).toBe(11 * sliceKeys);
  turn(bench, 3 * sliceKeys);
  expect(events()).toBe(18 * sliceKeys);
});

test("the writes do not pay for the pause of a client, and a step is bounded", () => {
  const bench = new WatchBench();
  const { client, events } = lagging(bench, 0);
  client.stream.pause();
  turn(bench, 300);
  turn(bench, 1);
  client.read();
  turn(bench, 0);
  expect(events()).toBe(2 * sliceKeys);
  turn(bench, 300);
  expect(events()).toBe((2 + roundsPerStepMax) * sliceKeys);
});

test("a watch gains on the writes although its client's window is full at each delivery", () => {
  const bench = new WatchBench();
  turn(bench, 300);
  const { client, events } = lagging(bench, 300);
  for (let turns = 0; turns < 100; turns++) {
    client.stream.pause();
    bench.hub.catchUp();
    turn(bench, 2 * sliceKeys);
    client.read();
    bench.hub.catchUp();
  }
  expect(events()).toBe(300 + 100 * 2 * sliceKeys);
});
