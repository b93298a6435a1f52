/**
 * The frames that a connection sends: it respects the windows, every stream gets its turn, nothing is lost or out of
 * order.
 */

import type { Socket } from "node:net";
import * as fc from "fast-check";
import { describe, expect, test } from "vitest";
import { Sender } from "../../src/http2/connection/sender.js";
import { Stream, type StreamHandler } from "../../src/http2/connection/stream.js";
import { FlowWindows } from "../../src/http2/frames/flow-control.js";
import { Output } from "../../src/http2/frames/output.js";
import { encodeHeaders } from "../../src/http2/hpack/hpack-encoder.js";
import { http2Limits } from "../../src/http2/limits.js";
import { unlimitedAccount } from "../../src/memory/budget.js";
import { FakeMemory } from "../support/fakes/fake-memory.js";
import { testMemory } from "../support/fakes/test-memory.js";
import { runs } from "../support/vitest/runs.js";

interface Sent {
  readonly type: number;
  readonly flags: number;
  readonly streamId: number;
  readonly payload: Buffer;
}

const data = 0x0;
const headers = 0x1;
const continuation = 0x9;
const head = encodeHeaders([["a", "head"]]);
const trailers = encodeHeaders([["a", "trailers"]]);
const nothing = Buffer.alloc(0);

/** The part of a socket that Output needs. It stores what is written, and is full when a test says so. */
class FakeSocket {
  written: Buffer[] = [];
  full = false;

  get writableNeedDrain(): boolean {
    return this.full;
  }

  get writableLength(): number {
    return this.full ? 1 : 0;
  }

  /** Callbacks of writes that are not sent yet. */
  readonly unsent: (() => void)[] = [];

  write(piece: Uint8Array, sent?: () => void): void {
    this.written.push(Buffer.from(piece));
    if (sent !== undefined) this.unsent.push(sent);
  }

  cork(): void {}
  uncork(): void {}
}

class Fixture {
  readonly socket = new FakeSocket();
  readonly output = new Output(this.socket as unknown as Socket, testMemory.pool);
  readonly ended: number[] = [];
  readonly windows = new FlowWindows(65_535, 0);
  readonly sender: Sender;

  constructor(account = unlimitedAccount) {
    this.sender = new Sender({
      account,
      output: this.output,
      windows: this.windows,
      requestFlush: () => {},
      noteSent: () => {},
      localEnd: (stream) => this.ended.push(stream.id),
    });
  }

  stream(id: number, windowBytes = 0x7fff_ffff): Stream {
    return new Stream(id, windowBytes, 0);
  }

  /** Returns everything that was sent since the last call. */
  sent(): Sent[] {
    while (this.sender.pump()) this.output.flush();
    this.output.flush();
    const bytes = Buffer.concat(this.socket.written.splice(0));
    const frames: Sent[] = [];
    for (let at = 0; at < bytes.length;) {
      const length = bytes.readUIntBE(at, 3);
      frames.push({
        type: bytes[at + 3]!,
        flags: bytes[at + 4]!,
        streamId: bytes.readUInt32BE(at + 5),
        payload: bytes.subarray(at + 9, at + 9 + length),
      });
      at += 9 + length;
    }
    return frames;
  }
}

const dataOf = (frames: readonly Sent[], id: number): Buffer =>
  Buffer.concat(frames.filter((one) => one.type === data && one.streamId === id).map((one) => one.payload));

test("a response that fits is sent at once, as head, data and trailers", () => {
  const { sender, ended, sent } = bound(new Fixture());
  sender.answer(new Stream(1, 100, 0), head, Buffer.from("pre"), Buffer.from("fix"), 6, trailers);
  expect(sent().map(({ type, flags, payload }) => [type, flags, payload.toString("latin1")])).toEqual([
    [headers, 4, head.toString("latin1")],
    [data, 0, "prefix"],
    [headers, 5, trailers.toString("latin1")],
  ]);
  expect(ended).toEqual([1]);
});

