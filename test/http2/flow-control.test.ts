/** Flow-control windows and their updates. If these fail, a stream stalls for ever or memory has no bound. */

import * as fc from "fast-check";
import { describe, expect, test } from "vitest";
import { Receiver } from "../../src/http2/connection/receiver.js";
import { Stream } from "../../src/http2/connection/stream.js";
import { FlowWindows } from "../../src/http2/frames/flow-control.js";
import { ConnectionError, ErrorCode, StreamError } from "../../src/http2/frames/protocol.js";
import { http2Limits } from "../../src/http2/limits.js";
import { MemoryUse, unlimitedAccount } from "../../src/memory/budget.js";
import { FakeMemory } from "../support/fakes/fake-memory.js";

test("a send window grows up to 2^31-1 and no further", () => {
  expect(new FlowWindows(1, 0).growSend(0x7fff_fffe)).toBe(true);
  expect(new FlowWindows(2, 0).growSend(0x7fff_fffe)).toBe(false);
  // A window may become negative if the peer reduces it (section 6.9.2).
  expect(new FlowWindows(-10, 0).growSend(0x7fff_ffff)).toBe(true);
});

describe("a receive window", () => {
  test("the example in the source", () => {
    const window = new FlowWindows(0, 100);
    expect(window.noteReceived(60)).toBe(true);
    expect(window.noteConsumed(30)).toBe(0);
    expect(window.noteConsumed(30)).toBe(60);
    expect(window.noteReceived(100)).toBe(true);
    expect(window.noteReceived(1)).toBe(false);
  });

  test("a peer that obeys the updates never exceeds the window, and never waits for consumed bytes", async () => {
    const step = fc.record({ sends: fc.boolean(), bytes: fc.integer({ min: 0, max: 120 }) });
    await fc.assert(
      fc.property(fc.array(step), (steps) => {
        const window = new FlowWindows(0, 100);
        let credit = 100;
        let unread = 0;
        for (const { sends, bytes } of steps) {
          if (sends) {
            const sent = Math.min(bytes, credit);
            credit -= sent;
            unread += sent;
            expect(window.noteReceived(sent)).toBe(true);
          } else {
            const read = Math.min(bytes, unread);
            unread -= read;
            credit += window.noteConsumed(read);
          }
          if (unread === 0) expect(credit).toBeGreaterThan(50);
        }
      }),
    );
  });
});

describe("the budget of a connection", () => {
  function budget() {
    const updates: [number, number][] = [];
    const windows = new FlowWindows(65_535, http2Limits.connectionWindowBytes);
    const receiving = new Receiver({
      windows,
      streams: new Map(),
      reads: { stall: () => {} },
      account: unlimitedAccount,
      writeWindowUpdate: (streamId, increment) => updates.push([streamId, increment]),
      probe: () => {},
      writeSettings: () => {},
    });
    const stream = (id: number): Stream => new Stream(id, 65_535, http2Limits.streamWindowBytes);
    return { updates, receiving, stream };
  }
  const half = http2Limits.streamWindowBytes / 2;

  test("the connection's window opens again as data arrives, a stream's as data is consumed", () => {
    const { updates, receiving, stream } = budget();
    const one = stream(1);
    receiving.receive(one, http2Limits.connectionWindowBytes / 2);
    expect(updates).toEqual([[0, http2Limits.connectionWindowBytes / 2]]);
    receiving.consume(one, half);
    expect(updates.slice(1)).toEqual([[1, half]]);
  });

  test("bytes that were granted early for a large message are not granted again when they are consumed", () => {
    const { updates, receiving, stream } = budget();
    const one = stream(1);
    receiving.receive(one, half);
    receiving.grantEarly(one, half);
    receiving.receive(one, half);
    receiving.consume(one, 2 * half);
    expect(updates.filter(([streamId]) => streamId === 1)).toEqual([
      [1, half],
      [1, half],
    ]);
  });

  test("a stream whose peer has ended gets no updates", () => {
    const { updates, receiving, stream } = budget();
    const one = stream(1);
    receiving.receive(one, half);
    one.remoteClosed = true;
    receiving.consume(one, half);
    expect(updates).toEqual([]);
  });

  test("data beyond the connection's window ends the connection", () => {
    const { receiving, stream } = budget();
    const send = (): void => receiving.receive(stream(1), http2Limits.connectionWindowBytes + 1);
    expect(send).toThrow(ConnectionError);
  });

  test("the buffered data of all streams is bounded; an ended stream does not count", () => {
    const { receiving, stream } = budget();
    const bytes = http2Limits.connectionWindowBytes / 2;
    const holders = Array.from({ length: http2Limits.connectionReceiveBytesMax / bytes }, (_, at) =>
      stream(2 * at + 1),
    );
    for (const holder of holders) receiving.receive(holder, bytes);
    const late = stream(9_999);
    let thrown: unknown;
    try {
      receiving.receive(late, 1);
    } catch (error) {
      thrown = error;
    }
    expect(thrown).toBeInstanceOf(StreamError);
    expect(thrown).toMatchObject({ streamId: 9_999, code: ErrorCode.EnhanceYourCalm });
    receiving.release(late);
    receiving.release(holders[0]!);
    receiving.receive(stream(10_001), bytes);
  });
});

