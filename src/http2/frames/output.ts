/**
 * The bytes that a connection is about to send. Everything that is produced in one turn of the event loop is sent in
 * one write. Small parts are copied into a buffer; large ones are passed to the socket by reference.
 */

import type { Socket } from "node:net";
import type { BufferPool } from "../../memory/port.js";
import { http2Limits } from "../limits.js";
import { defaultFramePayloadBytesMax, FrameType, frameHeaderBytes } from "./protocol.js";

interface GrowingFrame {
  /** The buffer and the position of the frame's header, whose length is updated. */
  buffer: Buffer | undefined;
  at: number;
  /** 0: no frame can grow. */
  streamId: number;
  length: number;
}

function putLength(buffer: Buffer, at: number, length: number): void {
  buffer[at] = length >>> 16;
  buffer[at + 1] = length >>> 8;
  buffer[at + 2] = length;
}

export class Output {
  /** Finished pieces, in order. The unfinished piece in `buffer` comes after them. */
  private pieces: Uint8Array[] = [];
  /** The reusable buffers that they lie in. */
  private large: Buffer[] = [];
  private buffer: Buffer | undefined;
  private pieceStart = 0;
  private used = 0;
  private bytes = 0;
  private discarded = false;
  /** The last frame, if more data can be added to it: a DATA frame that is not flushed yet. */
  private readonly growing: GrowingFrame = { buffer: undefined, at: 0, streamId: 0, length: 0 };
  /** Lent memory (memory/buffer-pool.ts) that is free after the next flush. */
  private lent: Uint8Array[] = [];
  flushRequested = false;

  constructor(
    private readonly socket: Socket,
    private readonly pool: BufferPool | undefined,
  ) {}

  get queuedBytes(): number {
    return this.bytes;
  }

  /** True while the socket's buffer is full. Until its "drain" event only control frames are written. */
  get congested(): boolean {
    return this.socket.writableNeedDrain && this.socket.writableLength > 0;
  }

  /**
   * Begins a DATA frame without END_STREAM, or extends the last frame if that is DATA of the same stream. Reading a
   * frame costs the peer more than reading its bytes, so the small messages of one turn share a frame.
   */
  dataFrame(length: number, streamId: number): void {
    const { growing } = this;
    if (growing.streamId === streamId && growing.length + length <= defaultFramePayloadBytesMax) {
      growing.length += length;
      putLength(growing.buffer!, growing.at, growing.length);
      return;
    }
    this.frameHeader(length, FrameType.Data, 0, streamId);
    growing.buffer = this.buffer;
    growing.at = this.used - frameHeaderBytes;
    growing.streamId = streamId;
    growing.length = length;
  }

  /** Section 4.1. */
  frameHeader(length: number, type: number, flags: number, streamId: number): void {
    this.growing.streamId = 0;
    const buffer = this.room(frameHeaderBytes);
    const at = this.used;
    putLength(buffer, at, length);
    buffer[at + 3] = type;
    buffer[at + 4] = flags;
    buffer[at + 5] = streamId >>> 24;
    buffer[at + 6] = streamId >>> 16;
    buffer[at + 7] = streamId >>> 8;
    buffer[at + 8] = streamId;
    this.used = at + frameHeaderBytes;
    this.bytes += frameHeaderBytes;
  }

  uint16(value: number): void {
    const buffer = this.room(2);
    buffer[this.used++] = value >>> 8;
    buffer[this.used++] = value;
    this.bytes += 2;
  }

  uint32(value: number): void {
    const buffer = this.room(4);
    buffer[this.used++] = value >>> 24;
    buffer[this.used++] = value >>> 16;
    buffer[this.used++] = value >>> 8;
    buffer[this.used++] = value;
    this.bytes += 4;
  }

  /** Appends `part`. The caller must not change it afterwards, because a large part is not copied. */
  part(part: Uint8Array): void {
    const { length } = part;
    if (length >= http2Limits.outputReferenceBytesMin) {
      this.endPiece();
      this.pieces.push(part);
    } else {
      const buffer = this.room(length);
      if (length > 16) buffer.set(part, this.used);
      else for (let i = 0; i < length; i++) buffer[this.used + i] = part[i]!;
      this.used += length;
    }
    this.bytes += length;
  }