test.each([4, http2Limits.outputReferenceBytesMin - 1])(
  "a waiting message of %s bytes is not changed when its writer reuses the memory",
  (size) => {
    const { sender, sent } = bound(new Fixture());
    const stream = new Stream(1, 4, 0);
    const memory = Buffer.alloc(size);
    const prefix = Buffer.alloc(1);
    for (const text of ["1", "2", "3"]) {
      memory.fill(text);
      prefix.fill(text);
      sender.data(stream, prefix, memory, 1 + size);
    }
    stream.sendBytes = 3 * (1 + size);
    sender.windowGrew(stream);
    expect(dataOf(sent(), 1).toString()).toBe(["1", "2", "3"].map((text) => text.repeat(1 + size)).join(""));
  },
);

test("a stream that gets a megabyte in each turn, and one write, builds up no backlog", () => {
  const { sender, output, windows } = new Fixture();
  const stream = new Stream(1, 2 ** 30, 0);
  const events = Buffer.alloc(2 ** 20);
  windows.sendBytes = 2 ** 30;
  for (let turn = 0; turn < 10; turn++) {
    sender.data(stream, nothing, events, events.length);
    sender.pump();
    output.flush();
  }
  expect(sender.waitingBytes).toBeLessThanOrEqual(events.length);
});

test("as much may wait beyond the windows as the peer has read lately", () => {
  const fixture = new Fixture(Object.create(unlimitedAccount, { allowsBursts: { value: true } }));
  const { sender, windows } = fixture;
  const events = Buffer.alloc(2 ** 20);
  windows.sendBytes = 2 * events.length;
  const stream = fixture.stream(1);
  sender.data(stream, nothing, [events, events], 2 * events.length);
  fixture.sent();
  sender.sweep();
  expect(sender.data(stream, nothing, events, events.length)).toBe(true);
  sender.sweep();
  expect(sender.data(stream, nothing, events, events.length)).toBe(false);
});

test("a message of 200,000 parts can wait for its window", () => {
  const { sender, sent } = bound(new Fixture());
  const parts = new Array<Uint8Array>(200_000).fill(Buffer.from("p"));
  const stream = new Stream(1, 0, 0);
  sender.data(stream, nothing, parts, parts.length);
  stream.sendBytes = 3;
  sender.windowGrew(stream);
  expect(dataOf(sent(), 1).toString()).toBe("ppp");
});

test("a small response does not wait for an earlier large one", () => {
  const { sender, windows, sent } = bound(new Fixture());
  windows.sendBytes = 0x7fff_ffff;
  const large = Buffer.alloc(1024 * 1024, "l");
  sender.answer(new Stream(1, 0x7fff_ffff, 0), head, nothing, large, large.length, trailers);
  sender.answer(new Stream(3, 0x7fff_ffff, 0), head, nothing, Buffer.from("small"), 5, trailers);
  const frames = sent();
  const smallEnd = frames.findIndex(({ streamId, flags }) => streamId === 3 && flags === 5);
  expect(smallEnd).toBeLessThan(8);
  expect(dataOf(frames, 1).equals(large)).toBe(true);
});

test("borrowed memory is returned when the socket has sent all of it", () => {
  const { sender, windows, socket, sent } = bound(new Fixture());
  windows.sendBytes = 0x7fff_ffff;
  const takeBuffer = () => testMemory.pool.take(60_000).buffer;
  const piece = testMemory.pool.take(60_000).fill(7);
  const part = piece.subarray(0, 40_000);
  testMemory.pool.lend(piece, part);
  const stream = new Stream(1, 30_000, 0);
  sender.answer(stream, head, nothing, [part], part.length, trailers);
  expect(dataOf(sent(), 1)).toHaveLength(30_000);
  expect(socket.unsent).toHaveLength(0);
  stream.sendBytes += 10_000;
  sender.windowGrew(stream);
  expect(dataOf(sent(), 1)).toHaveLength(10_000);
  expect(takeBuffer()).not.toBe(piece.buffer);
  for (const tell of socket.unsent) tell();
  expect(takeBuffer()).toBe(piece.buffer);
});