test("during congestion, windows narrow: a stream that is read continues, and a long request waits until it is let in", () => {
  const { streamWindowBytes, narrowWindowBytes } = http2Limits;
  const memory = new FakeMemory(16 * 2 ** 20);
  const { account } = memory.call();
  const [small, long] = [new Stream(1, 0, streamWindowBytes), new Stream(3, 0, streamWindowBytes)];
  /** As the peer sees them: the initial window, and the changes of each stream. */
  const peer = { initial: streamWindowBytes, changes: [0, 0, 0, 0] };
  const receiving = new Receiver({
    windows: new FlowWindows(0, http2Limits.connectionWindowBytes),
    streams: new Map([small, long].map((stream) => [stream.id, stream])),
    account,
    reads: { stall: () => {} },
    writeWindowUpdate: (id, increment) => (peer.changes[id]! += increment),
    probe: () => {},
    writeSettings: ([setting]) => (peer.initial = setting![1]),
  });
  const send = (stream: Stream, bytes: number): void => {
    peer.changes[stream.id]! -= bytes;
    receiving.receive(stream, bytes);
  };
  const windowOf = ({ id }: Stream): number => peer.initial + peer.changes[id]!;
  send(small, 100_000);
  receiving.consume(small, 100_000);
  memory.live.heap = 0.75 * memory.heapLimitBytes;
  account.count(MemoryUse.Watches, 2 ** 20);
  send(long, 500_000);
  expect([windowOf(small), windowOf(long)]).toEqual([narrowWindowBytes, narrowWindowBytes - 500_000]);
  receiving.admit(long);
  expect(windowOf(long)).toBe(streamWindowBytes);
  memory.live.heap = 0;
  memory.budget.look();
  receiving.sweep(performance.now() + http2Limits.narrowMsMin + 1);
  expect(windowOf(small)).toBe(streamWindowBytes);
});

test("windows are wide again if the request that is let in does not arrive, as behind HAProxy", async () => {
  const { streamWindowBytes, narrowWindowBytes } = http2Limits;
  const memory = new FakeMemory(16 * 2 ** 20);
  const { account } = memory.call();
  const [first, second] = [new Stream(1, 0, streamWindowBytes), new Stream(3, 0, streamWindowBytes)];
  const initialWindows: number[] = [];
  const receiving: Receiver = new Receiver({
    windows: new FlowWindows(0, http2Limits.connectionWindowBytes),
    streams: new Map(),
    account,
    reads: { stall: () => {} },
    writeWindowUpdate: () => {},
    probe: () => receiving.probeAnswered(),
    writeSettings: ([setting]) => initialWindows.push(setting![1]),
  });
  memory.live.heap = 0.75 * memory.heapLimitBytes;
  account.count(MemoryUse.Watches, 2 ** 20);
  receiving.receive(first, 500_000);
  receiving.admit(first);
  await expect.poll(() => initialWindows.length).toBe(2);
  receiving.receive(second, 500_000);
  expect(initialWindows).toEqual([narrowWindowBytes, streamWindowBytes]);
});

test("a connection is stalled for a request that must wait, unless it has keep-alives, or another request is let in and incomplete", () => {
  const [first, second, keepAlives] = [1, 3, 5].map((id) => new Stream(id, 0, http2Limits.streamWindowBytes));
  let isStalled = false;
  const receiving = new Receiver({
    windows: new FlowWindows(0, http2Limits.connectionWindowBytes),
    streams: new Map(),
    account: new FakeMemory(16 * 2 ** 20).call().account,
    reads: { stall: (stalls) => (isStalled = stalls) },
    writeWindowUpdate: () => {},
    probe: () => {},
    writeSettings: () => {},
  });
  const turn = new Promise<void>(() => {});
  receiving.admit(first!);
  receiving.stall(second!, turn);
  expect(isStalled).toBe(false);
  receiving.keepReading(keepAlives!);
  receiving.stall(first!, turn);
  expect(isStalled).toBe(false);
  receiving.release(keepAlives!);
  receiving.stall(first!, turn);
  expect(isStalled).toBe(true);
});
