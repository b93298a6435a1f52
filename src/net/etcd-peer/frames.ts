/**
 * The frames of the two streams on which members send Raft messages to each other (etcd: rafthttp). All numbers take 8 bytes,
 * big endian.
 *
 *   message   size, raftpb.Message
 *   msgapp    0                                                   the link is alive
 *             1, number of entries, each with its size, commit    continues where the append message before it ended
 *             2, size, raftpb.Message                             an append message, or a proposal
 *
 * The stream "message" says that the link is alive with a heartbeat that has no sender. This member writes append messages in
 * form 2 only.
 */
import type { Index, MemberId, Term } from "../../base/brand.js";
import { allocateBytes, concatBytes, emptyBytes, partsBytes, viewOf } from "../../base/bytes.js";
import { limits } from "../../base/limits.js";
import { ProtoError, ProtoReader } from "../../base/protobuf/protowire.js";
import { readEntry } from "../../core/raft/codec.js";
import { type AppendMessage, type Message, noMember } from "../../core/raft/message.js";
import { checkConsecutive, decodeMessage, type MessageParts } from "../../core/raft/message-codec.js";
import type { Entry } from "../../core/raft/types.js";
import type { BufferPool } from "../../memory/port.js";
import { isReused, isWithLog } from "../peer/received-message.js";

export const streamKinds = ["msgapp", "message"] as const;
export type StreamKind = (typeof streamKinds)[number];

const numberBytes = 8;
const aliveForm = 0;
const entriesForm = 1;
const messageForm = 2;

/** What a sender writes while it has nothing to say. */
export const aliveFrames: Readonly<Record<StreamKind, Uint8Array>> = {
  msgapp: Uint8Array.of(aliveForm),
  message: Uint8Array.of(0, 0, 0, 0, 0, 0, 0, 2, 8, 8),
};

/**
 * The stream on which a message travels. etcd sends proposals with the rest, but reads them from both. Here they travel with the
 * entries, so that heartbeats and votes never wait behind large values.
 */
export function streamOf({ type }: Pick<Message, "type">): StreamKind {
  return type === "MsgApp" || type === "MsgProp" ? "msgapp" : "message";
}

/** The parts of an encoded message follow the head and are not copied. */
export function encodeFrame(kind: StreamKind, message: MessageParts): readonly Uint8Array[] {
  const form = kind === "msgapp" ? 1 : 0;
  const head = allocateBytes(form + numberBytes);
  if (form === 1) head[0] = messageForm;
  viewOf(head).setBigUint64(form, BigInt(partsBytes(message)));
  return [head, ...message];
}

interface LongFrame {
  readonly memory: Uint8Array;
  readonly sizeBytes: number;
  filledBytes: number;
}

/**
 * Puts the chunks of a stream together and reads its messages. Entries that need several chunks are put together in reused memory
 * (memory/buffer-pool.ts), where the log keeps the large ones.
 */
export class FrameReader {
  private chunks: Uint8Array[] = [];
  private bytes = 0;
  /** The next frame has at least so many bytes. */
  private neededBytes = 1;
  private readonly frames: MessageFrames | AppendFrames;
  private long: LongFrame | undefined;
  /** Reused memory of messages that were returned. */
  private returned: Uint8Array[] = [];

  /** `from` is the member that writes the stream, `to` this one. */
  constructor(
    kind: StreamKind,
    ends: { readonly from: MemberId; readonly to: MemberId },
    private readonly pool: BufferPool,
  ) {
    this.frames = kind === "msgapp" ? new AppendFrames(ends) : new MessageFrames();
  }

  /** The messages that are complete with `chunk`. They share memory with it, or are valid until `release`. Throws ProtoError. */
  push(chunk: Uint8Array): readonly Message[] {
    const messages: Message[] = [];
    const first = this.long === undefined ? chunk : this.continueLong(this.long, chunk, messages);
    if (first.length === 0) return messages;
    this.chunks.push(first);
    this.bytes += first.length;
    if (this.bytes < this.neededBytes) return messages;
    let rest = this.chunks.length === 1 ? first : concatBytes(this.chunks);
    for (;;) {
      this.neededBytes = this.frames.size(rest);
      if (this.neededBytes > limits.peerFrameBytesMax) throw new ProtoError("a frame is too large");
      if (this.neededBytes > rest.length) break;
      const message = this.frames.read(rest.subarray(0, this.neededBytes));
      if (message !== undefined) messages.push(message);
      rest = rest.subarray(this.neededBytes);
    }
    if (this.beginLong(rest)) rest = emptyBytes;
    this.chunks = rest.length === 0 ? [] : [rest];
    this.bytes = rest.length;
    return messages;
  }

