/** If these fail, `why` and the alert miss a client that stays behind, or wake somebody for one that only catches up. */
import { expect, test } from "vitest";
import { finish } from "../../../src/base/async/steps.js";
import { Watch } from "../../../src/core/mvcc/watch/watch.js";
import { WatchStream } from "../../../src/core/mvcc/watch/watch-stream.js";
import { Watcher } from "../../../src/net/api/watch/watcher.js";

/** A client with one parked watch. The member waits for it again after each of its reads, of which it makes ten a second. */
function laggingClient(lag: number) {
  let [nowMs, revision] = [0, 1_000_000];
  const stream = new WatchStream(undefined as never, undefined as never);
  const watch = new Watch(0, stream, "a", "", 0, 0, revision - lag + 1);
  watch.state = "parked";
  stream.watches.set(0, watch);
  stream.parked.add(watch);
  stream.lagging = 1;
  const call = {
    peer: "192.0.2.7:1",
    certificateCommonName: undefined,
    unreadMs: undefined as number | undefined,
  };
  const watcher = new Watcher(stream, {
    call,
    right: { userName: undefined },
    member: { header: () => ({ revision }) },
    clock: { monotonicMs: () => nowMs },
  });
  watcher.waits();
  return {
    watcher,
    call,
    slowest: () => finish(watcher.slowestWatch()),
    pass: (ms: number) => (nowMs += ms),
    /** `written` and `read` are revisions a second. */
    run(seconds: number, { written, read }: { readonly written: number; readonly read: number }) {
      for (let step = 0; step < 10 * seconds; step++) {
        nowMs += 100;
        revision += written / 10;
        watch.next += read / 10;
        if (read === 0) continue;
        watcher.resumes();
        watcher.waits();
      }
    },
  };
}

test("a client that has stopped reading is stuck after five seconds, also if the writes have ended", () => {
  const client = laggingClient(48);
  client.run(4, { written: 0, read: 0 });
  expect(client.slowest()).toMatchObject({ revisions: 48, isStuck: false });
  client.run(2, { written: 0, read: 0 });
  expect(client.slowest()).toMatchObject({ revisions: 48, stalledMs: 6_000, isStuck: true });
});

test("a client that reads more slowly than its keys change is stuck, until it gains", () => {
  const client = laggingClient(1);
  client.run(60, { written: 1_000, read: 900 });
  expect(client.slowest()).toMatchObject({ revisions: 6_001, stalledMs: 60_000, isStuck: true });
  client.run(2, { written: 0, read: 900 });
  expect(client.slowest()).toMatchObject({ isStuck: false });
});

test("a client that catches up from an old revision is behind, but never stuck", () => {
  const client = laggingClient(900_000);
  for (let second = 0; second < 60; second++) {
    client.run(1, { written: 1_000, read: 3_000 });
    expect(client.slowest()).toMatchObject({ isStuck: false });
  }
  expect(client.slowest()).toMatchObject({ revisions: 780_000 });
});

test("writes to other keys do not make a client stuck that reads its backlog, but it is judged after that", () => {
  const client = laggingClient(600);
  for (let second = 0; second < 55; second++) {
    client.run(1, { written: 1_000, read: 10 });
    expect(client.slowest()).toMatchObject({ isStuck: false });
  }
  client.run(15, { written: 1_000, read: 10 });
  expect(client.slowest()).toMatchObject({ isStuck: true });
});

test("a client that reads one large revision is stuck only when its bytes stop moving", () => {
  const client = laggingClient(1);
  client.run(20, { written: 1_000, read: 0 });
  client.call.unreadMs = 100;
  expect(client.slowest()).toMatchObject({ isStuck: false });
  client.call.unreadMs = 5_000;
  expect(client.slowest()).toMatchObject({ isStuck: true });
});

test("an earlier wait does not count for a client that has kept up since", () => {
  const client = laggingClient(10);
  client.run(10, { written: 0, read: 0 });
  client.watcher.resumes();
  client.pass(60_000);
  expect(client.watcher.stalledMs).toBe(0);
  client.watcher.waits();
  expect(client.watcher.stalledMs).toBe(0);
});
