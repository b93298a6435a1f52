/**
 * Handles HEADERS and CONTINUATION frames (RFC 9113, sections 6.2 and 6.10): new requests, response heads and
 * trailers.
 */

import { unpaddedEnd } from "../frames/padding.js";
import { ConnectionError, ErrorCode, Flag, StreamError } from "../frames/protocol.js";
import type { StreamIds } from "../frames/stream-ids.js";
import { HeaderBlocks } from "../hpack/header-blocks.js";
import type { HeaderField } from "../hpack/hpack-table.js";
import { http2Limits } from "../limits.js";
import type { ReceivingEnd } from "./connection-contract.js";
import { parseRequestHead, type RequestHead, trailersFault } from "./request-head.js";
import type { Stream } from "./stream.js";

/**
 * A decoded header block. `head` is the request head, or a text that says what is wrong with it; undefined if the
 * block cannot be a request.
 */
interface ReceivedHeaders {
  readonly fields: readonly HeaderField[];
  readonly head: RequestHead | string | undefined;
}

interface OpenBlock {
  readonly streamId: number;
  readonly endStream: boolean;
  readonly fault: string | undefined;
  readonly fragments: Buffer[];
  bytes: number;
  readonly sinceMs: number;
}

export class InboundHeaders {
  private open: OpenBlock | undefined;
  private readonly blocks: HeaderBlocks<ReceivedHeaders>;

  constructor(
    private readonly connection: ReceivingEnd,
    private readonly streamIds: StreamIds,
  ) {
    const server = connection.options.role === "server";
    this.blocks = new HeaderBlocks((fields) => ({
      fields,
      head: server && fields[0]?.name.charCodeAt(0) === 0x3a ? parseRequestHead(fields) : undefined,
    }));
  }

  /** The stream whose header block is incomplete. No other frame may arrive before its end (section 6.10). */
  get openStreamId(): number | undefined {
    return this.open?.streamId;
  }

  /** The time (performance.now) at which the incomplete block began; undefined if there is none. */
  get openSinceMs(): number | undefined {
    return this.open?.sinceMs;
  }

  /** Section 6.2. */
  headers(flags: number, streamId: number, bytes: Buffer, start: number, end: number): void {
    if (streamId === 0) throw new ConnectionError(ErrorCode.ProtocolError, "HEADERS on stream 0");
    let from = start;
    let to = end;
    let fault: string | undefined;
    if ((flags & Flag.Padded) !== 0) {
      to = unpaddedEnd(bytes, start, end);
      from = start + 1;
    }
    if ((flags & Flag.Priority) !== 0) {
      if (from + 5 > to) throw new ConnectionError(ErrorCode.FrameSizeError, "HEADERS without its priority");
      if ((bytes.readUInt32BE(from) & 0x7fff_ffff) === streamId) fault = "a stream that depends on itself";
      from += 5;
    }
    const endStream = (flags & Flag.EndStream) !== 0;
    if ((flags & Flag.EndHeaders) === 0) {
      const fragments = [Buffer.from(bytes.subarray(from, to))];
      this.open = { streamId, endStream, fault, fragments, bytes: to - from, sinceMs: performance.now() };
      return;
    }
    this.block({ streamId, endStream, fault }, this.blocks.parsed(bytes, from, to));
  }

  /** Section 6.10. */
  continuation(flags: number, streamId: number, bytes: Buffer, start: number, end: number): void {
    const { open } = this;
    if (open === undefined || open.streamId !== streamId) {
      throw new ConnectionError(ErrorCode.ProtocolError, "CONTINUATION without HEADERS");
    }
    open.bytes += end - start;
    open.fragments.push(Buffer.from(bytes.subarray(start, end)));
    if (
      open.bytes > http2Limits.headerBlockBytesMax ||
      open.fragments.length > http2Limits.continuationFramesMax
    ) {
      throw new ConnectionError(ErrorCode.EnhanceYourCalm, "the header block is too large");
    }
    if ((flags & Flag.EndHeaders) === 0) return;
    this.open = undefined;
    const block = Buffer.concat(open.fragments);
    this.block(open, this.blocks.parsed(block, 0, block.length));
  }

