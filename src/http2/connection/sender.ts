/**
 * Sends the output of all streams, within the flow-control windows of the peer (RFC 9113, section 5.2) and the room
 * in the socket. Output that fits is written at once. Otherwise the streams send round-robin, one frame each, so that a
 * large response does not delay the small ones.
 */
import { concatBytes, copyBytes, emptyBytes } from "../../base/bytes.js";
import { type MemoryAccount, MemoryUse } from "../../memory/budget.js";
import { Pressure } from "../../memory/gauge.js";
import type { FlowWindows } from "../frames/flow-control.js";
import type { Output } from "../frames/output.js";
import { defaultFramePayloadBytesMax, defaultWindowBytes, Flag, FrameType } from "../frames/protocol.js";
import { ResponseHeaders } from "../grpc/response-headers.js";
import { http2Limits } from "../limits.js";
import type { HeaderBlock, Outbox, Stream } from "./stream.js";

interface SenderDeps {
  readonly output: Output;
  /** Waiting data is counted in it. */
  readonly account: MemoryAccount;
  /** The windows of the connection. */
  readonly windows: FlowWindows;
  /** Called when something was written or waits: `pump` and the output's flush must run at the end of this turn. */
  readonly requestFlush: () => void;
  /**
   * Called when waiting DATA is sent, possibly long after the handler wrote it. The keep-alive policy needs to know.
   */
  readonly noteSent: () => void;
  readonly localEnd: (stream: Stream) => void;
}

export class Sender {
  readonly responseHeaders = new ResponseHeaders();
  /** The peer's SETTINGS_INITIAL_WINDOW_SIZE. */
  initialWindowBytes = defaultWindowBytes;
  /** The peer's SETTINGS_MAX_CONCURRENT_STREAMS. */
  peerStreamsMax = Number.POSITIVE_INFINITY;
  /** Bytes of data that wait, on all streams together. */
  waitingBytes = 0;
  /** Streams that have something to send, in the order in which they send. */
  private readonly round = new Set<Stream>();
  /** Long answers that wait until less data waits, the oldest first. */
  private readonly paused = new Map<Stream, () => void>();
  /** The one long answer that continues although the connection is backed up. Watches can keep it so for ever. */
  private exempt: Stream | undefined;
  /** Waiting data that the peer has taken since the last sweep, and between the last two. */
  private readonly taken = { bytes: 0, lastBytes: 0 };

  constructor(private readonly deps: SenderDeps) {}

  /**
   * Sends a complete response: head, data, trailers. If it fits, all three are written at once. `bytes` is the length
   * of prefix and parts together.
   */
  answer(
    stream: Stream,
    head: HeaderBlock,
    prefix: Uint8Array,
    parts: Uint8Array | readonly Uint8Array[],
    bytes: number,
    trailers: HeaderBlock,
  ): void {
    if (!this.fitsNow(stream, bytes)) {
      this.head(stream, head);
      this.data(stream, prefix, parts, bytes);
      this.end(stream, trailers);
      return;
    }
    this.writeBlock(stream.id, head, false);
    this.writeData(stream, prefix, parts, bytes);
    this.writeBlock(stream.id, trailers, true);
    this.deps.requestFlush();
    stream.localClosed = true;
    this.deps.localEnd(stream);
  }

  /** Sends a header block that does not end the stream. */
  head(stream: Stream, head: HeaderBlock): void {
    if (this.mayWriteNow(stream)) this.writeBlock(stream.id, head, false);
    else {
      stream.openOutbox().head = head;
      this.round.add(stream);
    }
    this.deps.requestFlush();
  }

  /** Sends data. Returns false when too much is waiting; `StreamHandler.drain` is called when there is room again. */
  data(
    stream: Stream,
    prefix: Uint8Array,
    parts: Uint8Array | readonly Uint8Array[],
    bytes: number,
  ): boolean {
    const { output } = this.deps;
    this.deps.requestFlush();
    if (this.fitsNow(stream, bytes)) {
      this.writeData(stream, prefix, parts, bytes);
      // Flush early: the peer can read while we produce the rest, and the data is still in the CPU cache.
      if (output.queuedBytes >= http2Limits.outputEarlyFlushBytes) output.flush();
      return true;
    }
    const { account } = this.deps;
    const outbox = stream.openOutbox();
    // The prefix is shared memory (grpc-framing.ts), and a small message may be too (rpc.ts), so waiting data needs a
    // copy.
    if (!(parts instanceof Uint8Array)) {
      outbox.parts.push(copyBytes(prefix));
      for (const part of parts) outbox.parts.push(part);
    } else if (parts.length < http2Limits.outputReferenceBytesMin)
      outbox.parts.push(concatBytes([prefix, parts]));
    else outbox.parts.push(copyBytes(prefix), parts);
    account.count(MemoryUse.Answers, bytes);
    if (outbox.dataBytes === 0) outbox.movedMs = performance.now();
    outbox.dataBytes += bytes;
    this.waitingBytes += bytes;
    this.round.add(stream);
    // Back-pressure lasts until the outbox has drained, even if a little more is written in between.
    const excessBytes = outbox.dataBytes - http2Limits.streamSendBytesMax;
    if (
      (excessBytes > 0 &&
        excessBytes > this.burstBytes(stream) &&
        this.waitingBytes > this.paceBytes(stream)) ||
      account.isClosed
    )
      outbox.writerWaits = true;
    return !outbox.writerWaits;
  }

