/** If this fails, a connection that was closed for lack of memory still takes more of it. */
import { expect, onTestFinished, test } from "vitest";
import { Flag, FrameType } from "../../src/http2/frames/protocol.js";
import { bidi, frame, grpcHead, message, RawPeer, startServer } from "../support/network/grpc-server.js";

test("the rest of a read is dropped once its connection is evicted", async () => {
  let taken = 0;
  const evicts = bidi("Evicts", (requests, { account }) =>
    requests.takeEach({ take: () => void (++taken === 1 && account.evict()) }),
  );
  const server = await startServer({ methods: [evicts] });
  onTestFinished(server.close);
  const peer = await RawPeer.open(server.port);
  const request = frame(FrameType.Data, 0, 1, message(Buffer.from("a")));
  peer.send(frame(FrameType.Headers, Flag.EndHeaders, 1, grpcHead(evicts.path)), request, request, request);
  await peer.whenClosed();
  expect(taken).toBe(1);
});
