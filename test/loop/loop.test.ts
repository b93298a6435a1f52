/** If these fail, clients that ask for much delay all others, and with them heartbeats and keep-alives. */

import "../support/vitest/own-modules.js";
import { expect, onTestFinished, test, vi } from "vitest";
import { nextTurn } from "../../src/base/async/next-turn.js";
import { clientOf, type Origin } from "../../src/loop/client.js";
import { loopFigures } from "../../src/loop/figures.js";
import { processLoop } from "../../src/loop/process-loop.js";
import { testLoop } from "../support/fakes/test-loop.js";

const connection = (host: string, port = 1): Origin => ({ peer: `${host}:${port}`, way: "grpc" });
const times = <Item>(length: number, make: (at: number) => Item): Item[] =>
  Array.from({ length }, (_, at) => make(at));

/** Calls `eachTurn` until all `work` is done. */
async function during(work: readonly unknown[], eachTurn: () => void): Promise<void> {
  let isOver = false;
  const all = Promise.all(work).finally(() => {
    isOver = true;
  });
  while (!isOver) await nextTurn().then(eachTurn);
  await all;
}

test("a client is a gRPC connection, or all other work of a host", () => {
  const distinct = (...origins: Origin[]): number => new Set(origins.map((each) => clientOf(each))).size;
  expect(distinct(connection("a", 1), connection("a", 2), connection("b", 1))).toBe(3);
  expect(distinct({ peer: "a:1", way: "json" }, { peer: "a:2", way: "json" }, { peer: "a:3" })).toBe(1);
  // Forwarded calls share the account of the member between, and unix sockets their address.
  const account = {};
  expect(distinct({ ...connection("a"), account }, { ...connection("b"), account })).toBe(2);
  expect(distinct({ ...connection("", 0), account }, { ...connection("", 0), account: {} })).toBe(2);
});

/** The names of the clients in the order of their steps. Each has 50. */
async function stepsOf(clients: readonly (readonly [name: string, Origin])[]): Promise<string[]> {
  const loop = testLoop();
  const order: string[] = [];
  const work = clients.map(async ([name, origin]) => {
    for (let step = 0; step < 50; step++) await loop.nextStep(origin).then(() => order.push(name));
  });
  let seen = 0;
  await during(work, () => {
    expect(order.length - seen).toBeLessThanOrEqual(1);
    seen = order.length;
  });
  return order;
}

test.each([
  ["another host with many connections", (at: number) => connection("b", at)],
  ["a connection of its own host with many calls", () => connection("a", 2)],
])("one step runs in each turn, and a client gets half of them beside %s", async (_name, heavy) => {
  const order = await stepsOf([
    ...times(20, (at) => ["heavy", heavy(at)] as const),
    ["light", connection("a")],
  ]);
  expect(order.lastIndexOf("light")).toBeGreaterThan(80);
  expect(order.lastIndexOf("light")).toBeLessThan(120);
});

/** Long work of 1,000 steps, each of which takes 1/16 ms. Returns the time that each origin's work has had by the end of each turn. */
async function sliced(origins: readonly (Origin | undefined)[], othersMs: number): Promise<number[][]> {
  let nowMs = 0;
  const loop = testLoop({ nowMs: () => nowMs, sliceMs: loopFigures.sliceMs });
  const usedMs = origins.map(() => 0);
  const work = origins.map(async (origin, at) => {
    for (let step = 0; step < 1_000; step++) {
      await loop.nextStep(origin);
      nowMs += 1 / 16;
      usedMs[at]! += 1 / 16;
    }
  });
  const turns: number[][] = [];
  await during(work, () => {
    turns.push([...usedMs]);
    nowMs += othersMs;
  });
  return turns;
}

test.each([
  [0, loopFigures.sliceMs],
  [16, 4],
  [5_000, loopFigures.stepMs],
])("beside other work of %i ms in each turn, all long work together gets %d ms", async (othersMs, ownMs) => {
  const turns = await sliced([undefined, undefined, connection("a"), connection("b")], othersMs);
  const totals = turns.map((usedMs) => usedMs.reduce((sum, ms) => sum + ms));
  expect(totals[5]! - totals[4]!).toBe(ownMs);
});