  /** Call it when the returned messages are handled. The log then owns the entries that it has taken. */
  release(): void {
    for (const memory of this.returned) this.pool.giveBack(memory);
    this.returned = [];
  }

  /** `start` is the start of the next frame. */
  private beginLong(start: Uint8Array): boolean {
    const sizeBytes = this.neededBytes;
    if (!isReused(sizeBytes) || !this.frames.isSizeKnown(start)) return false;
    const memory = this.pool.take(sizeBytes);
    memory.set(start);
    this.long = { memory, sizeBytes, filledBytes: start.length };
    this.neededBytes = 1;
    return true;
  }

  /** Returns what follows the frame. */
  private continueLong(long: LongFrame, chunk: Uint8Array, messages: Message[]): Uint8Array {
    const { memory, sizeBytes, filledBytes } = long;
    const taken = Math.min(sizeBytes - filledBytes, chunk.length);
    memory.set(chunk.subarray(0, taken), filledBytes);
    long.filledBytes += taken;
    if (long.filledBytes < sizeBytes) return emptyBytes;
    this.long = undefined;
    const message = this.frames.read(memory.subarray(0, sizeBytes));
    if (message !== undefined) messages.push(message);
    if (message !== undefined && isWithLog(message)) this.returned.push(memory);
    return chunk.subarray(taken);
  }
}

class MessageFrames {
  /** These messages are short, and have no entries. */
  isSizeKnown(_start: Uint8Array): boolean {
    return false;
  }

  /** Bytes of the frame at the start of `bytes`. If more than `bytes` has, the frame may be larger still. */
  size(bytes: Uint8Array): number {
    return sizedEnd(bytes, 0);
  }

  /** Undefined if the frame only says that the link is alive. */
  read(frame: Uint8Array): Message | undefined {
    const message = decodeMessage(frame.subarray(numberBytes));
    return message.type === "MsgHeartbeat" && message.from === noMember ? undefined : message;
  }
}

class AppendFrames {
  /** The term of the last append message, and the index of its last entry. */
  private term: Term = 0;
  private index: Index = 0;

  constructor(private readonly ends: { readonly from: MemberId; readonly to: MemberId }) {}

  /** True if `size` is exact before the whole frame is there. */
  isSizeKnown(start: Uint8Array): boolean {
    return start[0] === messageForm && start.length > numberBytes;
  }

  size(bytes: Uint8Array): number {
    if (bytes.length === 0 || bytes[0] === aliveForm) return 1;
    if (bytes[0] === messageForm) return sizedEnd(bytes, 1);
    if (bytes[0] !== entriesForm) throw new ProtoError(`an unknown form ${bytes[0]} of an append message`);
    let end = 1 + numberBytes;
    if (bytes.length < end) return end;
    for (let left = readNumber(bytes, 1); left > 0; left--) {
      end = sizedEnd(bytes, end);
      if (bytes.length < end) return end;
    }
    return end + numberBytes;
  }

  read(frame: Uint8Array): Message | undefined {
    if (frame[0] === aliveForm) return undefined;
    const message =
      frame[0] === messageForm ? decodeMessage(frame.subarray(1 + numberBytes)) : this.next(frame);
    if (message.type === "MsgProp") return message;
    if (message.type !== "MsgApp") throw new ProtoError(`${message.type} on the stream of append messages`);
    this.term = message.term;
    this.index = message.index + message.entries.length;
    return message;
  }

  private next(frame: Uint8Array): AppendMessage {
    const entries: Entry[] = [];
    let at = 1 + numberBytes;
    for (let left = readNumber(frame, 1); left > 0; left--) {
      const end = sizedEnd(frame, at);
      entries.push(readEntry(new ProtoReader(frame.subarray(at + numberBytes, end))));
      at = end;
    }
    const { term, index } = this;
    const commit = readNumber(frame, at);
    const message = { type: "MsgApp", ...this.ends, term, logTerm: term, index, entries, commit } as const;
    checkConsecutive(message);
    return message;
  }
}

/** Where the part at `start` ends, which begins with its size. The end of the size itself if `bytes` does not reach so far. */
function sizedEnd(bytes: Uint8Array, start: number): number {
  const end = start + numberBytes;
  return bytes.length < end ? end : end + readNumber(bytes, start);
}

/** Throws ProtoError if the number is too large for a size or an index. */
function readNumber(bytes: Uint8Array, at: number): number {
  const value = Number(viewOf(bytes).getBigUint64(at));
  if (value >= Number.MAX_SAFE_INTEGER) throw new ProtoError("a number is out of range");
  return value;
}
