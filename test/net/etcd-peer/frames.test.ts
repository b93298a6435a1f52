/** The frames of etcd's streams. A frame that is read wrongly gives this member another log than the others have. */
import { describe, expect, test } from "vitest";
import { concatBytes, emptyBytes, latin1ToBytes } from "../../../src/base/bytes.js";
import { limits } from "../../../src/base/limits.js";
import { ProtoError, ProtoWriter } from "../../../src/base/protobuf/protowire.js";
import { writeEntry } from "../../../src/core/raft/codec.js";
import type { Message } from "../../../src/core/raft/message.js";
import { encodeMessage } from "../../../src/core/raft/message-codec.js";
import { type Entry, EntryType } from "../../../src/core/raft/types.js";
import { aliveFrames, encodeFrame, FrameReader } from "../../../src/net/etcd-peer/frames.js";
import { testMemory } from "../../support/fakes/test-memory.js";

const ends = { from: 2n, to: 1n };

function entry(index: number, text = `value ${index}`): Entry {
  return { term: 5, index, type: EntryType.Normal, data: latin1ToBytes(text) };
}

function append(index: number, entries: readonly Entry[], commit: number): Message {
  return { type: "MsgApp", ...ends, term: 5, logTerm: 5, index, entries, commit };
}

function number(value: number): Uint8Array {
  const bytes = Buffer.alloc(8);
  bytes.writeBigUInt64BE(BigInt(value));
  return bytes;
}

/** The form in which etcd sends entries that follow the ones before. */
function following(entries: readonly Entry[], commit: number): Uint8Array {
  const encoded = entries.flatMap((each) => {
    const writer = new ProtoWriter(64);
    writeEntry(writer, each);
    return [number(writer.length), writer.finish()];
  });
  return concatBytes([Uint8Array.of(1), number(entries.length), ...encoded, number(commit)]);
}

function framed(kind: "msgapp" | "message", message: Message): Uint8Array {
  return concatBytes(encodeFrame(kind, [encodeMessage(message)]));
}

/** All messages of `stream` when it arrives in chunks of `size` bytes. */
function readIn(size: number, kind: "msgapp" | "message", stream: Uint8Array): readonly Message[] {
  const reader = new FrameReader(kind, ends, testMemory.pool);
  const messages: Message[] = [];
  for (let at = 0; at < stream.length; at += size)
    messages.push(...reader.push(stream.subarray(at, at + size)));
  return messages;
}

const sizes = [1, 7, 64, 1_000_000];

describe("a stream of append messages", () => {
  const stream = concatBytes([
    aliveFrames.msgapp,
    framed("msgapp", append(10, [entry(11)], 9)),
    following([entry(12), entry(13, "x".repeat(300))], 11),
    aliveFrames.msgapp,
    following([], 13),
    framed("msgapp", append(20, [], 13)),
    following([entry(21)], 20),
  ]);

  test.each(sizes)("has the same entries however the network cuts it: %d bytes", (size) => {
    expect(readIn(size, "msgapp", stream)).toEqual([
      append(10, [entry(11)], 9),
      append(11, [entry(12), entry(13, "x".repeat(300))], 11),
      append(13, [], 13),
      append(20, [], 13),
      append(20, [entry(21)], 20),
    ]);
  });

  test("is refused if an entry is not the next one", () => {
    const broken = concatBytes([framed("msgapp", append(10, [], 9)), following([entry(12)], 9)]);
    expect(() => readIn(64, "msgapp", broken)).toThrow(ProtoError);
  });

  test("is refused if it has another message, or an unknown form", () => {
    const vote: Message = { type: "MsgVoteResp", ...ends, term: 5, reject: false };
    expect(() => readIn(64, "msgapp", framed("msgapp", vote))).toThrow("MsgVoteResp on the stream");
    expect(() => readIn(64, "msgapp", Uint8Array.of(3))).toThrow("unknown form 3");
  });
});

// Tests overwrite free memory, so an entry that is not kept has other bytes at once.
test("large entries in several chunks stay as they are for the log that keeps them", () => {
  const data = (at: number): Uint8Array => new Uint8Array(20_000).fill(at);
  const large = (index: number): Entry => ({ ...entry(index), data: data(index) });
  const reader = new FrameReader("msgapp", ends, testMemory.pool);
  const kept: Entry[] = [];
  for (let index = 11; index < 40; index += 3) {
    const message = append(index - 1, [large(index), large(index + 1), large(index + 2)], 9);
    const bytes = framed("msgapp", message);
    for (let at = 0; at < bytes.length; at += 16_384) {
      for (const found of reader.push(bytes.slice(at, at + 16_384))) {
        if (found.type !== "MsgApp") throw new Error(`${found.type} in place of an append message`);
        for (const one of found.entries) testMemory.pool.share(one.data);
        kept.push(...found.entries);
      }
      reader.release();
    }
  }
  expect(kept.map(({ index }) => index)).toEqual(Array.from({ length: 30 }, (_, at) => 11 + at));
  expect(kept.every(({ index, data: found }) => Buffer.compare(found, data(index)) === 0)).toBe(true);
  expect(kept.every(({ data: found }) => testMemory.pool.owns(found))).toBe(true);
});

describe("a stream of other messages", () => {
  const heartbeat: Message = { type: "MsgHeartbeat", ...ends, term: 5, commit: 3, context: emptyBytes };
  const vote: Message = { type: "MsgVote", ...ends, term: 6, index: 3, logTerm: 5, forced: false };

  test.each(sizes)("has the same messages however the network cuts it: %d bytes", (size) => {
    const stream = [framed("message", heartbeat), aliveFrames.message, framed("message", vote)];
    expect(readIn(size, "message", concatBytes(stream))).toEqual([heartbeat, vote]);
  });
});

test.each([
  ["message", number(limits.peerFrameBytesMax)],
  ["msgapp", concatBytes([Uint8Array.of(2), number(limits.peerFrameBytesMax)])],
  ["msgapp", concatBytes([Uint8Array.of(1), number(1), number(limits.peerFrameBytesMax)])],
  ["message", number(2 ** 60)],
] as const)("a frame that would fill the memory ends the stream of kind %s", (kind, bytes) => {
  expect(() => readIn(64, kind, bytes)).toThrow(ProtoError);
});
