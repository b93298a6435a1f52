/** The copy of the records in the DNS thread stays equal to the store, whatever happens between them. */
import { afterEach, beforeEach, expect, test } from "vitest";
import { nextTurn } from "../../../src/base/async/next-turn.js";
import { latin1ToBytes } from "../../../src/base/bytes.js";
import { StoreError } from "../../../src/base/etcd/errors.js";
import { silentLogger } from "../../../src/base/logger.js";
import { RecordFeed } from "../../../src/extensions/dns/record-feed.js";
import type { FeedMessage } from "../../../src/extensions/dns/records.js";
import type { Keys } from "../../../src/member/contract.js";
import { nodeClock } from "../../../src/server/process/node-clock.js";
import { WatchBench } from "../../core/mvcc/watch/fixture.js";

const unavailable = { code: "Other", status: "Unavailable", text: "applying a snapshot" } as const;
let bench: WatchBench;
let feed: RecordFeed;
let running: Promise<void>;
let messages: FeedMessage[];
/** The records as the thread has them, and those of a new load that is not complete. */
let copy: Map<string, string>;
let loading: Map<string, string>;
/** While it is set, the thread takes no messages. */
let busy: Promise<void> | undefined;

function receive(message: FeedMessage): void {
  messages.push(message);
  if (message.kind === "start") loading = new Map();
  else if (message.kind === "loaded") copy = loading;
  else {
    for (const { key, value } of message.changes) {
      if (value === undefined) loading.delete(key);
      else loading.set(key, value);
    }
  }
}

function put(target: WatchBench, key: string, value: string): void {
  target.store.put({
    key: latin1ToBytes(key),
    value: latin1ToBytes(value),
    lease: 0n,
    prevKv: false,
    ignoreValue: false,
    ignoreLease: false,
  });
  target.settle();
}

/** Gives the feed turns until the copy has `expected`. The test's own timeout ends it if that never comes. */
async function untilCopyIs(expected: Readonly<Record<string, string>>): Promise<void> {
  const text = JSON.stringify(Object.entries(expected).sort());
  while (JSON.stringify([...copy].sort()) !== text) {
    bench.settle();
    await nextTurn();
  }
}

beforeEach(() => {
  bench = new WatchBench();
  [messages, copy, loading, busy] = [[], new Map(), new Map(), undefined];
  const keys = {
    openRange: (...args: Parameters<Keys["openRange"]>) => {
      if (!bench.readable) throw new StoreError(unavailable);
      return bench.store.openRange(args[0]);
    },
    watch: (outlet: Parameters<Keys["watch"]>[0]) => bench.hub.open(outlet),
  } as unknown as Keys;
  feed = new RecordFeed("/skydns", {
    member: { keys },
    clock: nodeClock,
    logger: silentLogger,
    send: async (message) => {
      receive(message);
      await busy;
    },
  });
});

afterEach(async () => {
  feed.stop();
  await running;
});

test("it has all records, and each change, but no other keys", async () => {
  const records = Object.fromEntries(Array.from({ length: 2_500 }, (_, at) => [`/skydns/${at}`, `${at}`]));
  for (const [key, value] of Object.entries(records)) put(bench, key, value);
  running = feed.run();
  await untilCopyIs(records);
  const sent = messages.length;
  for (const key of ["/skydnt", "/skydns", "/app", "/skydns0"]) put(bench, key, "other");
  put(bench, "/skydns/1", "changed");
  bench.store.deleteRange({ key: latin1ToBytes("/skydns/2"), rangeEnd: new Uint8Array(), prevKv: false });
  const { "/skydns/2": _, ...left } = records;
  await untilCopyIs({ ...left, "/skydns/1": "changed" });
  expect(messages.length - sent).toBeLessThanOrEqual(2);
});

test("it follows a store that was replaced by a newer one without the history between them", async () => {
  put(bench, "/skydns/old", "1");
  running = feed.run();
  await untilCopyIs({ "/skydns/old": "1" });
  const ahead = new WatchBench();
  for (let at = 0; at < 20; at++) put(ahead, "/skydns/new", `${at}`);
  ahead.compact(ahead.store.revision);
  bench.readable = false;
  bench.install(ahead);
  await nextTurn();
  bench.readable = true;
  await untilCopyIs({ "/skydns/new": "19" });
});

test("it waits for a store that is being replaced at the start", async () => {
  bench.readable = false;
  running = feed.run();
  await nextTurn();
  bench.readable = true;
  put(bench, "/skydns/a", "1");
  await untilCopyIs({ "/skydns/a": "1" });
});

test("it loses nothing while the thread is busy", async () => {
  running = feed.run();
  await untilCopyIs({});
  const { promise, resolve: goOn } = Promise.withResolvers<void>();
  busy = promise;
  for (let at = 0; at < 200; at++) {
    put(bench, `/skydns/${at}`, "1");
    await nextTurn();
  }
  expect(copy.size).toBeLessThan(200);
  busy = undefined;
  goOn();
  await untilCopyIs(Object.fromEntries(Array.from({ length: 200 }, (_, at) => [`/skydns/${at}`, "1"])));
});

test("it ends if it is stopped before all records are sent, though the thread takes no more", async () => {
  const { promise, resolve: goOn } = Promise.withResolvers<void>();
  busy = promise;
  running = feed.run();
  feed.stop();
  busy = new Promise(() => {});
  goOn();
  await running;
  expect(bench.hub.watchCount).toBe(0);
});
