/** An answer to a ping is sent at the end of the turn, together with the responses of that turn. Only grpc-go's ping for its window waits longer. */
import { describe, expect, test } from "vitest";
import { WindowPing } from "../../src/http2/connection/window-ping.js";
import { http2Limits } from "../../src/http2/limits.js";
import { frame, grpcRequest, RawPeer, startServer, unary } from "../support/network/grpc-server.js";
import { forAllTests } from "../support/vitest/fixtures.js";

let finish: (() => void) | undefined;

const server = forAllTests(
  () =>
    startServer({
      methods: [
        unary("Echo", (bytes) => bytes),
        unary("Late", (bytes) => new Promise((resolve) => (finish = () => resolve(bytes)))),
      ],
    }),
  "close",
);

const isAnswer = ({ type, flags }: { type: number; flags: number }): boolean => type === 0x6 && flags === 1;
const ping = frame(0x6, 0, 0, Buffer.from("12345678"));

test("the answer to a ping is sent in one write with the response to the next request", async () => {
  const peer = await RawPeer.open(server.port);
  await peer.settle();
  const chunks: Buffer[] = [];
  peer.socket.on("data", (chunk: Buffer) => chunks.push(chunk));
  peer.send(ping, grpcRequest(1, "/test.Test/Echo", Buffer.from("a")));
  await peer.frame(({ type, flags, streamId }) => type === 0x1 && streamId === 1 && (flags & 1) === 1);
  expect(peer.frames.filter(isAnswer)).toHaveLength(2);
  expect(chunks).toHaveLength(1);
  peer.destroy();
});

describe("grpc-go's ping for its window", () => {
  const payload = Buffer.from([2, 4, 16, 16, 9, 14, 7, 7]);
  const windowPing = frame(0x6, 0, 0, payload);
  const isItsAnswer = (got: { type: number; flags: number; payload: Buffer }): boolean =>
    isAnswer(got) && got.payload.equals(payload);
  const words = [payload.readUInt32BE(0), payload.readUInt32BE(4)] as const;

  async function echo(peer: RawPeer, id: number, bytes: number, ...before: readonly Buffer[]): Promise<void> {
    peer.send(...before, grpcRequest(id, "/test.Test/Echo", Buffer.alloc(bytes)));
    await peer.frame(({ type, flags, streamId }) => type === 0x1 && streamId === id && (flags & 1) === 1);
  }

  // Otherwise each response and each event wakes both ends once more. With a connection for each client, a put costs a third more.
  test("is not answered with a small response, but when the window can matter", async () => {
    const peer = await RawPeer.open(server.port);
    await peer.settle();
    await echo(peer, 1, 100, windowPing);
    await peer.settle();
    expect(peer.frames.filter(isItsAnswer)).toEqual([]);
    for (const id of [3, 5, 7]) await echo(peer, id, 12_000);
    await peer.frame(isItsAnswer);
    peer.destroy();
  });

  // Otherwise the window would stay small, and large answers would wait for it.
  test("is answered at once after a large transfer", async () => {
    const peer = await RawPeer.open(server.port);
    for (const id of [1, 3, 5]) await echo(peer, id, 12_000);
    peer.send(windowPing);
    await peer.settle();
    expect(peer.frames.filter(isItsAnswer)).toHaveLength(1);
    peer.destroy();
  });

  test("is answered once for so many bytes, and each of them once", () => {
    const held = new WindowPing();
    const half = http2Limits.windowPingBytes / 2;
    for (let round = 0; round < 2; round++) {
      expect([held.hold(...words), held.hold(...words), held.hold(0, 0)]).toEqual([true, false, false]);
      expect([held.isDueAfter(half), held.isDueAfter(half)]).toEqual([false, true]);
      expect(held.isDueAfter(0)).toBe(false);
    }
  });
});

test("the answer does not wait for a slow request", async () => {
  const peer = await RawPeer.open(server.port);
  await peer.settle();
  peer.send(grpcRequest(1, "/test.Test/Late", Buffer.from("a")), ping);
  await peer.frame(({ payload, ...head }) => isAnswer(head) && payload.toString() === "12345678");
  expect(peer.frames.some(({ streamId }) => streamId === 1)).toBe(false);
  finish?.();
  await peer.frame(({ type, streamId }) => type === 0x1 && streamId === 1);
  peer.destroy();
});

test("every ping gets its own answer, in order", async () => {
  const peer = await RawPeer.open(server.port);
  const payloads = Array.from({ length: 3 }, (_, at) => String(at).padStart(8, "0"));
  peer.send(...payloads.map((payload) => frame(0x6, 0, 0, Buffer.from(payload))));
  await peer.frame(({ payload, ...head }) => isAnswer(head) && payload.toString() === payloads.at(-1));
  expect(peer.frames.filter(isAnswer).map(({ payload }) => payload.toString())).toEqual(payloads);
  peer.destroy();
});
