/** If this fails, values on disk block the event loop, or a request waits for each of them in turn. */
import { afterEach, expect, test, vi } from "vitest";
import { waitOver } from "../../../src/base/async/next-turn.js";
import { waitIn } from "../../../src/base/async/steps.js";
import { concatBytes, latin1ToBytes } from "../../../src/base/bytes.js";
import { limits } from "../../../src/base/limits.js";
import { fetchOne } from "../../../src/core/mvcc/fetch-values.js";
import { storedValue } from "../../../src/core/mvcc/key-value.js";
import { CompareResult, CompareTarget, type RequestOp } from "../../../src/core/mvcc/requests.js";
import { ValueGuess } from "../../../src/core/mvcc/value-guess.js";
import type { WatchSource } from "../../../src/core/mvcc/watch/history-slice.js";
import { LongEvents } from "../../../src/core/mvcc/watch/long-events.js";
import { WatchHub } from "../../../src/core/mvcc/watch/watch-hub.js";
import { WatchOption } from "../../../src/core/mvcc/watch/watch-options.js";
import { WatchResponse } from "../../../src/gen/etcdserver.js";
import { ValueFetch } from "../../../src/storage/leveldb/reads/value-fetch.js";
import { MemoryOrderedStore } from "../../support/fakes/memory-ordered-store.js";
import { del, MemoryLeases, put, range, txn } from "../../support/fakes/mvcc.js";
import { StoreAtOnce } from "../../support/fakes/store-at-once.js";
import { testMemory } from "../../support/fakes/test-memory.js";
import { openOn } from "../../support/store-fixture.js";
import { changeLimits, restoreLimits } from "../../support/vitest/changed-limits.js";
import { FakeClient, type WatchBench } from "./watch/fixture.js";

afterEach(restoreLimits);

const keys = Array.from({ length: 40 }, (_, at) => `key${100 + at}`);
const get = (key: string): RequestOp => ({ kind: "range", request: range(key) });

/** A store with nothing in memory, in which a read that blocks fails the test. */
async function coldStore(more: (store: StoreAtOnce) => void = () => {}) {
  changeLimits({ blockBytesMax: 200, blockInFileBytesMin: 100, fetchBytesMax: 5_000, watchSliceBytes: 500 });
  const ordered = new MemoryOrderedStore();
  const log = await openOn(ordered);
  const store = new StoreAtOnce({ log, leases: new MemoryLeases() });
  for (const key of keys) store.put(put(key, key.repeat(20)));
  more(store);
  log.seal({ index: 1, term: 1 });
  await log.flush();
  log.dropUnread();
  log.dropUnread();
  ordered.getSync = ordered.blockDisk.readSync = (): never => expect.fail("a read blocks on the disk");
  return { store, log };
}

function hubOn(store: StoreAtOnce, history: WatchSource["history"], wake = () => {}): WatchHub {
  const { shares } = testMemory;
  const source = () => ({
    store,
    history,
    readable: true,
    shares,
    pool: testMemory.pool,
    eventBytesMax: Number.POSITIVE_INFINITY,
  });
  return new WatchHub({ source, wake });
}

test("the events of a large revision wait for its writes, and for the pairs before them", async () => {
  const { store, log } = await coldStore((filled) => filled.deleteRange(del("key", "kez")));
  const source = () => ({ store, history: log, readable: true });
  const revision = { main: store.revision, writes: keys.length };
  const long = new LongEvents(source, { key: "key", rangeEnd: "kez" }, revision, WatchOption.PrevKv);
  const parts: Uint8Array[] = [];
  for (let steps = 0; !long.isDone && steps < keys.length; steps++) {
    if (long.waitsFor !== undefined) await waitOver(long.waitsFor);
    parts.push(...long.next().parts);
  }
  const values = WatchResponse.decode(concatBytes(parts)).events.map(
    ({ prevKv }) => `${Buffer.from(prevKv!.value)}`,
  );
  expect(values).toEqual(keys.map((key) => key.repeat(20)));
});

test("a transaction that only reads has all its values fetched at its first wait", async () => {
  const { store } = await coldStore();
  const wait = waitIn(store.readTxn(txn({ success: keys.slice(0, 10).map(get) })).next().value as never)!;
  await waitOver(wait);
  await new Promise(setImmediate);
  expect(keys.slice(0, 10).filter((key) => "isOver" in store.rangeOrWait(range(key)))).toEqual([]);
});