test("many messages of one turn are sent before the turn ends; after the end of the connection they are dropped", () => {
  const fixture = new Fixture();
  const { sender, windows, socket, sent } = bound(fixture);
  windows.sendBytes = 0x7fff_ffff;
  const to = fixture.stream(1);
  const message = (fill: number): boolean => sender.data(to, nothing, Buffer.alloc(3_000, fill), 3_000);
  for (let count = 0; count < 100; count++) expect(message(count)).toBe(true);
  const early = socket.written.reduce((sum, piece) => sum + piece.length, 0);
  expect(early).toBeGreaterThan(200_000);
  const bytes = dataOf(sent(), 1);
  expect(bytes.equals(Buffer.concat(Array.from({ length: 100 }, (_, at) => Buffer.alloc(3_000, at))))).toBe(
    true,
  );
  fixture.output.discard();
  for (let count = 0; count < 100; count++) message(count);
  expect(socket.written).toEqual([]);
});

test("only messages of the same stream share frames", () => {
  const fixture = new Fixture();
  const [one, other] = [fixture.stream(1), fixture.stream(3)];
  const message = (stream: Stream, bytes: number, fill: number): void =>
    void fixture.sender.data(stream, nothing, Buffer.alloc(bytes, fill), bytes);
  message(one, 10, 1);
  message(one, 20, 2);
  message(other, 5, 3);
  message(one, 10_000, 4);
  message(one, 6_384, 5);
  message(one, 1, 6);
  fixture.output.flush();
  message(one, 7, 7);
  fixture.output.flush();
  const frames = fixture.sent();
  expect(frames.map(({ streamId, payload }) => [streamId, payload.length])).toEqual([
    [1, 30],
    [3, 5],
    [1, 16_384],
    [1, 1],
    [1, 7],
  ]);
  expect([...frames[0]!.payload]).toEqual([...Array(10).fill(1), ...Array(20).fill(2)]);
  expect(frames[2]!.payload.indexOf(5)).toBe(10_000);
});

test("a header block that is too long for one frame continues in CONTINUATION, with nothing in between", () => {
  const { sender, sent } = bound(new Fixture());
  const block = encodeHeaders([["a", "x".repeat(40_000)]]);
  sender.head(new Stream(1, 100, 0), block);
  sender.head(new Stream(3, 100, 0), head);
  const frames = sent();
  expect(frames.map(({ type, flags }) => [type, flags])).toEqual([
    [headers, 0],
    [continuation, 0],
    [continuation, 4],
    [headers, 4],
  ]);
  expect(Buffer.concat(frames.slice(0, 3).map(({ payload }) => payload))).toEqual(block);
});

test("a full socket gets no data; the writer must wait until half of its data was sent", () => {
  const { sender, windows, socket, sent } = bound(new Fixture());
  windows.sendBytes = 0x7fff_ffff;
  socket.full = true;
  let drains = 0;
  const stream = new Stream(1, 0x7fff_ffff, 0);
  stream.handler = { drain: () => drains++ } as unknown as StreamHandler;
  expect(sender.data(stream, nothing, Buffer.alloc(200 * 1024), 200 * 1024)).toBe(true);
  expect(sender.data(stream, nothing, Buffer.alloc(200 * 1024), 200 * 1024)).toBe(false);
  expect(sent()).toEqual([]);
  expect(sender.waitingBytes).toBe(400 * 1024);
  socket.full = false;
  expect(dataOf(sent(), 1).length).toBe(400 * 1024);
  expect([drains, sender.waitingBytes]).toEqual([1, 0]);
});

test("a writer that writes more while it should wait is still notified when there is room", () => {
  const { sender, windows, sent } = bound(new Fixture());
  windows.sendBytes = 100 * 1024;
  let drains = 0;
  const stream = new Stream(1, 0x7fff_ffff, 0);
  stream.handler = { drain: () => drains++ } as unknown as StreamHandler;
  expect(sender.data(stream, nothing, Buffer.alloc(300 * 1024), 300 * 1024)).toBe(false);
  expect(dataOf(sent(), 1).length).toBe(100 * 1024);
  // Now less than the limit is waiting, but more than half of it: there is no room yet.
  expect(sender.data(stream, nothing, Buffer.alloc(30), 30)).toBe(false);
  expect(drains).toBe(0);
  windows.sendBytes = 0x7fff_ffff;
  expect(dataOf(sent(), 1).length).toBe(200 * 1024 + 30);
  expect([drains, sender.waitingBytes]).toEqual([1, 0]);
});