  /** The last byte of `part` is in the output. A buffer that was lent with it goes back to the pool after the next flush is sent. */
  giveBackWhenSent(part: Uint8Array): void {
    const piece = this.pool?.lentWith(part);
    if (piece !== undefined) this.lent.push(piece);
  }

  flush(): void {
    if (this.bytes === 0 || this.discarded) return;
    const { socket, pieces } = this;
    this.endPiece();
    this.pieces = [];
    this.bytes = 0;
    this.growing.streamId = 0;
    const last = pieces.length - 1;
    if (last > 0) socket.cork();
    for (let at = 0; at < last; at++) socket.write(pieces[at]!);
    const buffers = this.endBuffers();
    // If the kernel takes everything at once, the buffers can be used again. A TLS socket reports that only in the next turn.
    const endsLater = "encrypted" in socket;
    socket.write(pieces[last]!, this.whenSent(endsLater ? buffers : noBuffers));
    if (last > 0) socket.uncork();
    if (!endsLater && socket.writableLength === 0) reuse(buffers);
  }

  /** Drops the output. Nothing is sent afterwards. */
  discard(): void {
    this.discarded = true;
    this.growing.streamId = 0;
    this.pieces = [];
    this.lent = [];
    this.bytes = 0;
    reuse(this.endBuffers());
  }

  private whenSent(buffers: readonly Buffer[]): ((error?: Error | null) => void) | undefined {
    const { lent } = this;
    if (lent.length === 0 && buffers.length === 0) return undefined;
    this.lent = [];
    return (error) => {
      for (const piece of lent) this.pool!.giveBack(piece);
      if (!error) reuse(buffers);
    };
  }

  /** Returns the large buffers of this turn. They no longer count as in use, because a slow client may never free them. */
  private endBuffers(): readonly Buffer[] {
    const { large } = this;
    this.buffer = undefined;
    if (large.length === 0) return noBuffers;
    this.large = [];
    largeInUse -= large.length;
    return large;
  }

  private room(bytes: number): Buffer {
    if (this.buffer !== undefined && this.used + bytes <= this.buffer.length) return this.buffer;
    this.endPiece();
    // After `discard`, output is still accepted but never sent.
    this.buffer = this.discarded ? smallBuffer(bytes) : takeOutputBuffer(bytes);
    if (this.buffer.length === largeBytes) this.large.push(this.buffer);
    this.used = 0;
    this.pieceStart = 0;
    return this.buffer;
  }

  private endPiece(): void {
    if (this.buffer === undefined || this.used === this.pieceStart) return;
    this.pieces.push(this.buffer.subarray(this.pieceStart, this.used));
    this.pieceStart = this.used;
  }
}

/**
 * Reusable buffers for output. A buffer is filled and written to the socket in the same turn of the event loop. If
 * very many connections write in one turn (ten thousand watchers get one event), the later ones get small buffers: a
 * few bytes each must not take 16 KiB each.
 */
const largeBytes = 16 * 1024;
const smallOutputBufferBytes = 2 * 1024;
const free: Buffer[] = [];
const noBuffers: readonly Buffer[] = [];
let largeInUse = 0;

function smallBuffer(bytesMin: number): Buffer {
  return Buffer.allocUnsafe(Math.max(smallOutputBufferBytes, bytesMin));
}

function takeOutputBuffer(bytesMin: number): Buffer {
  if (largeInUse >= http2Limits.outputBuffersKept) return smallBuffer(bytesMin);
  largeInUse++;
  return free.pop() ?? Buffer.allocUnsafeSlow(largeBytes);
}

/** The socket must no longer need any part of them. */
function reuse(buffers: readonly Buffer[]): void {
  for (const buffer of buffers) if (free.length < http2Limits.outputBuffersKept) free.push(buffer);
}