test("a compare-and-swap that will fail has the value of its other branch fetched ahead", async () => {
  const { store } = await coldStore();
  const [key, rangeEnd] = [latin1ToBytes(keys[5]!), latin1ToBytes("")];
  const bytesIfAt = (value: number): number => {
    const operand = { kind: "mod", value } as const;
    const compares = [{ key, rangeEnd, target: CompareTarget.Mod, result: CompareResult.Equal, operand }];
    const guess = new ValueGuess(store, "member");
    guess.txn(txn({ compares, failure: [get(keys[5]!)] }), true);
    return guess.fetch.bytes;
  };
  expect(bytesIfAt(7)).toBe(0);
  expect(bytesIfAt(6)).toBeGreaterThan(0);
});

test("a guess takes bounded memory, although thousands of compares name the same values", async () => {
  const { store } = await coldStore();
  const [key, rangeEnd] = [latin1ToBytes(keys[0]!), latin1ToBytes(keys[5]!)];
  const operand = { kind: "value", value: key } as const;
  const compare = { key, rangeEnd, target: CompareTarget.Value, result: CompareResult.Equal, operand };
  const guess = new ValueGuess(store, "member");
  const added = vi.spyOn(guess.fetch, "add");
  guess.txn(txn({ compares: Array(limits.sliceKeysMax).fill(compare) }), false);
  expect(added).toHaveBeenCalledTimes(limits.sliceKeysMax);
});

test("a compare over a range that fails at its first key fetches only that value", async () => {
  const { store } = await coldStore();
  const [key, rangeEnd] = [latin1ToBytes("key"), latin1ToBytes("kez")];
  const operand = { kind: "value", value: key } as const;
  const compares = [{ key, rangeEnd, target: CompareTarget.Value, result: CompareResult.Equal, operand }];
  await waitOver(waitIn(store.txnInSteps(txn({ compares })).next().value as never)!);
  await new Promise(setImmediate);
  expect(keys.filter((each) => !("isOver" in store.rangeOrWait(range(each))))).toEqual([keys[0]]);
});

test("a flush waits for the values that its deferred puts keep", async () => {
  const { store, log } = await coldStore();
  changeLimits({ pendingRevisionBytesMax: 0 });
  for (const key of keys) {
    const steps = store.putAfterFetch(put(key, "", { ignoreValue: true }));
    if (steps === undefined) store.put(put(key, "", { ignoreValue: true }));
    else for (const step of steps) if (waitIn(step) !== undefined) await waitOver(waitIn(step)!);
  }
  log.dropUnread();
  log.dropUnread();
  log.seal({ index: 2, term: 1 });
  await log.flush();
  await waitOver(fetchOne(log, { main: store.revision, sub: 0 }));
  expect(`${Buffer.from(storedValue(log.read(store.revision, 0)))}`).toBe(keys.at(-1)!.repeat(20));
});

test("a watch that catches up waits once for several slices, and writes fetch for it meanwhile", async () => {
  const { store, log } = await coldStore((filled) => {
    for (const key of keys.slice(1)) filled.put(put(key, key.repeat(20)));
  });
  let wake = () => {};
  const hub = hubOn(store, log, () => wake());
  const client = new FakeClient({ hub, store } as WatchBench);
  const id = client.create("key", { rangeEnd: "kez", startRevision: 42, options: WatchOption.PrevKv });
  expect(store.putAfterFetch(put(keys[0]!, ""))).toBeDefined();
  let waits = 0;
  for (let steps = 0; hub.laggingCount > 0 && steps < keys.length; steps++) {
    const answers = client.received.length;
    const woken = new Promise<void>((resolve) => {
      wake = resolve;
    });
    hub.catchUp();
    if (client.received.length > answers) continue;
    waits++;
    await woken;
  }
  expect(client.eventsOf(id)).toHaveLength(keys.length - 1);
  expect(waits).toBeLessThan(client.eventBytes.length / 2);
});