test("the waiting data of an ended stream is dropped", () => {
  const { sender, windows, sent } = bound(new Fixture());
  windows.sendBytes = 10;
  const gone = new Stream(1, 0x7fff_ffff, 0);
  sender.data(gone, nothing, Buffer.alloc(1_000), 1_000);
  sender.forget(gone);
  expect(sender.waitingBytes).toBe(0);
  sender.data(new Stream(3, 0x7fff_ffff, 0), nothing, Buffer.from("on"), 2);
  expect(sent().map(({ streamId }) => streamId)).toEqual([3]);
});

describe("with random writes and window updates", () => {
  test("the bytes of each stream are sent once, in order, within both windows, with one end", async () => {
    const write = fc.record({
      kind: fc.constant("write" as const),
      stream: fc.nat({ max: 3 }),
      bytes: fc.integer({ min: 1, max: 40_000 }),
    });
    const grow = fc.record({
      kind: fc.constant("grow" as const),
      stream: fc.integer({ min: -1, max: 3 }),
      bytes: fc.integer({ min: 1, max: 30_000 }),
    });
    const end = fc.record({
      kind: fc.constant("end" as const),
      stream: fc.nat({ max: 3 }),
      withData: fc.boolean(),
    });
    const socket = fc.record({ kind: fc.constant("socket" as const), full: fc.boolean() });
    const pump = fc.record({ kind: fc.constant("pump" as const) });
    await fc.assert(
      fc.property(fc.array(fc.oneof(write, write, grow, end, socket, pump), { maxLength: 60 }), (steps) => {
        const fixture = new Fixture();
        const streams = [1, 3, 5, 7].map((id) => fixture.stream(id, 20_000));
        const windows = streams.map(() => 20_000);
        let connectionWindow = 65_535;
        const expected = streams.map(() => [] as Buffer[]);
        const ends = new Set<Stream>();
        const frames: Sent[] = [];
        let next = 0;
        const look = (): void => {
          for (const frame of fixture.sent()) {
            frames.push(frame);
            if (frame.type !== data) continue;
            windows[(frame.streamId - 1) / 2]! -= frame.payload.length;
            connectionWindow -= frame.payload.length;
            expect(Math.min(connectionWindow, ...windows)).toBeGreaterThanOrEqual(0);
          }
        };
        const growWindow = (index: number, bytes: number): void => {
          if (index < 0) {
            connectionWindow += bytes;
            fixture.windows.growSend(bytes);
            return;
          }
          windows[index]! += bytes;
          streams[index]!.growSend(bytes);
          fixture.sender.windowGrew(streams[index]!);
        };
        for (const step of steps) {
          if (step.kind === "socket") fixture.socket.full = step.full;
          else if (step.kind === "pump") look();
          else if (step.kind === "grow") growWindow(step.stream, step.bytes);
          else if (!ends.has(streams[step.stream]!)) {
            const stream = streams[step.stream]!;
            if (step.kind === "write") {
              const bytes = Buffer.alloc(step.bytes, next++ % 256);
              expected[step.stream]!.push(bytes);
              fixture.sender.data(stream, nothing, bytes, bytes.length);
            } else {
              ends.add(stream);
              fixture.sender.end(stream, step.withData ? "data" : trailers);
            }
          }
        }
        fixture.socket.full = false;
        growWindow(-1, 10_000_000);
        for (const index of streams.keys()) growWindow(index, 10_000_000);
        look();
        for (const [index, stream] of streams.entries()) {
          expect(dataOf(frames, stream.id).equals(Buffer.concat(expected[index]!))).toBe(true);
          const ending = frames.filter((one) => one.streamId === stream.id && (one.flags & 1) !== 0);
          expect(ending.length).toBe(ends.has(stream) ? 1 : 0);
          if (ends.has(stream))
            expect(frames.filter((one) => one.streamId === stream.id).at(-1)).toBe(ending[0]);
        }
        expect(fixture.sender.waitingBytes).toBe(0);
        expect(fixture.ended.sort()).toEqual([...ends].map(({ id }) => id).sort());
      }),
      { numRuns: runs(200) },
    );
  });
});