  /** Data within the peer's windows waits only for the end of the turn, so it is no sign of a slow peer. */
  private burstBytes(stream: Stream): number {
    const { account, windows } = this.deps;
    return account.allowsBursts && !stream.isSendingLong
      ? Math.min(stream.sendBytes, windows.sendBytes, http2Limits.burstBytesMax)
      : 0;
  }

  /** So much may wait beyond the windows of a peer that reads fast. With less, its watches pause at each window, and fall behind the writes. */
  private paceBytes(stream: Stream): number {
    const { bytes, lastBytes } = this.taken;
    return this.deps.account.allowsBursts && !stream.isSendingLong
      ? Math.min(Math.max(bytes, lastBytes), http2Limits.burstBytesMax)
      : 0;
  }

  /** Ends our side of the stream: with trailers, or ("data") with the last DATA frame. */
  end(stream: Stream, end: HeaderBlock | "data"): void {
    if (this.mayWriteNow(stream)) this.writeEnd(stream, end);
    else {
      stream.openOutbox().end = end;
      this.round.add(stream);
    }
    this.deps.requestFlush();
  }

  /** True while a long answer should make no more data: memory is short, and the peer has enough to read. */
  mustPause(stream: Stream): boolean {
    return this.deps.account.isBackedUp && stream !== this.exempt;
  }

  /** Resolves when it is the turn of `stream` after `mustPause`, or when the stream has ended. */
  pause(stream: Stream): Promise<void> {
    return new Promise((resolve) => this.paused.set(stream, resolve));
  }

  /** Resumes one answer. That one calls this again after its step, so that they do not all make data at once. */
  resumeNext(): void {
    if (this.paused.size === 0 || this.deps.account.isBackedUp) return;
    const [stream] = this.paused.keys();
    this.resume(stream!);
  }

  /**
   * Keeps the streams that the peer does not read from holding up the others. This is periodic on purpose: a peer that reads none of a
   * thousand answers gets only a few more each time, so their memory is measured long before it runs out. Under pressure it gets no
   * more until it has read the last one.
   */
  sweep(): void {
    this.taken.lastBytes = this.taken.bytes;
    this.taken.bytes = 0;
    if (this.exempt?.hasWaiting && this.deps.account.pressure !== Pressure.None) return;
    let sendableBytes = 0;
    for (const stream of this.round) if (stream.sendBytes > 0) sendableBytes += stream.waitingBytes;
    this.deps.account.noteSendable(sendableBytes);
    if (this.exempt !== undefined && this.round.has(this.exempt)) return;
    [this.exempt] = this.paused.keys();
    if (this.exempt !== undefined) this.resume(this.exempt);
  }

  private resume(stream: Stream): void {
    this.paused.get(stream)?.();
    this.paused.delete(stream);
  }

  forget(stream: Stream): void {
    if (this.paused.size > 0) this.resume(stream);
    const { outbox } = stream;
    if (outbox === undefined) return;
    this.countGone(outbox, outbox.dataBytes);
    stream.outbox = undefined;
    this.round.delete(stream);
  }

  /** The window of the stream has grown, so its waiting data may be sent. */
  windowGrew(stream: Stream): void {
    if (stream.hasWaiting) {
      this.round.add(stream);
      this.deps.requestFlush();
    }
  }

  /**
   * Lets the waiting streams send round-robin, until there is enough output for one write, the connection's window is used
   * up, or no stream can send. Returns true if streams can continue after a flush.
   */
  pump(): boolean {
    if (this.round.size === 0) return false;
    const { output, windows, account } = this.deps;
    // A TLS socket takes one write in each turn. With a fixed size, long turns would make more entries and events than they send.
    const backlogBytes = account.isCongested ? 0 : Math.min(this.waitingBytes / 2, http2Limits.burstBytesMax);
    const flushBytes = Math.max(http2Limits.outputFlushBytes, backlogBytes);
    for (const stream of this.round) {
      if (output.congested || output.queuedBytes >= flushBytes) return !output.congested;
      const outbox = stream.openOutbox();
      if (windows.sendBytes <= 0 && needsWindow(outbox)) return false;
      this.round.delete(stream);
      this.sendNext(stream, outbox);
    }
    return false;
  }

  private sendNext(stream: Stream, outbox: Outbox): void {
    if (outbox.head !== undefined) {
      this.writeBlock(stream.id, outbox.head, false);
      outbox.head = undefined;
    }
    if (outbox.dataBytes > 0) this.sendNextData(stream, outbox);
    if (outbox.dataBytes === 0) {
      if (outbox.end !== undefined && !stream.localClosed) {
        const { end } = outbox;
        outbox.end = undefined;
        this.writeEnd(stream, end);
      }
    } else if (stream.sendBytes > 0) this.round.add(stream);
    if (
      outbox.writerWaits &&
      (outbox.dataBytes * 2 <= http2Limits.streamSendBytesMax ||
        this.waitingBytes * 2 <= this.paceBytes(stream))
    ) {
      outbox.writerWaits = false;
      stream.handler?.drain();
    }
  }

