/** Scenarios for the watch hub. Most of them are bugs that watches of other stores have had. */

import { describe, expect, test, vi } from "vitest";
import { checkWatches } from "../../../../cluster-test/checkers/watch-checker.js";
import { finish } from "../../../../src/base/async/steps.js";
import { limits } from "../../../../src/base/limits.js";
import { noWatchId } from "../../../../src/core/mvcc/watch/watch.js";
import { WatchIndex } from "../../../../src/core/mvcc/watch/watch-index.js";
import { WatchOption } from "../../../../src/core/mvcc/watch/watch-options.js";
import { del, put, txn } from "../../../support/fakes/mvcc.js";
import { eventText, recordedWatch, WatchBench, watchCreate } from "./fixture.js";

function putAll(bench: WatchBench, ...keys: readonly string[]): void {
  for (const key of keys) bench.store.put(put(key, "v"));
}

/** Returns the events of each answer as texts. */
function answers(client: ReturnType<WatchBench["client"]>, watchId: number): readonly (readonly string[])[] {
  return client
    .answersOf(watchId)
    .filter((answer) => answer.events.length > 0)
    .map((answer) => answer.events.map(eventText));
}

describe("no event is lost, repeated or out of order", () => {
  test("when writes are committed while a watch reads history", () => {
    const bench = new WatchBench();
    putAll(bench, "a", "a", "a");
    bench.hub.deliver();
    const client = bench.client();
    const id = client.create("a", { startRevision: 2 });
    // Writes before the first slice of history, after it, and as a live event.
    putAll(bench, "a");
    bench.settle();
    putAll(bench, "a");
    bench.settle();
    expect(client.eventsOf(id)).toEqual(["a@2", "a@3", "a@4", "a@5", "a@6"]);
  });

  test("when watches resume, and only those whose keys have changed read the history", () => {
    const bench = new WatchBench();
    putAll(bench, "idle/1", "gone/1", "busy/1");
    bench.store.deleteRange(del("gone/1"));
    const client = bench.client();
    const resume = (name: string) => client.create(`${name}/`, { rangeEnd: `${name}0`, startRevision: 4 });
    const ids = [resume("idle"), resume("none")];
    expect(bench.hub.laggingCount).toBe(0);
    ids.push(resume("gone"), resume("busy"));
    putAll(bench, "idle/1");
    bench.settle();
    expect(ids.map((id) => client.eventsOf(id))).toEqual([["idle/1@6"], [], ["-gone/1@5"], ["busy/1@4"]]);
  });

  // Known bug (watches): Events lost when a client made its watch again.
  test("when a client creates its watch again after the stream broke", () => {
    const bench = new WatchBench();
    const first = bench.client();
    const before = first.create("a");
    putAll(bench, "a", "a");
    bench.settle();
    finish(first.stream.close());
    putAll(bench, "a", "b", "a");
    bench.settle();
    const second = bench.client();
    const after = second.create("a", { startRevision: first.answersOf(before).at(-1)!.revision + 1 });
    bench.settle();
    expect([...first.eventsOf(before), ...second.eventsOf(after)]).toEqual(["a@2", "a@3", "a@4", "a@6"]);
  });

  // Known bug (watches): Events lost around a compaction.
  test("when a compaction reaches exactly the next revision of a slow watch", () => {
    const bench = new WatchBench();
    const client = bench.client();
    const id = client.create("a", { options: WatchOption.PrevKv });
    client.stopReading(1);
    putAll(bench, "a", "a", "a", "a");
    bench.hub.deliver();
    putAll(bench, "a");
    bench.hub.deliver();
    // The watch has its events up to 5 and needs 6. Revision 6 and all later ones still exist.
    bench.compact(6);
    client.read();
    bench.settle();
    expect(client.eventsOf(id)).toEqual(["a@2", "a@3", "a@4", "a@5", "a@6"]);
    expect(client.answersOf(id).some((answer) => answer.canceled)).toBe(false);
  });

  test("and a watch whose next revision is compacted is canceled once", () => {
    const bench = new WatchBench();
    const client = bench.client();
    const id = client.create("a");
    client.stopReading(0);
    putAll(bench, "a");
    bench.hub.deliver();
    putAll(bench, "a", "a", "a");
    bench.hub.deliver();
    bench.compact(5);
    client.read();
    bench.settle();
    putAll(bench, "a");
    bench.settle();
    expect(client.eventsOf(id)).toEqual(["a@2"]);
    expect(client.answersOf(id).filter((answer) => answer.canceled)).toMatchObject([{ compactRevision: 5 }]);
    // The id stays in use until the client cancels it.
    expect(client.stream.cancel(id)).toBe(true);
    expect(client.stream.cancel(id)).toBe(false);
  });

  test("when the first event is a tombstone at the compacted revision", () => {
    const bench = new WatchBench();
    putAll(bench, "a");
    bench.store.deleteRange(del("a"));
    bench.compact(3);
    const client = bench.client();
    const id = client.create("a", { startRevision: 3, options: WatchOption.PrevKv });
    bench.settle();
    expect(client.eventsOf(id)).toEqual(["-a@3"]);
  });
});