  /**
   * Handles a complete header block. `received` is undefined if its list is too large. A block with a `fault` was decoded too, because it may
   * change the dynamic table.
   */
  private block(
    { streamId, endStream, fault }: Pick<OpenBlock, "streamId" | "endStream" | "fault">,
    received: ReceivedHeaders | undefined,
  ): void {
    const stream = this.connection.streams.get(streamId);
    if (stream !== undefined) {
      if (received === undefined) throw tooLarge(streamId);
      this.blockOfStream(stream, endStream, fault, received);
      return;
    }
    if (!this.streamIds.opensStream(streamId)) {
      this.streamIds.checkNotIdle(streamId, "HEADERS");
      if (this.connection.wasResetByUs(streamId)) {
        if (this.connection.options.role === "server") this.connection.floods.idleFrames.take();
        return;
      }
      throw new ConnectionError(ErrorCode.StreamClosed, `HEADERS on stream ${streamId}, which is over`);
    }
    this.streamIds.lastPeer = streamId;
    if (fault !== undefined) throw new StreamError(streamId, ErrorCode.ProtocolError, fault);
    if (received === undefined) throw tooLarge(streamId);
    this.request(streamId, endStream, received.head ?? "no :method, :scheme or :path");
  }

  private request(streamId: number, endStream: boolean, head: RequestHead | string): void {
    const { connection } = this;
    if (typeof head === "string") throw new StreamError(streamId, ErrorCode.ProtocolError, head);
    if (
      connection.refusesStreams ||
      connection.streams.size >= connection.options.concurrentStreamsMax ||
      connection.sender.waitingBytes > http2Limits.connectionSendBytesMax
    ) {
      throw new StreamError(streamId, ErrorCode.RefusedStream, "no more streams");
    }
    if (endStream && head.contentLength !== undefined && head.contentLength !== 0) {
      throw new StreamError(
        streamId,
        ErrorCode.ProtocolError,
        "the body is not as long as content-length says",
      );
    }
    const stream = connection.addStream(streamId);
    stream.headReceived = true;
    stream.missingBytes = head.contentLength;
    stream.remoteClosed = endStream;
    const handler = connection.owner.request?.(stream, head, endStream);
    // The owner may have answered already.
    if (!stream.localClosed) stream.handler = handler;
  }

  private blockOfStream(
    stream: Stream,
    endStream: boolean,
    fault: string | undefined,
    received: ReceivedHeaders,
  ): void {
    if (stream.remoteClosed)
      throw new StreamError(stream.id, ErrorCode.StreamClosed, "HEADERS after END_STREAM");
    if (fault !== undefined) throw new StreamError(stream.id, ErrorCode.ProtocolError, fault);
    const trailers = stream.headReceived;
    const broken = trailers
      ? endStream
        ? trailersFault(received.fields)
        : "trailers without END_STREAM"
      : undefined;
    if (broken !== undefined) throw new StreamError(stream.id, ErrorCode.ProtocolError, broken);
    if (trailers) stream.countBody(0, endStream);
    // An informational response (section 8.1) precedes the real head.
    if (!isInformational(received.fields)) stream.headReceived = true;
    const over = endStream && stream.localClosed;
    if (endStream) stream.remoteClosed = true;
    stream.handler?.headers(received.fields, endStream);
    if (over) this.connection.removeStream(stream);
  }
}

function isInformational(fields: readonly HeaderField[]): boolean {
  const first = fields[0];
  return first?.name === ":status" && first.value.startsWith("1");
}

function tooLarge(streamId: number): StreamError {
  return new StreamError(streamId, ErrorCode.EnhanceYourCalm, "the header list is too large");
}
