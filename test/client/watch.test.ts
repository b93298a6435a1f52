import { describe, expect, test } from "vitest";
import { newMessage } from "../../src/base/protobuf/new-message.js";
import { GrpcCode, TlsError, WatchCanceledError } from "../../src/client/errors.js";
import { clientLimits } from "../../src/client/limits.js";
import type { WatchBatch, Watcher } from "../../src/client/watch/watcher.js";
import { RangeResponse, ResponseHeader, type WatchRequest, WatchResponse } from "../../src/gen/etcdserver.js";
import { Event, KeyValue } from "../../src/gen/kv.js";
import { FakeConnection, failure, watchesOn } from "./fake-connection.js";
import { FakeWatchServer } from "./fake-watch-server.js";

/** Returns "revision:key key" for each batch until `last` was delivered. */
async function readUntil(watcher: Watcher, last: bigint): Promise<string[]> {
  const batches: string[] = [];
  for await (const { events } of watcher) {
    const revisions = [...new Set(events.map(({ kv }) => kv.modRevision))];
    for (const revision of revisions) {
      const keys = events.filter(({ kv }) => kv.modRevision === revision);
      batches.push(`${revision}:${keys.map(({ kv }) => Buffer.from(kv.key).toString()).join(" ")}`);
    }
    if (revisions.includes(last)) break;
  }
  return batches;
}

const history = ["2:a", "3:b c d", "4:e", "5:f g h i", "6:j", "7:k l"];

function fill(server: FakeWatchServer): void {
  for (const entry of history) server.put(entry.split(":")[1]!.split(" "));
}