describe("the events of a transaction come in one answer", () => {
  test("live and from history, also if several of its keys are watched", () => {
    const bench = new WatchBench();
    const client = bench.client();
    const live = client.create("a", { rangeEnd: "z" });
    const ops = ["a", "b", "c"].map((key) => ({ kind: "put", request: put(key, "v") }) as const);
    bench.store.txn(txn({ success: ops }));
    bench.settle();
    const past = client.create("a", { rangeEnd: "z", startRevision: 2 });
    bench.settle();
    expect(answers(client, live)).toEqual([["a@2", "b@2", "c@2"]]);
    expect(answers(client, past)).toEqual([["a@2", "b@2", "c@2"]]);
  });

  test("which may also have other whole transactions of the same turn", () => {
    const bench = new WatchBench();
    const client = bench.client();
    const id = client.create("a");
    putAll(bench, "a", "b", "a");
    bench.settle();
    expect(answers(client, id)).toEqual([["a@2", "a@4"]]);
    expect(client.answersOf(id).at(-1)!.revision).toBe(4);
  });
});

describe("a start revision in the future", () => {
  test("gets no older events, although another watch on the same key does", () => {
    const bench = new WatchBench();
    const client = bench.client();
    const now = client.create("a");
    const future = client.create("a", { startRevision: 4 });
    putAll(bench, "a", "a", "a", "a");
    bench.settle();
    expect(client.eventsOf(now)).toEqual(["a@2", "a@3", "a@4", "a@5"]);
    expect(client.eventsOf(future)).toEqual(["a@4", "a@5"]);
  });

  test("stays valid after a snapshot that does not reach it", () => {
    const bench = new WatchBench();
    const client = bench.client();
    const id = client.create("a", { startRevision: 6 });
    const ahead = new WatchBench();
    putAll(ahead, "a", "a");
    bench.install(ahead);
    bench.settle();
    expect(bench.hub.laggingCount).toBe(0);
    putAll(bench, "a", "a", "a");
    bench.settle();
    expect(client.eventsOf(id)).toEqual(["a@6"]);
  });
});

describe("a store replaced by a snapshot", () => {
  test("sends every watch the events that it missed, live or lagging", () => {
    const bench = new WatchBench();
    const client = bench.client();
    const live = client.create("a");
    const slowClient = bench.client();
    const slow = slowClient.create("a");
    slowClient.stopReading(0);
    putAll(bench, "a");
    bench.hub.deliver();
    const ahead = new WatchBench();
    ahead.install(bench);
    putAll(ahead, "b", "a", "a");
    // While a snapshot replaces the store, nothing can be read.
    bench.readable = false;
    bench.settle();
    bench.install(ahead);
    bench.readable = true;
    slowClient.read();
    bench.settle();
    putAll(bench, "a");
    bench.settle();
    for (const [recipient, id] of [[client, live] as const, [slowClient, slow] as const]) {
      expect(recipient.eventsOf(id)).toEqual(["a@2", "a@4", "a@5", "a@6"]);
    }
  });

  test("cancels the watches whose next revision is compacted in it", () => {
    const bench = new WatchBench();
    const client = bench.client();
    const id = client.create("a");
    const ahead = new WatchBench();
    putAll(ahead, "a", "a", "a");
    ahead.compact(4);
    bench.install(ahead);
    bench.settle();
    expect(client.eventsOf(id)).toEqual([]);
    expect(client.answersOf(id).at(-1)).toMatchObject({ canceled: true, compactRevision: 4 });
  });
});