test("the member's own work gets half of the time beside that of any number of hosts", async () => {
  const turns = await sliced([undefined, ...times(20, (at) => connection(`host${at}`))], 0);
  const [ownMs, ...others] = turns[80]!;
  expect(ownMs! / others.reduce((sum, ms) => sum + ms)).toBeCloseTo(1, 1);
});

/** Runs 1,000 ms of long work for each origin. `isWriting` says when a write is in flight. Returns the times at which the thread slept. */
async function restsOf(
  origins: readonly (Origin | undefined)[],
  isWriting: (nowMs: number) => boolean,
): Promise<number[]> {
  const { sliceMs } = loopFigures;
  const restsMs: number[] = [];
  let nowMs = 0;
  const rest = async (): Promise<void> => void restsMs.push(nowMs++);
  const loop = testLoop({ nowMs: () => nowMs, idleMs: () => restsMs.length, sliceMs, rest });
  const work = origins.map(async (origin) => {
    for (let usedMs = 0; usedMs < 1_000; usedMs += sliceMs) {
      await loop.nextStep(origin);
      nowMs += sliceMs;
      loop.noteWrites(isWriting(nowMs));
    }
  });
  await Promise.all(work);
  return restsMs;
}

test("the member's long work sleeps after each slice while one of 20 writes a second is in flight, and only then", async () => {
  const restsMs = await restsOf([undefined], (nowMs) => nowMs % 50 >= 46);
  const eachWrite = times(21, (write) => [46, 47.5, 49].map((ms) => 50 * write + ms));
  expect(restsMs).toEqual(eachWrite.flat());
});

test("sleep makes long work less than a fifth longer, although a write is always in flight", async () => {
  const { length } = await restsOf([undefined], () => true);
  expect(length).toBeGreaterThan(100);
  expect(length).toBeLessThan(200);
});

test("a time without writes saves up only a few rests", async () => {
  const { length } = await restsOf([undefined], (nowMs) => nowMs > 900 && nowMs < 940);
  expect(length).toBeLessThanOrEqual(loopFigures.restsSavedMax + 40 / loopFigures.restGapMs);
});

test.each([
  ["alone", [connection("a")]],
  ["beside the member's own", [undefined, connection("a")]],
])("the thread never sleeps while a client's long work waits %s", async (_name, origins) => {
  expect(await restsOf(origins, () => true)).toEqual([]);
});

test("a client's step ends a rest", async () => {
  const resting = Promise.withResolvers<void>();
  const rest = (): Promise<void> => new Promise(() => resting.resolve());
  const loop = testLoop({ rest });
  loop.noteWrites(true);
  const own = loop.nextStep().then(() => loop.nextStep());
  await resting.promise;
  loop.noteWrites(false);
  await expect(Promise.all([own, loop.nextStep(connection("a"))])).resolves.toHaveLength(2);
});

test("the time of a rest makes the next slice no longer", async () => {
  const time = { nowMs: 0, idleMs: 0 };
  const slices: number[] = [];
  const rest = async (): Promise<void> => {
    slices.push(time.nowMs - time.idleMs);
    time.nowMs += 20;
    time.idleMs += 20;
  };
  const loop = testLoop({ nowMs: () => time.nowMs, idleMs: () => time.idleMs, sliceMs: 0.5, rest });
  loop.noteWrites(true);
  for (; slices.length < 3; time.nowMs += 0.25) await loop.nextStep();
  expect(slices.slice(0, 3)).toEqual([0.5, 1, 1.5]);
});

test("long work is no overload", async () => {
  let nowMs = 0;
  const loop = testLoop({ nowMs: () => nowMs });
  await Promise.all(times(50, () => loop.nextStep().then(() => (nowMs += loopFigures.stepMs))));
  expect(loop.isOverloaded).toBe(false);
});

/** Requests of 2 ms each. */
function timedLoop() {
  const time = { nowMs: 0 };
  const loop = testLoop({ nowMs: () => time.nowMs });
  const order: string[] = [];
  const ask = (origin: Origin, name = "") =>
    loop.begin(origin, () => {
      time.nowMs += 2;
      return order.push(name);
    });
  return { time, loop, order, ask };
}