describe("a stream that breaks", () => {
  // The creation, then fragments of one or two events: more responses than any of the sequences has.
  const points = Array.from({ length: 20 }, (_, point) => point + 1);

  test.each(points)(
    "after response %i: every event arrives once, in order, in whole transactions",
    async (point) => {
      for (const revisionsPerAnswer of [1, 2, 4]) {
        for (const eventsPerFragment of [1, 2, Number.POSITIVE_INFINITY]) {
          const server = new FakeWatchServer();
          Object.assign(server, { revisionsPerAnswer, eventsPerFragment });
          fill(server);
          server.breaksAfter = (answers) => answers === point;
          const watcher = watchesOn(server.connection).watch("", { prefix: true, startRevision: 2 });
          expect(await readUntil(watcher, 7n)).toEqual(history);
        }
      }
    },
  );

  test.each(points)(
    "after response %i: each of three watches continues at its own position",
    async (point) => {
      const server = new FakeWatchServer();
      server.eventsPerFragment = 2;
      fill(server);
      server.breaksAfter = (answers) => answers === point;
      const watches = watchesOn(server.connection);
      const reads = [2, 4, 6].map((startRevision) => readUntil(watches.watch("", { startRevision }), 7n));
      expect(await Promise.all(reads)).toEqual([history, history.slice(2), history.slice(4)]);
    },
  );

  test("repeatedly, after each further transaction", async () => {
    const server = new FakeWatchServer();
    server.eventsPerFragment = 1;
    fill(server);
    // The largest transaction needs its four fragments and the response to the create request.
    server.breaksAfter = (answers) => answers % 5 === 0;
    const watcher = watchesOn(server.connection).watch("", { startRevision: 1 });
    expect(await readUntil(watcher, 7n)).toEqual(history);
    expect(server.connection.streams.length).toBeGreaterThan(3);
  });

  test.each([1, 2, 3, 4, 5, 6])(
    "after response %i: a watch without a start revision misses nothing after ready()",
    async (point) => {
      const server = new FakeWatchServer();
      server.put(["before"]);
      server.breaksAfter = (answers) => answers === point;
      const watcher = watchesOn(server.connection).watch("");
      expect(await watcher.ready()).toBe(3n);
      for (const key of ["a", "b", "c", "d"]) server.put([key]);
      expect(await readUntil(watcher, 6n)).toEqual(["3:a", "4:b", "5:c", "6:d"]);
    },
  );

  test("a watch that starts at a future revision gets no earlier event, even after a break", async () => {
    const server = new FakeWatchServer();
    const watcher = watchesOn(server.connection).watch("", { startRevision: 4 });
    await watcher.ready();
    server.put(["early"]);
    server.connection.latest.break();
    server.put(["early too"]);
    server.put(["at last"]);
    expect(await readUntil(watcher, 4n)).toEqual(["4:at last"]);
  });

  test("a move to another endpoint has the same effect as a break", async () => {
    const server = new FakeWatchServer();
    const watcher = watchesOn(server.connection).watch("", { startRevision: 2 });
    await watcher.ready();
    server.put(["a"]);
    server.connection.move();
    server.put(["b"]);
    expect(await readUntil(watcher, 3n)).toEqual(["2:a", "3:b"]);
    expect(server.connection.streams.length).toBe(2);
  });

  test("events that come while the client asks for the newest revision are no sign of a lost store", async () => {
    const server = new FakeWatchServer();
    server.put(["a"]);
    server.put(["b"]);
    const watcher = watchesOn(server.connection).watch("", { startRevision: 4 });
    await watcher.ready();
    // The next member is behind.
    server.revision = 2n;
    let answer = (_: unknown): void => {};
    const { unary } = server.connection;
    server.connection.unary = () =>
      server.created < 2
        ? unary()
        : new Promise((resolve) => {
            answer = resolve as typeof answer;
          });
    server.connection.latest.break();
    await expect.poll(() => server.created).toBe(2);
    server.revision = 3n;
    server.put(["c"]);
    answer(newMessage(RangeResponse, { header: newMessage(ResponseHeader, { revision: 3n }) }));
    await new Promise((resolve) => setImmediate(resolve));
    server.put(["d"]);
    expect(await readUntil(watcher, 5n)).toEqual(["4:c", "5:d"]);
  });

  test("while the client does not accept the server's certificate, the watch waits for a renewed one", async () => {
    const server = new FakeWatchServer();
    const watcher = watchesOn(server.connection).watch("", { startRevision: 2 });
    await watcher.ready();
    const expired = new TlsError(GrpcCode.Unavailable, "certificate has expired", "expired", true);
    const refusals = [expired, expired, expired, expired];
    Object.defineProperty(server.connection, "refusal", { get: () => refusals.pop() });
    server.connection.latest.break();
    server.put(["a"]);
    expect(await readUntil(watcher, 2n)).toEqual(["2:a"]);
    expect(refusals).toEqual([]);
  });

  test("while the log-in has no answer in time, the watch tries again", async () => {
    const server = new FakeWatchServer();
    const watcher = watchesOn(server.connection).watch("", { startRevision: 2 });
    await watcher.ready();
    const refusals = [failure(GrpcCode.DeadlineExceeded), failure(GrpcCode.DeadlineExceeded)];
    Object.defineProperty(server.connection, "refusal", { get: () => refusals.pop() });
    server.connection.latest.break();
    server.put(["a"]);
    expect(await readUntil(watcher, 2n)).toEqual(["2:a"]);
    expect(refusals).toEqual([]);
  });

  test("a member that has lost its vote sends the watch to another one", async () => {
    const server = new FakeWatchServer();
    const watcher = watchesOn(server.connection).watch("", { startRevision: 2 });
    await watcher.ready();
    const { latest } = server.connection;
    latest.break(failure(GrpcCode.FailedPrecondition, "etcdserver: rpc not supported for learner"));
    expect(latest.hasLeftEndpoint).toBe(true);
    server.put(["a"]);
    expect(await readUntil(watcher, 2n)).toEqual(["2:a"]);
  });

  test("if the history was compacted meanwhile, the watch fails with the revision after its earlier events", async () => {
    const server = new FakeWatchServer();
    const watcher = watchesOn(server.connection).watch("", { startRevision: 2 });
    await watcher.ready();
    server.put(["a"]);
    server.connection.latest.break();
    server.put(["lost"]);
    server.compact(3n);
    const seen: WatchBatch[] = [];
    const reading = (async () => {
      for await (const batch of watcher) seen.push(batch);
    })();
    const error = await reading.catch((thrown: unknown) => thrown);
    expect(error).toBeInstanceOf(WatchCanceledError);
    expect(error).toMatchObject({ code: GrpcCode.OutOfRange, compactRevision: 4n });
    expect(seen.length).toBe(1);
  });
});

