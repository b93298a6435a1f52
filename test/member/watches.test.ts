/**
 * The order of events and answers after a turn. If this fails, a client waits twice as long for an event, or writers
 * to a key with many watches get slower.
 */

import { expect, test } from "vitest";
import { limits } from "../../src/base/limits.js";
import { News } from "../../src/member/news.js";
import { deliverEvents } from "../../src/member/watches.js";
import { WatchBench } from "../core/mvcc/watch/fixture.js";
import { put } from "../support/fakes/mvcc.js";
import { fakeDriver } from "./fakes.js";

/** Returns a function that puts a key with `count` watches, and lists what the turn sends, in order. */
function turnsWith(count: number): () => readonly string[] {
  const bench = new WatchBench();
  const client = bench.client();
  for (let made = 0; made < count; made++) client.create("a");
  const happened: string[] = [];
  const driver = fakeDriver();
  driver.on("answers", News.Turn, () => happened.push(`answer after ${client.eventBytes.length} events`));
  deliverEvents(bench.hub, {
    driver,
    flush: () => happened.push(`flush after ${client.eventBytes.length} events`),
  });
  return () => {
    happened.length = 0;
    client.eventBytes.length = 0;
    bench.store.put(put("a", "v"));
    driver.report({ isApplying: true });
    expect(client.eventBytes).toHaveLength(count);
    return [...happened];
  };
}

const { watchesServedFirstMax } = limits;

test("events for few watches are sent before the answer", () => {
  const turn = turnsWith(watchesServedFirstMax);
  turn();
  const events = watchesServedFirstMax;
  expect(turn()).toEqual([`flush after ${events} events`, `answer after ${events} events`]);
});

test("after a turn with events for many watches, the next answer is sent before its events", () => {
  const turn = turnsWith(watchesServedFirstMax + 1);
  const events = watchesServedFirstMax + 1;
  expect(turn()).toEqual([`flush after ${events} events`, `answer after ${events} events`]);
  expect(turn()).toEqual(["answer after 0 events", "flush after 0 events"]);
});