describe("a progress notification", () => {
  // Known bug (watches): A progress notification that overtook events.
  test("is sent only after all watches of the stream have received their history", () => {
    const bench = new WatchBench();
    putAll(bench, "a");
    bench.settle();
    const client = bench.client();
    client.create("b");
    const past = client.create("a", { startRevision: 2 });
    client.stream.requestProgress();
    client.stream.requestProgress();
    expect(client.answersOf(noWatchId)).toEqual([]);
    bench.settle();
    expect(client.received.slice(-2).map(({ watchId }) => watchId)).toEqual([past, noWatchId]);
    expect(client.answersOf(noWatchId)).toMatchObject([{ revision: 2, events: [] }]);
  });

  test.for([2, 100])(
    "is sent in an idle store when a watch from revision %i that held it up ends",
    (startRevision) => {
      const bench = new WatchBench();
      putAll(bench, "a");
      bench.settle();
      const client = bench.client();
      client.create("b");
      const id = client.create("a", { startRevision });
      client.stream.requestProgress();
      bench.woken = false;
      client.stream.cancel(id);
      expect(bench.woken).toBe(true);
      bench.hub.catchUp();
      expect(client.answersOf(noWatchId)).toMatchObject([{ revision: 2 }]);
    },
  );

  test("waits while the client does not read, and for a start revision in the future", () => {
    const bench = new WatchBench();
    const client = bench.client();
    const id = client.create("a", { startRevision: 3 });
    client.stream.requestProgress();
    putAll(bench, "a");
    bench.settle();
    expect(client.answersOf(noWatchId)).toEqual([]);
    client.stopReading(0);
    putAll(bench, "a");
    bench.settle();
    putAll(bench, "a");
    bench.settle();
    expect(client.answersOf(noWatchId)).toEqual([]);
    client.read();
    bench.settle();
    expect(client.eventsOf(id)).toEqual(["a@3", "a@4"]);
    expect(client.received.at(-1)).toMatchObject({ watchId: noWatchId, answer: { revision: 4 } });
  });

  test("is sent periodically to idle watches that asked for it and have received everything", () => {
    const bench = new WatchBench();
    putAll(bench, "b");
    bench.settle();
    const client = bench.client();
    const options = WatchOption.ProgressNotify;
    const idle = client.create("a", { options });
    const busy = client.create("b", { options });
    const silent = client.create("a");
    const past = client.create("b", { options, startRevision: 2 });
    finish(client.stream.notifyIdle());
    bench.settle();
    putAll(bench, "b");
    bench.settle();
    finish(client.stream.notifyIdle());
    const notified = (id: number) =>
      client.answersOf(id).filter((answer) => !answer.created && answer.events.length === 0).length;
    expect([idle, busy, silent, past].map(notified)).toEqual([2, 1, 0, 0]);
    finish(client.stream.notifyIdle());
    expect([idle, busy, silent, past].map(notified)).toEqual([3, 2, 0, 1]);
  });
});

describe("many watches", () => {
  test("with the same keys and options share the bytes of their events", () => {
    const bench = new WatchBench();
    const clients = [0, 1, 2].map(() => bench.client());
    for (const client of clients) client.create("a", { rangeEnd: "c" });
    const other = bench.client();
    other.create("a", { rangeEnd: "c", options: WatchOption.PrevKv });
    putAll(bench, "a", "a");
    bench.settle();
    expect(clients[1]!.eventBytes[0]).toBe(clients[0]!.eventBytes[0]);
    expect(clients[2]!.eventBytes[0]).toBe(clients[0]!.eventBytes[0]);
    expect(other.eventBytes[0]).not.toBe(clients[0]!.eventBytes[0]);
  });

  test.each(["live", "from history"])("get large pairs before small writes in many answers, %s", (way) => {
    const bench = new WatchBench();
    const value = "v".repeat(limits.watchSliceBytes / 4);
    const keys = Array.from({ length: 200 }, (_, at) => `a${at}`);
    for (const key of keys) bench.store.put(put(key, value));
    bench.settle();
    const client = bench.client();
    const options = { rangeEnd: "b", options: WatchOption.PrevKv };
    const id = way === "live" ? client.create("a", options) : 0;
    const startRevision = bench.store.revision + 1;
    putAll(bench, ...keys);
    if (way !== "live") client.create("a", { ...options, startRevision });
    bench.settle();
    expect(client.eventsOf(id)).toHaveLength(keys.length);
    const largest = Math.max(...answers(client, id).map(({ length }) => length));
    expect(largest).toBe(4);
  });

  test("are not delayed by a client that does not read, and its backlog is bounded", () => {
    const bench = new WatchBench();
    const slow = bench.client();
    const ids = [slow.create("a"), slow.create("a")];
    const quick = bench.client();
    const id = quick.create("a");
    slow.stopReading(2);
    const receivedBefore = slow.received.length;
    for (let n = 0; n < 50; n++) {
      putAll(bench, "a");
      bench.settle();
    }
    expect(quick.eventsOf(id)).toHaveLength(50);
    expect(slow.received.length - receivedBefore).toBeLessThanOrEqual(3);
    slow.read();
    bench.settle();
    const requests = ids.map((watchId) => recordedWatch(slow, watchId, watchCreate("a"), 51));
    expect(checkWatches(requests, { events: bench.written, compactedRevision: 0 })).toEqual([]);
  });
});