describe("a watch without a server", () => {
  /** Each attempt to connect fails with an error of its own. */
  function withoutServer(server: FakeWatchServer) {
    let isDown = true;
    const refusal = () => (isDown ? failure(GrpcCode.Unavailable, "nothing listens there") : undefined);
    Object.defineProperty(server.connection, "refusal", { get: refusal });
    return () => {
      isDown = false;
    };
  }

  test("says why, and begins when there is one", async () => {
    const server = new FakeWatchServer();
    const start = withoutServer(server);
    const changes: (string | undefined)[] = [];
    const watcher = watchesOn(server.connection).watch("", {
      onConnectionChange: (problem) => changes.push(problem?.message),
    });
    const first = await watcher.ready().catch((error: unknown) => error);
    expect(first).toMatchObject({ code: GrpcCode.Unavailable, message: "nothing listens there" });
    // A program that tries again waits for the next attempt, and does not spin.
    const second = await watcher.ready().catch((error: unknown) => error);
    expect([second, second === first]).toEqual([first, false]);
    await expect(watcher.ready({ timeoutMs: 50 })).rejects.toMatchObject({
      code: GrpcCode.DeadlineExceeded,
      message: "no server accepted the watch within 50 ms: nothing listens there",
    });
    const patient = watcher.ready({ timeoutMs: Infinity });
    start();
    expect(await patient).toBe(2n);
    server.put(["a"]);
    expect(await readUntil(watcher, 2n)).toEqual(["2:a"]);
    expect(changes).toEqual(["nothing listens there", undefined]);
  });

  test("says so when it is cut off, and when it goes on", async () => {
    const server = new FakeWatchServer();
    const changes: (string | undefined)[] = [];
    const watcher = watchesOn(server.connection).watch("", {
      onConnectionChange: (problem) => changes.push(problem?.message),
    });
    await watcher.ready();
    const start = withoutServer(server);
    server.connection.latest.break(failure(GrpcCode.Unavailable, "it went away"));
    await expect.poll(() => changes).toHaveLength(2);
    start();
    server.put(["missed"]);
    expect(await readUntil(watcher, 2n)).toEqual(["2:missed"]);
    expect(changes).toEqual(["it went away", "nothing listens there", undefined]);
  });

  test("is not ready in time if a server takes the request and never answers", async () => {
    const watcher = watchesOn(new FakeConnection<WatchRequest, WatchResponse>()).watch("k");
    await expect(watcher.ready({ timeoutMs: 20 })).rejects.toMatchObject({ code: GrpcCode.DeadlineExceeded });
  });
});

/** A connection on which the test sends the responses. */
function byHand() {
  const connection = new FakeConnection<WatchRequest, WatchResponse>();
  const watches = watchesOn(connection);
  const answer = (response: Partial<WatchResponse>): void =>
    connection.latest.answer(
      newMessage(WatchResponse, { header: newMessage(ResponseHeader, { revision: 9n }), ...response }),
    );
  const requests = () => connection.latest.sent.map(({ requestUnion }) => requestUnion!);
  return { connection, watches, answer, requests };
}
const opened = () => new Promise((resolve) => setImmediate(resolve));
const event = (modRevision: bigint) =>
  newMessage(Event, { kv: newMessage(KeyValue, { key: Buffer.from("k"), modRevision }) });

/** More than a function takes as arguments. */
const many = 200_000;

test("an answer with 200,000 events arrives as one batch", async () => {
  const { watches, answer } = byHand();
  const watcher = watches.watch("k", { startRevision: 5 });
  await opened();
  answer({ created: true });
  answer({ events: Array.from({ length: many }, () => event(5n)) });
  const first = await watcher[Symbol.asyncIterator]().next();
  expect(first.value?.events).toHaveLength(many);
});

test("a watch takes its first revision under the name that `get` has for it", async () => {
  const { watches, requests } = byHand();
  watches.watch("k", { revision: 5 });
  await opened();
  expect(requests()).toMatchObject([{ $case: "createRequest", value: { startRevision: 5n } }]);
});

test("a watch that cannot be requested is refused, and the others continue", async () => {
  const { connection, watches, answer } = byHand();
  const other = watches.watch("k");
  await opened();
  expect(() => watches.watch(undefined as never)).toThrow("a key or a value is a string or bytes");
  expect(() => watches.watch("k", { without: "deletes" as never })).toThrow("invalid watch");
  answer({ created: true });
  expect(await other.ready()).toBe(10n);
  expect(connection.streams.length).toBe(1);
});

test("a repeated event is dropped", async () => {
  const { watches, answer } = byHand();
  const watcher = watches.watch("k", { startRevision: 5 });
  await opened();
  answer({ created: true });
  answer({ events: [event(5n)] });
  answer({ events: [event(5n), event(6n)] });
  expect(await readUntil(watcher, 6n)).toEqual(["5:k", "6:k"]);
});

test("if one of many watches is refused, its error gives the reason and the others continue", async () => {
  const { watches, answer } = byHand();
  const refused = watches.watch("secret");
  const other = watches.watch("k");
  await opened();
  const cancelReason = "rpc error: code = PermissionDenied desc = etcdserver: permission denied";
  answer({ created: true, canceled: true, watchId: -1n, cancelReason });
  answer({ created: true, watchId: 0n });
  await expect(refused.ready()).rejects.toMatchObject({
    code: GrpcCode.PermissionDenied,
    message: "etcdserver: permission denied",
    compactRevision: undefined,
  });
  expect(await other.ready()).toBe(10n);
});