  private sendNextData(stream: Stream, outbox: Outbox): void {
    const bytes = Math.min(
      outbox.dataBytes,
      stream.sendBytes,
      this.deps.windows.sendBytes,
      defaultFramePayloadBytesMax,
    );
    if (bytes <= 0) return;
    const last = bytes === outbox.dataBytes && outbox.end === "data";
    this.deps.noteSent();
    this.deps.output.frameHeader(bytes, FrameType.Data, last ? Flag.EndStream : 0, stream.id);
    this.takeParts(outbox, bytes);
    outbox.movedMs = performance.now();
    this.taken.bytes += bytes;
    this.countGone(outbox, bytes);
    stream.sendBytes -= bytes;
    this.deps.windows.sendBytes -= bytes;
    if (last) {
      outbox.end = undefined;
      stream.localClosed = true;
      this.deps.localEnd(stream);
    }
  }

  private countGone(outbox: Outbox, bytes: number): void {
    outbox.dataBytes -= bytes;
    this.waitingBytes -= bytes;
    this.deps.account.count(MemoryUse.Answers, -bytes);
    this.resumeNext();
  }

  private takeParts(outbox: Outbox, bytes: number): void {
    let left = bytes;
    while (left > 0) {
      const part = outbox.parts[outbox.next]!;
      const taken = Math.min(left, part.length - outbox.offset);
      this.deps.output.part(part.subarray(outbox.offset, outbox.offset + taken));
      left -= taken;
      outbox.offset += taken;
      if (outbox.offset === part.length) {
        outbox.offset = 0;
        // The list is shortened only now and then, and must not keep the part in memory.
        outbox.parts[outbox.next++] = emptyBytes;
        this.deps.output.giveBackWhenSent(part);
      }
    }
    if (outbox.next === outbox.parts.length) {
      outbox.parts.length = 0;
      outbox.next = 0;
    } else if (outbox.next > 1024) {
      outbox.parts.splice(0, outbox.next);
      outbox.next = 0;
    }
  }

  /** True if no other output must be sent first and the socket has room. */
  private mayWriteNow(stream: Stream): boolean {
    return !stream.hasWaiting && this.round.size === 0 && !this.deps.output.congested;
  }

  private fitsNow(stream: Stream, bytes: number): boolean {
    return (
      bytes <= defaultFramePayloadBytesMax &&
      bytes <= this.deps.windows.sendBytes &&
      bytes <= stream.sendBytes &&
      this.mayWriteNow(stream)
    );
  }

  private writeData(
    stream: Stream,
    prefix: Uint8Array,
    parts: Uint8Array | readonly Uint8Array[],
    bytes: number,
  ): void {
    const { output } = this.deps;
    output.dataFrame(bytes, stream.id);
    output.part(prefix);
    if (parts instanceof Uint8Array) output.part(parts);
    else {
      for (const part of parts) {
        output.part(part);
        if (part.length >= http2Limits.outputReferenceBytesMin) this.deps.output.giveBackWhenSent(part);
      }
    }
    this.deps.windows.sendBytes -= bytes;
    stream.sendBytes -= bytes;
  }

  private writeEnd(stream: Stream, end: HeaderBlock | "data"): void {
    if (end === "data") this.deps.output.frameHeader(0, FrameType.Data, Flag.EndStream, stream.id);
    else this.writeBlock(stream.id, end, true);
    stream.localClosed = true;
    this.deps.localEnd(stream);
  }

  /**
   * Writes a header block. It is split into HEADERS and CONTINUATION frames if it is too long for one (section 4.3).
   */
  private writeBlock(streamId: number, named: HeaderBlock, endStream: boolean): void {
    const { output } = this.deps;
    const block = this.blockOf(named);
    const endFlag = endStream ? Flag.EndStream : 0;
    if (block.length <= defaultFramePayloadBytesMax) {
      output.frameHeader(block.length, FrameType.Headers, endFlag | Flag.EndHeaders, streamId);
      output.part(block);
      return;
    }
    for (let at = 0; at < block.length; at += defaultFramePayloadBytesMax) {
      const piece = block.subarray(at, at + defaultFramePayloadBytesMax);
      const type = at === 0 ? FrameType.Headers : FrameType.Continuation;
      const last = at + piece.length === block.length ? Flag.EndHeaders : 0;
      output.frameHeader(piece.length, type, (at === 0 ? endFlag : 0) | last, streamId);
      output.part(piece);
    }
  }

  private blockOf(named: HeaderBlock): Buffer {
    if (named === "grpcHead") return this.responseHeaders.head();
    if (named === "grpcOkTrailers") return this.responseHeaders.okTrailers();
    return this.responseHeaders.other(named);
  }
}

function needsWindow(outbox: Outbox): boolean {
  return outbox.head === undefined && outbox.dataBytes > 0;
}