test("requests begin at once while the turn has time, and again when none waits", async () => {
  const { loop, ask } = timedLoop();
  const answers = times(7, () => ask(connection("a")));
  expect(answers.map((answer) => answer instanceof Promise).indexOf(true)).toBe(loopFigures.stepMs / 2);
  const failed = loop.begin(connection("a"), () => expect.unreachable("its error"));
  await expect(failed).rejects.toThrow("its error");
  expect(await Promise.all(answers)).toEqual([1, 2, 3, 4, 5, 6, 7]);
  await nextTurn();
  expect(ask(connection("a"))).toBe(8);
});

test.each([
  [0, loopFigures.stepMs],
  [50, 50],
  [5_000, loopFigures.waitingMsMax],
])("beside other work of %i ms in each turn, requests that wait get %i ms", async (othersMs, ownMs) => {
  const { time, order, ask } = timedLoop();
  const seen: number[] = [];
  await during(
    times(300, (at) => ask({ peer: `a:${at}` })),
    () => {
      seen.push(order.length);
      time.nowMs += othersMs;
    },
  );
  expect(2 * (seen[3]! - seen[2]!)).toBe(ownMs);
});

test("a request passes those of another host, and of another client of its own", async () => {
  const { order, ask } = timedLoop();
  const flood = times(100, (at) => ask({ peer: `a:${at}` }));
  await Promise.all([...flood, ask({ peer: "b:1" }, "host"), ask(connection("a"), "neighbour")]);
  expect(Math.max(order.indexOf("host"), order.indexOf("neighbour"))).toBeLessThan(20);
});

test("keep-alives get half of the time beside the lists of any number of hosts", async () => {
  const { time, loop, order, ask } = timedLoop();
  const lists = times(100, (at) => ask(connection(`host${at}`)));
  for (let step = 0; step < 20; step++) {
    await loop.nextShare(connection("a"));
    time.nowMs += 2;
  }
  expect(order.length).toBeLessThan(30);
  await Promise.all(lists);
});

test("thousands of streams with few keep-alives do not wait for one list each", async () => {
  const { loop, order, ask } = timedLoop();
  const lists = times(100, (at) => ask(connection(`host${at}`)));
  await Promise.all(times(3_000, (at) => loop.nextShare(connection("a", at))));
  expect(order.length).toBeLessThan(10);
  await Promise.all(lists);
});

test("many holders behind one address do not wait for a long send each", async () => {
  const { time, loop } = timedLoop();
  let sends = 0;
  const senders = times(2, async (at) => {
    for (; sends < 100; sends++) {
      await loop.nextShare(connection("watcher", at));
      time.nowMs += loopFigures.stepMs;
    }
  });
  await nextTurn();
  await Promise.all(times(300, (at) => loop.nextShare(connection("proxy", at))));
  expect(sends).toBeLessThan(10);
  await Promise.all(senders);
});

test("the loop is overloaded for a while after a turn has left work waiting", async () => {
  const { time, loop, ask } = timedLoop();
  await Promise.all(times(7, () => ask(connection("a"))));
  expect(loop.isOverloaded).toBe(false);
  await Promise.all(times(30, () => ask(connection("a"))));
  expect(loop.isOverloaded).toBe(true);
  time.nowMs += loopFigures.overloadedMs;
  expect(loop.isOverloaded).toBe(false);
});

test("hosts get equal shares of the time for sockets that are behind", () => {
  const { reads } = testLoop();
  for (const host of ["a", "a", "b"]) reads.count(host, 1);
  const { catchUpReadMsMax } = loopFigures;
  expect(["a", "b"].map((host) => reads.extraMs(host, 60_000) / catchUpReadMsMax)).toEqual([1 / 4, 1 / 2]);
  for (const host of ["a", "a"]) reads.count(host, -1);
  expect(reads.extraMs("b", 60_000)).toBe(catchUpReadMsMax);
});

test("long work continues under the fake timers of a program's tests", async () => {
  vi.useFakeTimers();
  onTestFinished(() => void vi.useRealTimers());
  const step = processLoop.nextStep();
  expect(vi.getTimerCount()).toBe(0);
  await step;
});