test("an expired token is renewed a limited number of times, and again for the next watch", async () => {
  const { connection, watches, answer } = byHand();
  const refuse = async (): Promise<void> => {
    await opened();
    while (connection.latest.isOver) await new Promise((resolve) => setTimeout(resolve, 5));
    answer({ created: true, canceled: true, cancelReason: "etcdserver: invalid auth token" });
  };
  const watcher = watches.watch("k");
  for (let refusal = 0; refusal <= clientLimits.clientTokenRefusalsMax; refusal++) await refuse();
  await expect(watcher.ready()).rejects.toThrow("invalid auth token");
  const next = watches.watch("k");
  await refuse();
  next.close();
  const renewals = connection.streams.map((stream) => stream.renewals);
  expect(renewals).toEqual([1, 1, 1, 0, 1]);
});

test("new watches do not prolong the attempts of an earlier one to renew the token", async () => {
  const { connection, watches, answer } = byHand();
  const watcher = watches.watch("k");
  for (let refusal = 0; refusal <= clientLimits.clientTokenRefusalsMax; refusal++) {
    watches.watch("other").close();
    await opened();
    await expect.poll(() => connection.latest.isOver, { interval: 5 }).toBe(false);
    answer({ created: true, canceled: true, cancelReason: "etcdserver: invalid auth token" });
  }
  await expect(watcher.ready()).rejects.toThrow("invalid auth token");
});

test("a running watch that meets a limit of requests when it moves to another member tries again", async () => {
  const { connection, watches, answer, requests } = byHand();
  const cancelReason = "rpc error: code = ResourceExhausted desc = the user a has reached its limit";
  const refusal = { created: true, canceled: true, watchId: -1n, cancelReason };
  const running = watches.watch("running", { startRevision: 3 });
  await opened();
  answer({ created: true, watchId: 0n });
  connection.move();
  await opened();
  answer(refusal);
  await expect.poll(requests).toHaveLength(2);
  answer({ created: true, watchId: 0n });
  answer({ watchId: 0n, events: [event(4n)] });
  expect(await readUntil(running, 4n)).toEqual(["4:k"]);
  const tooMuch = watches.watch("new");
  await opened();
  answer(refusal);
  await expect(tooMuch.ready()).rejects.toMatchObject({ code: GrpcCode.ResourceExhausted });
});

test("leaving the loop, closing and aborting each end the watch at the server", async () => {
  const { connection, watches, answer, requests } = byHand();
  const controller = new AbortController();
  const left = watches.watch("left", { startRevision: 1 });
  const closed = watches.watch("closed");
  const aborted = watches.watch("aborted", { signal: controller.signal });
  const kept = watches.watch("kept");
  await opened();
  for (const watchId of [0n, 1n, 2n, 3n]) answer({ created: true, watchId });
  answer({ watchId: 0n, events: [event(2n)] });
  expect(await readUntil(left, 2n)).toEqual(["2:k"]);
  const loop = readUntil(closed, 0n);
  closed.close();
  expect(await loop).toEqual([]);
  const abortedLoop = readUntil(aborted, 0n);
  controller.abort();
  await expect(abortedLoop).rejects.toMatchObject({ code: GrpcCode.Canceled });
  const cancels = requests().filter((request) => request.$case === "cancelRequest");
  expect(cancels.map(({ value }) => value)).toEqual([{ watchId: 0n }, { watchId: 1n }, { watchId: 2n }]);
  expect(connection.latest.isOver).toBe(false);
  kept.close();
  // Without watches there is no need for a stream.
  expect(connection.latest.isOver).toBe(true);
});

test("a watch closed before the server accepts it is canceled afterwards, and no other watch is affected", async () => {
  const { watches, answer, requests } = byHand();
  const early = watches.watch("early");
  const other = watches.watch("other", { startRevision: 3 });
  await opened();
  early.close();
  answer({ created: true, watchId: 0n });
  answer({ created: true, watchId: 1n });
  answer({ watchId: 0n, events: [event(3n)] });
  answer({ watchId: 1n, events: [event(4n)] });
  expect(await readUntil(other, 4n)).toEqual(["4:k"]);
  expect(requests().at(2)).toMatchObject({ $case: "cancelRequest", value: { watchId: 0n } });
  await expect(early.ready()).rejects.toMatchObject({ code: GrpcCode.Canceled });
});

