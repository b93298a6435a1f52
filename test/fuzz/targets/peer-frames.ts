/** Both streams of etcd's peer protocol, with the Raft messages in them. The messages are the same wherever a stream is cut. */
import { deepEqual } from "node:assert/strict";
import { ProtoError, ProtoWriter } from "../../../src/base/protobuf/protowire.js";
import { writeEntry } from "../../../src/core/raft/codec.js";
import type { Message } from "../../../src/core/raft/message.js";
import { encodeMessage, encodeParts } from "../../../src/core/raft/message-codec.js";
import {
  aliveFrames,
  encodeFrame,
  FrameReader,
  type StreamKind,
  streamKinds,
  streamOf,
} from "../../../src/net/etcd-peer/frames.js";
import { encodeUint64 } from "../../../src/storage/etcd/etcd-schema.js";
import { testMemory } from "../../support/fakes/test-memory.js";
import { confState, entry } from "../samples.js";
import { choose, chosenSeed, chunksOf, type FuzzTarget, streamSeeds } from "../target.js";

const ends = { from: 1n, to: 2n };
const head = { ...ends, term: 3 };
const context = Buffer.from("read");
const messages: readonly Message[] = [
  { ...head, type: "MsgProp", entries: [entry(1)] },
  {
    ...head,
    type: "MsgApp",
    index: 4,
    logTerm: 2,
    entries: [entry(5, 3), entry(6, 3)],
    commit: 4,
    decided: 5,
  },
  { ...head, type: "MsgAppResp", index: 6, reject: true, rejectHint: 2, logTerm: 1 },
  { ...head, type: "MsgVote", index: 6, logTerm: 2, forced: true },
  { ...head, type: "MsgPreVoteResp", reject: false },
  { ...head, type: "MsgSnap", snapshot: { data: context, metadata: { confState, index: 9, term: 3 } } },
  { ...head, type: "MsgHeartbeat", commit: 4, context },
  { ...head, type: "MsgHeartbeatResp", received: 6, context },
  { ...head, type: "MsgReadIndexResp", index: 4, context },
];

/** The form of an append message that only etcd writes. */
function entriesFrame(): Buffer {
  const writer = new ProtoWriter();
  writeEntry(writer, entry(7, 3));
  const [count, size, commit] = [encodeUint64(1), encodeUint64(writer.length), encodeUint64(6)];
  return Buffer.concat([Buffer.of(1), count, size, writer.finish(), commit]);
}

function messagesIn(kind: StreamKind, chunks: readonly Buffer[]): readonly string[] {
  const reader = new FrameReader(kind, ends, testMemory.pool);
  return chunks.flatMap((chunk) => {
    const read = reader.push(chunk).map((message) => Buffer.from(encodeMessage(message)).toString("hex"));
    reader.release();
    return read;
  });
}

export const target: FuzzTarget = {
  seeds: () =>
    messages.flatMap((message) => {
      const kind = streamOf(message);
      const frames = [aliveFrames[kind], ...encodeFrame(kind, encodeParts(message))];
      if (message.type === "MsgApp") frames.push(entriesFrame());
      return streamSeeds(...frames).map((stream) => chosenSeed(streamKinds.indexOf(kind), stream));
    }),
  parse(input) {
    const [kind, stream] = choose(streamKinds, input);
    deepEqual(messagesIn(kind, chunksOf(stream)), messagesIn(kind, [stream.subarray(1)]));
  },
  errors: [ProtoError],
};
