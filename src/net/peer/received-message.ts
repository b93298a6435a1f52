/** The memory of received Raft messages. The log keeps large entries where they are, so that memory is used again when it drops them. */
import { limits } from "../../base/limits.js";
import { staysInPlace } from "../../core/raft/entry-page.js";
import type { Message } from "../../core/raft/message.js";
import { decodeMessage } from "../../core/raft/message-codec.js";
import { newMemory } from "../../http2/grpc/grpc-framing.js";
import type { BufferPool } from "../../memory/port.js";

/** True for the size of a message that arrives in several chunks, and is put together in reused memory. */
export function isReused(sizeBytes: number): boolean {
  return sizeBytes >= limits.entryBufferBytesMin && sizeBytes <= limits.peerReusedFrameBytesMax;
}

/**
 * True if the log owns all that it needs of a message that it has taken. It copies small entries, but later, and proposals may wait: their
 * memory is left to the garbage collector.
 */
export function isWithLog(message: Message): boolean {
  return message.type === "MsgApp" && message.entries.every(staysInPlace);
}

export function messageMemory(sizeBytes: number, pool: BufferPool): Uint8Array {
  return isReused(sizeBytes) ? pool.take(sizeBytes).subarray(0, sizeBytes) : newMemory(sizeBytes);
}

/** Passes the message on, and gives its memory back if the log then owns all that it needs. Throws ProtoError. */
export function takeMessage(bytes: Uint8Array, pool: BufferPool, take: (message: Message) => void): void {
  const message = decodeMessage(bytes);
  take(message);
  if (isWithLog(message)) pool.giveBack(bytes);
}
