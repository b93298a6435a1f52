/** Many clients connect at once. If this fails, their TLS handshakes hold up the open connections, or get no time themselves. */
import { expect, onTestFinished, test } from "vitest";
import { nextTurn } from "../../src/base/async/next-turn.js";
import { loopFigures } from "../../src/loop/figures.js";
import { testLoop } from "../support/fakes/test-loop.js";

/** A clock that moves only with handshakes, and with other work that takes `turnMs` in each turn. */
function busyServer(turnMs: number) {
  const time = { turns: 0, nowMs: 0, isOver: false };
  const { handshakes } = testLoop({ nowMs: () => time.nowMs });
  const closers: (() => void)[] = [];
  const working = (async () => {
    for (; !time.isOver; time.turns++, time.nowMs += turnMs) await nextTurn();
  })();
  onTestFinished(() => {
    time.isOver = true;
    return working;
  });
  /** Resolves to the turn in which the handshake begins. As in a TLSSocket, its work is deferred. */
  const arrive = (handshakeMs: number, { stays = true, host = "a" } = {}): Promise<number> =>
    new Promise((resolve) => {
      const begin = (closed: () => void): boolean => {
        queueMicrotask(() => {
          time.nowMs += handshakeMs;
          if (!stays) closed();
        });
        closers.push(closed);
        resolve(time.turns);
        return true;
      };
      handshakes.add({ peer: `${host}:${closers.length}`, sinceMs: handshakes.noteAccepted(), begin });
    });
  return { arrive, handshakes, closers };
}

test.each([
  ["an idle server", 0, loopFigures.handshakeGapTurnsMax],
  ["short turns", 3, 4],
  ["long turns", 20, 1],
])(
  "with %s, other work gets as much time between two handshakes as one takes",
  async (_name, turnMs, gapTurns) => {
    const { arrive } = busyServer(turnMs);
    const [, second, third] = await Promise.all([arrive(10), arrive(10), arrive(10)]);
    expect(third - second).toBe(gapTurns);
  },
);

test("a handshake that arrives within the gap waits for its end, and a later one begins at once", async () => {
  const { arrive } = busyServer(3);
  const first = await arrive(10);
  await nextTurn();
  expect((await arrive(10)) - first).toBe(4);
  for (let turn = 0; turn < 5; turn++) await nextTurn();
  const [late, next] = await Promise.all([arrive(0), arrive(0)]);
  expect(next).toBe(late);
});

test.each([
  [4, 2_000],
  [3, 2_000],
  [1, 0],
  [0, 0],
])("a wait of 2 s behind clients of which %i in 4 stay is a backlog of %i ms", async (staying, backlogMs) => {
  const { arrive, handshakes } = busyServer(10);
  const begun = Array.from({ length: 102 }, (_, at) => arrive(10, { stays: at % 4 < staying }));
  await begun[100];
  await nextTurn();
  expect(Math.abs(handshakes.backlogMs() - backlogMs)).toBeLessThanOrEqual(40);
  await Promise.all(begun);
  expect(handshakes.backlogMs()).toBe(0);
});

test("connections that wait in the kernel are a backlog, also while the open ones close", async () => {
  const { arrive, handshakes, closers } = busyServer(100);
  await Promise.all(Array.from({ length: 30 }, () => arrive(1)));
  for (const close of closers.splice(0)) {
    close();
    await Promise.all([arrive(1), nextTurn()]);
  }
  expect(handshakes.backlogMs()).toBeGreaterThan(2_500);
});

test("clients that stay are no backlog for as long as the server keeps up with them", async () => {
  const { arrive, handshakes } = busyServer(100);
  for (let count = 0; count < 30; count++) {
    await arrive(1);
    expect(handshakes.backlogMs()).toBeLessThan(500);
    for (let turn = 0; turn < 2; turn++) await nextTurn();
  }
});

test("a host with one new connection does not wait for the hundred of another", async () => {
  const { arrive } = busyServer(20);
  const many = Array.from({ length: 100 }, () => arrive(10));
  expect(await arrive(10, { host: "b" })).toBeLessThanOrEqual(3);
  expect(Math.max(...(await Promise.all(many)))).toBe(100);
});
