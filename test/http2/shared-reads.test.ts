/** All connections read into one shared buffer. None may see the bytes of another, and no bytes may be lost. */
import { expect, test } from "vitest";
import { frame, grpcRequest, preface, RawPeer, startServer, unary } from "../support/network/grpc-server.js";
import { forAllTests } from "../support/vitest/fixtures.js";

const server = forAllTests(() => startServer({ methods: [unary("Echo", (bytes) => bytes)] }), "close");

async function echoOn(peer: RawPeer, stream: number): Promise<string> {
  await peer.frame(({ type, flags, streamId }) => type === 0x1 && streamId === stream && (flags & 1) === 1);
  const data = peer.frames.filter(({ type, streamId }) => type === 0x0 && streamId === stream);
  const messageHeaderBytes = 5;
  return Buffer.concat(data.map(({ payload }) => payload))
    .subarray(messageHeaderBytes)
    .toString();
}

test("requests that arrive in halves, alternating between two connections, are answered with their own bytes", async () => {
  const peers = await Promise.all([RawPeer.open(server.port), RawPeer.open(server.port)]);
  const texts = ["a".repeat(3_000), "b".repeat(3_000)];
  const requests = texts.map((text) => grpcRequest(3, "/test.Test/Echo", Buffer.from(text)));
  const middle = 1_500;
  for (const [at, peer] of peers.entries()) {
    peer.send(grpcRequest(1, "/test.Test/Echo", Buffer.from("x")), requests[at]!.subarray(0, middle));
    // The answer shows that the server has read the first half of the next request.
    expect(await echoOn(peer, 1)).toBe("x");
  }
  for (const [at, peer] of peers.entries()) peer.send(requests[at]!.subarray(middle));
  for (const [at, peer] of peers.entries()) {
    expect(await echoOn(peer, 3)).toBe(texts[at]);
    peer.destroy();
  }
});

test("a request in one chunk with the preface is answered, although the client has closed its side", async () => {
  const peer = await RawPeer.connect(server.port);
  peer.socket.end(
    Buffer.concat([preface, frame(0x4, 0, 0), grpcRequest(1, "/test.Test/Echo", Buffer.from("all"))]),
  );
  expect(await echoOn(peer, 1)).toBe("all");
  await peer.whenClosed();
});