describe("a stream", () => {
  test("refuses ids in use and empty ranges, and assigns free ids", () => {
    const { stream } = new WatchBench().client();
    const idOf = (watchId: number) => {
      const made = stream.create(watchCreate("a", { watchId }));
      return typeof made === "string" ? made : made.id;
    };
    expect([0, 1, 0, 5, 5].map(idOf)).toEqual([0, 1, 2, 5, "duplicateId"]);
    expect(stream.create(watchCreate("b", { rangeEnd: "a" }))).toBe("emptyRange");
    expect(stream.cancel(0)).toBe(true);
    expect([0, 0, 0].map(idOf)).toEqual([3, 4, 6]);
  });

  test("with very many watches is closed in steps, and sends nothing meanwhile", () => {
    const bench = new WatchBench();
    const client = bench.client();
    const count = 2.5 * limits.sliceKeysMax;
    for (let at = 0; at < count; at++) client.create("a");
    const received = client.received.length;
    const steps = client.stream.close();
    for (let step = steps.next(); step.done !== true; step = steps.next()) {
      expect(bench.hub.watchCount).toBeGreaterThan(0);
      putAll(bench, "a");
      bench.settle();
    }
    expect(client.received).toHaveLength(received);
    expect([bench.hub.watchCount, bench.hub.laggingCount, bench.hub.streamCount]).toEqual([0, 0, 0]);
  });

  test("removes its watches from every place when it is closed", () => {
    const bench = new WatchBench();
    putAll(bench, "a");
    const client = bench.client();
    client.create("a");
    client.create("a", { startRevision: 2 });
    client.stopReading(0);
    putAll(bench, "a");
    bench.hub.deliver();
    putAll(bench, "a");
    bench.hub.deliver();
    client.stream.requestProgress();
    expect(bench.hub.laggingCount).toBeGreaterThan(0);
    finish(client.stream.close());
    expect([bench.hub.watchCount, bench.hub.laggingCount, bench.hub.streamCount]).toEqual([0, 0, 0]);
    putAll(bench, "a");
    bench.settle();
  });
});

describe("one write for many watches with overlapping ranges", () => {
  const count = 10 * limits.watchSendsPerStep;

  function crowded() {
    const bench = new WatchBench();
    const client = bench.client();
    for (let number = 0; number < count; number++) client.create(`a${number}`, { rangeEnd: "z" });
    client.received.length = 0;
    return { bench, client };
  }

  test("is looked up twice, and not in each step", () => {
    const { bench, client } = crowded();
    const walk = vi.spyOn(bench.log, "walk");
    putAll(bench, "x");
    bench.settle();
    expect(client.received.length).toBe(count);
    expect(walk).toHaveBeenCalledTimes(2);
  });

  test("moves each watch a few times, however often its client pauses", () => {
    const { bench, client } = crowded();
    using add = vi.spyOn(WatchIndex.prototype, "add");
    putAll(bench, "x");
    while (client.received.length < count) {
      client.read();
      client.stopReading(limits.watchSendsPerStep / 2);
      bench.settle();
    }
    expect(add.mock.calls.length).toBeLessThan(5 * count);
  });
});

test.each([
  ["live", 0],
  ["catching up", 2],
])(
  "a %s watch gets a revision whose events exceed the memory in one answer, which is read in parts",
  (_state, start) => {
    const bench = new WatchBench();
    bench.eventBytesMax = 20_000;
    const keys = Array.from({ length: 1_200 }, (_, number) => `k${number}`).sort();
    putAll(bench, ...keys);
    bench.settle();
    const client = bench.client();
    const startRevision = start && bench.store.revision + 1;
    const create = () =>
      [client.create("k", { rangeEnd: "l", startRevision }), client.create("k7", { startRevision })] as const;
    const early = start === 0 ? create() : undefined;
    putAll(bench, "k7");
    const { revision } = bench.store.deleteRange(del("k", "l"));
    putAll(bench, "k7");
    const [wide, narrow] = early ?? create();
    bench.settle();
    const deletions = keys.map((key) => `-${key}@${revision}`);
    expect(client.eventsOf(wide)).toEqual([`k7@${revision - 1}`, ...deletions, `k7@${revision + 1}`]);
    expect(client.answersOf(wide).map(({ events }) => events.length)).toContain(keys.length);
    expect([client.longSteps, bench.store.held.holdsBelow(revision + 9)]).toEqual([2, false]);
    expect(client.eventsOf(narrow)).toEqual([`k7@${revision - 1}`, `-k7@${revision}`, `k7@${revision + 1}`]);
  },
);
