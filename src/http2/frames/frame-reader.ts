/**
 * Splits received chunks into frames (RFC 9113, section 4.1). A frame that is complete in one chunk is passed on
 * without a copy. A DATA frame that is spread over several chunks is passed on as several frames, which means the same; any other
 * frame is copied into a buffer.
 */
import { http2Limits } from "../limits.js";
import {
  ConnectionError,
  defaultFramePayloadBytesMax,
  ErrorCode,
  Flag,
  FrameType,
  frameHeaderBytes,
} from "./protocol.js";

export interface FrameSink {
  /** `bytes[start, end)` is the payload. `bytes` may be a larger chunk, and may be overwritten after the call. */
  frame(type: number, flags: number, streamId: number, bytes: Buffer, start: number, end: number): void;
}

export class FrameReader {
  private readonly header = Buffer.alloc(frameHeaderBytes);
  private headerFilled = 0;
  private payload: Buffer | undefined;
  /** Bytes of the payload that were copied or passed on. */
  private payloadFilled = 0;
  private stopped = false;

  constructor(private readonly sink: FrameSink) {}

  /** Passes on no more frames, not even the rest of the current chunk. */
  stop(): void {
    this.stopped = true;
    this.payload = undefined;
  }

  /**
   * Returns what is left of the chunk after `http2Limits.readMsMax`; undefined if nothing is. Throws ConnectionError
   * FRAME_SIZE_ERROR for a frame over 16,384 bytes. Errors of the sink pass through.
   */
  push(chunk: Buffer): Buffer | undefined {
    let at = this.headerFilled > 0 ? this.continueFrame(chunk) : 0;
    const end = chunk.length;
    let untilMs = 0;
    for (let frames = 1; !this.stopped && end - at >= frameHeaderBytes; frames++) {
      if (frames % http2Limits.framesPerLook === 0) {
        const nowMs = performance.now();
        if (untilMs === 0) untilMs = nowMs + http2Limits.readMsMax;
        else if (nowMs > untilMs) return chunk.subarray(at);
      }
      const length = (chunk[at]! << 16) | (chunk[at + 1]! << 8) | chunk[at + 2]!;
      if (length > defaultFramePayloadBytesMax) throw oversize(length);
      const start = at + frameHeaderBytes;
      if (start + length > end) break;
      const streamId =
        ((chunk[at + 5]! & 0x7f) << 24) | (chunk[at + 6]! << 16) | (chunk[at + 7]! << 8) | chunk[at + 8]!;
      this.sink.frame(chunk[at + 3]!, chunk[at + 4]!, streamId, chunk, start, start + length);
      at = start + length;
    }
    if (!this.stopped && at < end) this.keepTail(chunk, at);
    return undefined;
  }

  /** Continues a frame that began in an earlier chunk. Returns the position of the next frame. */
  private continueFrame(chunk: Buffer): number {
    let at = 0;
    if (this.headerFilled < frameHeaderBytes) {
      at = Math.min(frameHeaderBytes - this.headerFilled, chunk.length);
      chunk.copy(this.header, this.headerFilled, 0, at);
      this.headerFilled += at;
      if (this.headerFilled < frameHeaderBytes) return at;
    }
    const length = this.header.readUIntBE(0, 3);
    if (length > defaultFramePayloadBytesMax) throw oversize(length);
    if (this.passesParts) return this.passPart(chunk, at, length);
    if (this.payload === undefined) {
      if (chunk.length - at >= length) {
        this.deliver(chunk, at, at + length);
        return at + length;
      }
      this.payload = Buffer.allocUnsafeSlow(length);
    }
    const taken = Math.min(length - this.payloadFilled, chunk.length - at);
    chunk.copy(this.payload, this.payloadFilled, at, at + taken);
    this.payloadFilled += taken;
    if (this.payloadFilled === length) this.deliver(this.payload, 0, length);
    return at + taken;
  }

  private deliver(bytes: Buffer, start: number, end: number): void {
    this.headerFilled = 0;
    this.payload = undefined;
    this.payloadFilled = 0;
    const { header } = this;
    this.sink.frame(header[3]!, header[4]!, header.readUInt32BE(5) & 0x7fff_ffff, bytes, start, end);
  }

  /** Padding makes sense only in a whole frame. */
  private get passesParts(): boolean {
    return this.header[3] === FrameType.Data && (this.header[4]! & Flag.Padded) === 0;
  }

  /** Passes on what `chunk` has of a DATA frame from `at` on. Returns the position of the next frame. */
  private passPart(chunk: Buffer, at: number, length: number): number {
    const end = Math.min(at + length - this.payloadFilled, chunk.length);
    this.payloadFilled += end - at;
    if (this.payloadFilled === length) this.deliver(chunk, at, end);
    else if (end > at) {
      const { header } = this;
      const flags = header[4]! & ~Flag.EndStream;
      this.sink.frame(FrameType.Data, flags, header.readUInt32BE(5) & 0x7fff_ffff, chunk, at, end);
    }
    return end;
  }

  private keepTail(chunk: Buffer, from: number): void {
    const rest = chunk.length - from;
    if (rest <= frameHeaderBytes) {
      chunk.copy(this.header, 0, from);
      this.headerFilled = rest;
      return;
    }
    chunk.copy(this.header, 0, from, from + frameHeaderBytes);
    this.headerFilled = frameHeaderBytes;
    const length = this.header.readUIntBE(0, 3);
    if (this.passesParts) {
      this.passPart(chunk, from + frameHeaderBytes, length);
      return;
    }
    this.payload = Buffer.allocUnsafeSlow(length);
    this.payloadFilled = chunk.copy(this.payload, 0, from + frameHeaderBytes);
  }
}

function oversize(length: number): ConnectionError {
  return new ConnectionError(ErrorCode.FrameSizeError, `frame of ${length} bytes`);
}