/** Returns the parts of a fixture as separate variables. */
function bound(fixture: Fixture) {
  return {
    sender: fixture.sender,
    windows: fixture.windows,
    socket: fixture.socket,
    ended: fixture.ended,
    sent: (): Sent[] => fixture.sent(),
  };
}

describe("with a memory budget", () => {
  const mib = 2 ** 20;
  const chunk = Buffer.alloc(mib / 4);

  /** A connection with a wide window, at a member that is congested beyond `roomMib` of waiting data. */
  function connection(roomMib: number) {
    const memory = new FakeMemory(16 * roomMib * mib);
    const { budget } = memory;
    const account = budget.open(() => {});
    const fixture = new Fixture(account);
    fixture.windows.sendBytes = 1_000 * mib;
    const { sender } = fixture;
    const write = (stream: Stream, sizeMib: number): boolean[] =>
      Array.from({ length: 4 * sizeMib }, () => sender.data(stream, nothing, chunk, chunk.length));
    return { memory, budget, account, fixture, sender, write };
  }

  test.each([
    { bound: "its window", roomMib: 64, windowMib: 1, takenMib: 1.25 },
    { bound: "a socket's buffer", roomMib: 64, windowMib: 100, takenMib: 4.25 },
    { bound: "half of the room", roomMib: 4, windowMib: 100, takenMib: 1.75 },
  ])("a stream takes the events of a busy turn up to $bound", ({ roomMib, windowMib, takenMib }) => {
    const { fixture, write } = connection(roomMib);
    expect(write(fixture.stream(1, windowMib * mib), 5).indexOf(false) / 4).toBe(takenMib);
  });

  test("a paused stream holds up no other after a sweep, and leaves no credit when it ends", () => {
    const { budget, account, fixture, sender, write } = connection(2);
    const paused = fixture.stream(1, 100);
    write(paused, 3);
    fixture.sent();
    sender.sweep();
    expect(account).toMatchObject({ isCongested: true, isBackedUp: false, allowsBursts: true });
    sender.forget(paused);
    write(fixture.stream(3, 100), 3);
    expect([account.isBackedUp, budget.stalledBytes]).toEqual([true, 0]);
  });

  test("under pressure, a peer gets no further long answer until it has read the last", () => {
    const { memory, budget, fixture, sender, write } = connection(2);
    memory.live.heap = 0.75 * memory.heapLimitBytes;
    budget.gauge.measure();
    const [unread, next] = [fixture.stream(1, 100), fixture.stream(3)];
    void sender.pause(unread);
    sender.sweep();
    write(unread, 3);
    void sender.pause(next);
    fixture.sent();
    sender.sweep();
    expect(sender.mustPause(next)).toBe(true);
    unread.sendBytes = 3 * mib;
    sender.windowGrew(unread);
    fixture.sent();
    expect(sender.mustPause(next)).toBe(false);
  });

  test("behind a full socket one long answer continues, and the next only when that is sent", async () => {
    const { fixture, sender, write } = connection(2);
    fixture.socket.full = true;
    write(fixture.stream(1), 3);
    const answers = [fixture.stream(3), fixture.stream(5)];
    const resumed = answers.map((stream) => sender.pause(stream));
    sender.sweep();
    await resumed[0];
    write(answers[0]!, 1);
    sender.sweep();
    expect(answers.map((stream) => sender.mustPause(stream))).toEqual([false, true]);
    sender.forget(answers[0]!);
    sender.sweep();
    await resumed[1];
    expect(sender.mustPause(answers[1]!)).toBe(false);
  });
});