test("after a move, an unanswered watch does not get the events of another one", async () => {
  const { connection, watches, answer } = byHand();
  const first = watches.watch("first", { startRevision: 3 });
  await opened();
  answer({ created: true, watchId: 0n });
  const second = watches.watch("second", { startRevision: 3 });
  connection.move();
  await opened();
  answer({ created: true, watchId: 0n });
  answer({ created: true, watchId: 1n });
  answer({ watchId: 0n, events: [event(4n)] });
  answer({ watchId: 1n, events: [event(5n)] });
  expect([first.nextRevision, second.nextRevision]).toEqual([5n, 6n]);
});

test("a watch closed right after a move cancels no other watch", async () => {
  const { connection, watches, answer, requests } = byHand();
  const [gone, closed, kept] = ["gone", "closed", "kept"].map((key) => watches.watch(key));
  await opened();
  for (const watchId of [0n, 1n, 2n]) answer({ created: true, watchId });
  gone!.close();
  connection.move();
  await opened();
  // At the new endpoint, "closed" gets the id 0 and "kept" the id 1.
  closed!.close();
  answer({ created: true, watchId: 0n });
  answer({ created: true, watchId: 1n });
  const cancels = requests().filter((request) => request.$case === "cancelRequest");
  expect(cancels.map(({ value }) => value)).toEqual([{ watchId: 0n }]);
  expect(kept!.hasEnded).toBe(false);
});

test("an error that another endpoint would also give ends all watches; a later watch tries again", async () => {
  const { connection, watches } = byHand();
  const first = watches.watch("a");
  const second = watches.watch("b");
  await opened();
  connection.latest.break(failure(GrpcCode.Unimplemented, "no such service"));
  await expect(first.ready()).rejects.toThrow("no such service");
  await expect(second.ready()).rejects.toThrow("no such service");
  watches.watch("c");
  await opened();
  expect(connection.streams.length).toBe(2);
});

test("progress notifications reach only watches that want them, but move the resume point of all idle watches", async () => {
  const { connection, watches, answer, requests } = byHand();
  const wants = watches.watch("a", { progressNotify: true, startRevision: 2 });
  watches.watch("b", { startRevision: 2 });
  await opened();
  answer({ created: true, watchId: 0n });
  answer({ created: true, watchId: 1n });
  answer({ watchId: 0n, header: newMessage(ResponseHeader, { revision: 50n }) });
  answer({ watchId: 1n, header: newMessage(ResponseHeader, { revision: 40n }) });
  for await (const { header, events } of wants) {
    expect([header.revision, events.length]).toEqual([50n, 0]);
    break;
  }
  connection.latest.break();
  await new Promise((resolve) => setTimeout(resolve, 20));
  expect(connection.streams.length).toBe(2);
  expect(requests()).toMatchObject([{ $case: "createRequest", value: { startRevision: 41n } }]);
});

test("requested progress reaches every watch but does not move its resume point, as it may overtake events", async () => {
  const { connection, watches, answer, requests } = byHand();
  const watcher = watches.watch("a", { startRevision: 2 });
  await opened();
  answer({ created: true, watchId: 0n });
  watches.requestProgress();
  expect(requests().at(-1)).toMatchObject({ $case: "progressRequest" });
  answer({ watchId: -1n, header: newMessage(ResponseHeader, { revision: 60n }) });
  const batches = watcher[Symbol.asyncIterator]();
  expect((await batches.next()).value).toMatchObject({ header: { revision: 60n }, events: [] });
  connection.latest.break();
  await new Promise((resolve) => setTimeout(resolve, 20));
  expect(requests()).toMatchObject([{ $case: "createRequest", value: { startRevision: 2n } }]);
});

test("a slow reader has a bounded backlog, is taken off the stream, and still gets every event", async () => {
  const server = new FakeWatchServer();
  const watches = watchesOn(server.connection);
  const slow = watches.watch("", { startRevision: 2 });
  const quick = watches.watch("", { startRevision: 2 });
  const mebibyte = "v".repeat(2 ** 20);
  const total = 40;
  const quickRead = readUntil(quick, BigInt(total + 1));
  await slow.ready();
  for (let n = 0; n < total; n++) {
    server.put([`k${n}`], mebibyte);
    await Promise.resolve();
  }
  const all = Array.from({ length: total }, (_, n) => `${n + 2}:k${n}`);
  expect(await quickRead).toEqual(all);
  expect(server.cancels).toBeGreaterThan(0);
  // Nothing was read yet. The backlog contains no more than the limit and the batch that exceeded it.
  expect(Number(slow.nextRevision - 2n)).toBe(clientLimits.clientWatchBacklogBytesMax / 2 ** 20);
  expect(await readUntil(slow, BigInt(total + 1))).toEqual(all);
  expect(server.connection.streams.length).toBe(1);
});
