/** The frames of a client after its preface, through a whole server session with gRPC calls and HTTP requests. */
import { equal } from "node:assert/strict";
import { gzipSync } from "node:zlib";
import { Flag, FrameType, SettingId } from "../../../src/http2/frames/protocol.js";
import { GrpcService } from "../../../src/http2/grpc/grpc-service.js";
import { encodeHeaders, encodeIndexedLiteral } from "../../../src/http2/hpack/hpack-encoder.js";
import { ServerSession } from "../../../src/http2/server/server-session.js";
import { testMemory } from "../../support/fakes/test-memory.js";
import {
  echoHttp,
  frame,
  grpcHead,
  grpcRequest,
  message,
  preface,
  serviceOptions,
  setting,
  uint32,
} from "../../support/network/grpc-server.js";
import { memorySocket, play } from "../memory-socket.js";
import { chunksOf, type FuzzTarget, streamSeeds } from "../target.js";

const service = new GrpcService(serviceOptions, undefined);
const keepalive = { intervalMs: 60_000, timeoutMs: 60_000, peerPingMinMs: 5_000 };
const body = Buffer.from("request");

function conversations(): readonly (readonly Buffer[])[] {
  const { Headers, Data, Continuation, WindowUpdate, ResetStream, Ping, Priority, GoAway } = FrameType;
  const stream = grpcHead("/test.Test/EchoStream", [["grpc-timeout", "9S"]]);
  const gzip = gzipSync(body);
  const post = Buffer.concat([
    encodeHeaders([
      [":method", "POST"],
      [":scheme", "http"],
      [":path", "/a?b"],
      ["content-length", "7"],
    ]),
    encodeIndexedLiteral("cookie", "a=b"),
  ]);
  const padded = (bytes: Buffer): Buffer => Buffer.concat([Buffer.of(2), bytes, Buffer.alloc(2)]);
  return [
    ["Echo", "EchoLater", "Never", "Fail"].map((name, at) =>
      grpcRequest(2 * at + 1, `/test.Test/${name}`, body),
    ),
    [
      frame(Headers, 0, 1, stream.subarray(0, 9)),
      frame(Continuation, Flag.EndHeaders, 1, stream.subarray(9)),
      frame(Data, Flag.Padded, 1, padded(message(body))),
      frame(WindowUpdate, 0, 1, uint32(100)),
      frame(Data, 0, 1, Buffer.concat([message(body), message(body)])),
      frame(ResetStream, 0, 1, uint32(8)),
    ],
    [
      frame(Headers, Flag.EndHeaders, 1, grpcHead("/test.Test/Echo", [["grpc-encoding", "gzip"]])),
      frame(Data, Flag.EndStream, 1, Buffer.concat([Buffer.of(1), uint32(gzip.length), gzip])),
    ],
    [
      frame(Headers, Flag.EndHeaders | Flag.Padded, 1, padded(post)),
      frame(Data, 0, 1, body),
      frame(Headers, Flag.EndHeaders | Flag.EndStream, 1, encodeHeaders([["trailer", "a"]])),
    ],
    [
      frame(Ping, 0, 0, uint32(1, 2)),
      frame(Priority, 0, 1, Buffer.alloc(5)),
      frame(GoAway, 0, 0, uint32(0, 0)),
    ],
  ];
}

export const target: FuzzTarget = {
  seeds: () =>
    conversations().flatMap((frames) =>
      streamSeeds(frame(FrameType.Settings, 0, 0, setting(SettingId.InitialWindowSize, 20)), ...frames),
    ),
  async parse(input) {
    const socket = memorySocket();
    // The server survives an unexpected exception, and closes the connection. Here it is a finding.
    const failures: unknown[] = [];
    const { connection } = new ServerSession(
      { role: "server", concurrentStreamsMax: 8, keepalive },
      {
        socket,
        service,
        http: echoHttp,
        holdBack() {},
        failed: (error) => failures.push(error),
        closed() {},
        pool: testMemory.pool,
      },
    );
    await play(socket, [preface, ...chunksOf(input)]);
    if (failures.length > 0) throw failures[0];
    equal(connection.streams.size, 0, "a closed connection keeps no stream");
  },
  errors: [],
};
