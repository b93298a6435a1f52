/** A large revision beside a compaction. If these fail, a watch skips events without notice, or its stream hangs. */
import { describe, expect, test } from "vitest";
import { concatBytes } from "../../../src/base/bytes.js";
import { limits } from "../../../src/base/limits.js";
import { LongMessage } from "../../../src/base/protobuf/long-message.js";
import { LongEvents } from "../../../src/core/mvcc/watch/long-events.js";
import { WatchOption } from "../../../src/core/mvcc/watch/watch-options.js";
import { WatchResponse } from "../../../src/gen/etcdserver.js";
import { type LongDelivery, sendFragments, sendWhole } from "../../../src/net/api/watch/watch-long.js";
import { WatchBench, watchCreate } from "../../core/mvcc/watch/fixture.js";
import { del, put } from "../../support/fakes/mvcc.js";

const keyCount = 1_200;
const overtaken = "compacted or replaced while they were sent";

/** Deletes many keys in one revision, and writes one more. `watch` is live, or catches up from that revision. */
function largeDelete(state: "live" | "catching up", options = 0) {
  const bench = new WatchBench();
  const { store, hub } = bench;
  bench.eventBytesMax = 20_000;
  for (let number = 0; number < keyCount; number++) store.put(put(`k${number}`, "v"));
  const main = store.revision + 1;
  let events: LongEvents | undefined;
  const stream = hub.open({
    events: (_watch, given) => {
      if (given instanceof LongEvents) events = given;
      return false;
    },
    compacted: () => true,
    progress: () => true,
  });
  const create = () => stream.create(watchCreate("k", { rangeEnd: "l", startRevision: main, options }));
  if (state === "live") create();
  store.deleteRange(del("k", "l"));
  store.put(put("other", "v"));
  const deliver = (): LongEvents => {
    if (state !== "live") create();
    bench.settle();
    return events!;
  };
  /** What the compactor does when it waits no longer. */
  const free = (): void => {
    const { compactedRevision } = store;
    store.held.releaseBelow(compactedRevision);
    while (store.pruneSlice(compactedRevision));
    bench.log.compact((record) => store.isAlive(record, compactedRevision));
  };
  const freeUnlessHeld = (): void => {
    if (!store.held.holdsBelow(store.compactedRevision)) free();
  };
  return { bench, store, main, deliver, free, freeUnlessHeld };
}

/** Returns the events that a client gets. `beforeWrite` runs before each response. */
async function received(events: LongEvents, way: "whole" | "fragments", beforeWrite = (): void => {}) {
  const responses: Uint8Array[] = [];
  const write: LongDelivery["sink"]["write"] = (response) => {
    beforeWrite();
    if (!(response instanceof LongMessage)) return responses.push(concatBytes([response].flat())) > 0;
    let bytes: Uint8Array = new Uint8Array();
    for (let steps = 0; bytes.length < response.bytes; steps++) {
      if (steps > 100) throw new Error("the response never ends");
      bytes = concatBytes([bytes, ...response.next()]);
    }
    return responses.push(bytes) > 0;
  };
  const delivery: LongDelivery = {
    header: { clusterId: 1n, memberId: 2n, raftTerm: 3, revision: 4 },
    watchId: 0,
    sink: { write, drained: async () => {} },
    call: { cancelled: false },
  };
  await (way === "whole" ? sendWhole(events, delivery) : sendFragments(events, delivery, 10_000));
  return responses.flatMap((bytes) => WatchResponse.decode(bytes).events);
}

describe.each(["whole", "fragments"] as const)("a large revision that is sent as %s", (way) => {
  test.each([0, WatchOption.PrevKv])(
    "reaches a live watch although the same turn has compacted it (options %i)",
    async (options) => {
      const { store, main, deliver, freeUnlessHeld } = largeDelete("live", options);
      store.compact(main + 1);
      const events = deliver();
      freeUnlessHeld();
      expect(await received(events, way)).toHaveLength(keyCount);
    },
  );

  test.each(["live", "catching up"] as const)(
    "keeps its previous pairs for a %s watch when a compaction follows",
    async (state) => {
      const { store, main, deliver, freeUnlessHeld } = largeDelete(state, WatchOption.PrevKv);
      const events = deliver();
      store.compact(main);
      freeUnlessHeld();
      expect((await received(events, way)).filter(({ prevKv }) => prevKv)).toHaveLength(keyCount);
    },
  );

  test("reaches a watch that starts at a finished compaction, when another one follows", async () => {
    const { store, main, deliver, free, freeUnlessHeld } = largeDelete("catching up", WatchOption.PrevKv);
    store.compact(main);
    free();
    const events = deliver();
    store.compact(main + 1);
    freeUnlessHeld();
    expect(await received(events, way)).toHaveLength(keyCount);
  });

  test("fails if the compaction has stopped waiting before the hold", async () => {
    const { store, main, deliver } = largeDelete("live");
    store.compact(main + 1);
    store.held.releaseBelow(main + 1);
    await expect(received(deliver(), way)).rejects.toThrow(overtaken);
  });

  test.each([0, 600, keyCount - 1])("fails if the history has lost its write %i", async (lost) => {
    const { bench, main, deliver } = largeDelete("live");
    const events = deliver();
    bench.log.compact((record) => record.main !== main || record.sub !== lost);
    await expect(received(events, way)).rejects.toThrow(overtaken);
  });
});

test("a watch keeps its revision from a compaction only while its client reads", () => {
  const { store, main, deliver } = largeDelete("live");
  const events = deliver();
  store.compact(main + 1);
  const wait = () => store.held.releaseStalled(main + 1, limits.heldRevisionsIdleMsMax / 2);
  for (let step = 0; step < 2; step++) {
    wait();
    events.next();
  }
  events.rewind();
  wait();
  wait();
  expect(() => events.next()).toThrow(overtaken);
});

test("a response fails if its events are shorter than its announced length", async () => {
  const { store, main, deliver } = largeDelete("live", WatchOption.PrevKv);
  const losePreviousPairs = () => void store.index.prune("", main, Number.POSITIVE_INFINITY);
  await expect(received(deliver(), "whole", losePreviousPairs)).rejects.toThrow(overtaken);
});
