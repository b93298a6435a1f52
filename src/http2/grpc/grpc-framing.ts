/**
 * Length-prefixed messages (gRPC over HTTP/2, "Length-Prefixed-Message"): a flag byte (1: compressed), the length in
 * four bytes, the message. A message may begin and end anywhere in a DATA frame.
 */
import { isOverwrittenSoon } from "../../base/runtime/shared-reads.js";
import { http2Limits } from "../limits.js";
import { RpcStatus, StatusCode } from "../rpc.js";

export const messagePrefixBytes = 5;

/** Called for each message. `bytes` is overwritten only by the owner of the memory that it was assembled in. */
type MessageListener = (bytes: Uint8Array, compressed: boolean) => void;

/** Returns memory of exactly this size, in which a message is assembled that arrives in several parts. */
export type MessageMemory = (sizeBytes: number) => Uint8Array;
export const newMemory: MessageMemory = (sizeBytes) => Buffer.allocUnsafeSlow(sizeBytes);

const prefix = Buffer.alloc(messagePrefixBytes);

/** Returns the prefix of a message. All calls return the same buffer: copy it before the next call. */
export function messagePrefix(length: number, compressed: boolean): Buffer {
  prefix[0] = compressed ? 1 : 0;
  prefix[1] = length >>> 24;
  prefix[2] = length >>> 16;
  prefix[3] = length >>> 8;
  prefix[4] = length;
  return prefix;
}

/**
 * Returns a message in memory that its receiver may keep. If the message fills at least half of the received chunk,
 * this is a part of the chunk. Otherwise it is a copy, so that a key of 20 bytes does not keep 64 KiB of other data
 * in memory. It is always a copy if the chunk will be overwritten.
 */
export function keepableSlice(bytes: Buffer, start: number, end: number): Buffer {
  const held = bytes.buffer.byteLength;
  const isLittle = held <= http2Limits.sharedChunkBytes || (end - start) * 2 >= held;
  if (isLittle && !isOverwrittenSoon(bytes)) return bytes.subarray(start, end);
  const copy = Buffer.allocUnsafe(end - start);
  bytes.copy(copy, 0, start, end);
  return copy;
}

/** True if `bytes[start, end)`, the payload of a frame, is exactly one uncompressed message. */
export function isWholeMessage(bytes: Buffer, start: number, end: number): boolean {
  return (
    end - start >= messagePrefixBytes &&
    bytes[start] === 0 &&
    bytes.readUInt32BE(start + 1) === end - start - messagePrefixBytes
  );
}

/** Throws RpcStatus RESOURCE_EXHAUSTED with grpc-go's text if a message is too large. */
export function checkMessageSize(length: number, receiveBytesMax: number): void {
  if (length > receiveBytesMax) {
    throw new RpcStatus(
      StatusCode.ResourceExhausted,
      `grpc: received message larger than max (${length} vs. ${receiveBytesMax})`,
    );
  }
}

export class MessageReader {
  /** The prefix of the next message, as far as it has arrived. */
  private prefixFilled = 0;
  private compressed = false;
  private length = 0;
  /** A message that arrives in several parts. */
  private message: Uint8Array | undefined;
  private messageFilled = 0;
  private isPaused = false;

  constructor(
    private readonly receiveBytesMax: number,
    private readonly memory: MessageMemory,
    private readonly listener: MessageListener,
  ) {}

  get atBoundary(): boolean {
    return this.prefixFilled === 0;
  }

  /** The length of the newest message; 0 while its prefix is incomplete. */
  get messageBytes(): number {
    return this.prefixFilled > 0 && this.message === undefined ? 0 : this.length;
  }

  get begunBytes(): number {
    return this.prefixFilled + this.messageFilled;
  }

  /**
   * Returns the position up to which it has read: `end`, unless the listener has called `pause`. Throws RpcStatus RESOURCE_EXHAUSTED
   * for a message over the limit, before it allocates memory for the message.
   */
  push(bytes: Buffer, start: number, end: number): number {
    this.isPaused = false;
    let at = start;
    while (at < end && !this.isPaused) {
      if (this.message !== undefined) {
        at = this.pushMessage(this.message, bytes, at, end);
        continue;
      }
      this.pushPrefix(bytes[at++]!);
      if (this.prefixFilled < messagePrefixBytes) continue;
      checkMessageSize(this.length, this.receiveBytesMax);
      if (end - at >= this.length) {
        at += this.length;
        this.finishMessage(keepableSlice(bytes, at - this.length, at));
      } else this.message = this.memory(this.length);
    }
    return at;
  }

  /** Ends the current `push` after this message. */
  pause(): void {
    this.isPaused = true;
  }

  private pushPrefix(byte: number): void {
    if (this.prefixFilled++ > 0) this.length = this.length * 256 + byte;
    else {
      this.compressed = byte !== 0;
      this.length = 0;
    }
  }

  /** Returns the position after the part of the message. */
  private pushMessage(message: Uint8Array, bytes: Buffer, at: number, end: number): number {
    const to = Math.min(at + message.length - this.messageFilled, end);
    bytes.copy(message, this.messageFilled, at, to);
    this.messageFilled += to - at;
    if (this.messageFilled === message.length) this.finishMessage(message);
    return to;
  }

  private finishMessage(message: Uint8Array): void {
    this.prefixFilled = 0;
    this.message = undefined;
    this.messageFilled = 0;
    this.listener(message, this.compressed);
  }
}