test("a long range caches only a part of its values, and another part each time it is repeated", async () => {
  const { store, log } = await coldStore(() => changeLimits({ headPairBytesMin: 1, headsPartMax: 9 }));
  changeLimits({ fetchBytesMax: 150 });
  const cachedParts: number[] = [];
  for (let round = 0; round < 3; round++) {
    const values: string[] = [];
    const cursor = store.openRange(range("key", "kez"));
    while (!cursor.nextInto({ take: (pair) => void values.push(`${Buffer.from(storedValue(pair))}`) }))
      if (cursor.waitsFor !== undefined) await waitOver(cursor.waitsFor);
    expect(values).toEqual(keys.map((key) => key.repeat(20)));
    cachedParts.push(keys.filter((_key, at) => log.isInMemory(2 + at, 0)).length / keys.length);
  }
  expect(cachedParts[0]).toBeLessThan(0.5);
  expect(cachedParts[2]).toBe(1);
});

test.for([
  { options: 0, isKept: false },
  { options: WatchOption.PrevKv, isKept: true },
])("a replay keeps the history that it has passed only if it wants previous pairs: $isKept", async (row) => {
  const { store, log } = await coldStore();
  changeLimits({ fetchBytesMax: 1_000 });
  const hub = hubOn(store, log);
  const client = new FakeClient({ hub, store } as WatchBench);
  const id = client.create("key", { rangeEnd: "kez", startRevision: 2, options: row.options });
  const started = vi.spyOn(ValueFetch.prototype, "whenOver");
  for (let steps = 0; hub.laggingCount > 0 && steps < 2 * keys.length; steps++) {
    hub.catchUp();
    await Promise.all((started.mock.contexts.splice(0) as ValueFetch[]).map(waitOver));
  }
  started.mockRestore();
  expect(client.eventsOf(id)).toHaveLength(keys.length);
  expect([log.isInMemory(2, 0), log.isInMemory(store.revision, 0)]).toEqual([row.isKept, true]);
});

test("a watch that catches up fetches while it sends, so it waits only at its start", async () => {
  const { store, log } = await coldStore((filled) => {
    for (const key of keys) filled.put(put(key, key.repeat(20)));
  });
  changeLimits({ fetchBytesMax: 2_500 });
  const hub = hubOn(store, log);
  const client = new FakeClient({ hub, store } as WatchBench);
  client.create("key", { rangeEnd: "kez", startRevision: 42, options: WatchOption.PrevKv });
  const started = vi.spyOn(ValueFetch.prototype, "whenOver");
  let steps = "";
  while (hub.laggingCount > 0 && steps.length < keys.length) {
    const answers = client.received.length;
    hub.catchUp();
    steps += client.received.length > answers ? "s" : "w";
    await Promise.all((started.mock.contexts.splice(0) as ValueFetch[]).map(waitOver));
  }
  started.mockRestore();
  expect(steps).toMatch(/^w+s+$/);
});

test.for([
  { watch: "is live", startRevision: 0, isGivenUp: true },
  { watch: "catches up", startRevision: 2, isGivenUp: false },
])("a put gives up the pair before it only if its watch needs it no later: $watch", async (row) => {
  const { store, log } = await coldStore();
  const client = new FakeClient({ hub: hubOn(store, log), store } as WatchBench);
  client.create("key", { rangeEnd: "kez", startRevision: row.startRevision, options: WatchOption.PrevKv });
  const noted = vi.spyOn(log, "noteReplaced");
  await waitOver(fetchOne(log, { main: 2, sub: 0 }));
  store.put(put(keys[0]!, ""));
  expect(noted.mock.calls).toEqual(row.isGivenUp ? [[2, 0]] : []);
});

test("writes fetch and keep the pair before them for a parked watch, until it ends", async () => {
  const { store, log } = await coldStore();
  const hub = hubOn(store, log);
  const client = new FakeClient({ hub, store } as WatchBench);
  const id = client.create("key", { rangeEnd: "kez", options: WatchOption.PrevKv });
  client.stream.pause();
  store.put(put("key-new", ""));
  hub.deliver();
  expect([client.stream.parked.size, store.watches.areBehind]).toEqual([1, true]);
  expect(store.putAfterFetch(put(keys[0]!, ""))).toBeDefined();
  client.stream.cancel(id);
  expect(store.putAfterFetch(put(keys[0]!, ""))).toBeUndefined();
});
