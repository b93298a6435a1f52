/**
 * A call with a stream of requests: bidirectional, and client streaming. The receive window of the stream bounds the requests that wait
 * for the handler: only those that it has taken count as consumed, and the client may not send more than the window.
 * A window can hold 200,000 small requests, so only the first ones wait decoded.
 */
import { assert } from "../../base/assert.js";
import { UnreadData } from "../connection/unread-data.js";
import { http2Limits } from "../limits.js";
import { type BidiMethod, type RequestStream, type RequestTaker, RpcStatus, StatusCode } from "../rpc.js";
import { cancelledStatus } from "../served-call.js";
import { decompressMessage } from "./compression.js";
import { decodeFailure, GrpcCall } from "./grpc-call.js";
import {
  checkMessageSize,
  isWholeMessage,
  type MessageMemory,
  MessageReader,
  messagePrefixBytes,
  newMemory,
} from "./grpc-framing.js";

const decodeFailureText = "grpc: failed to unmarshal the received message";

interface QueuedRequest<Request> {
  readonly request: Request;
  readonly bytes: number;
}

export class BidiCall<Request, Response>
  extends GrpcCall<Request, Response, BidiMethod<Request, Response>>
  implements RequestStream<Request>
{
  /** Created when a message does not fill exactly one frame. */
  private reader: MessageReader | undefined;
  private taker: RequestTaker<Request> | undefined;
  /** Settles the promise of `takeEach`. */
  private taken: { readonly resolve: () => void; readonly reject: (error: unknown) => void } | undefined;
  /** The handler can take the next request, and none waits. */
  private isReady = false;
  private queue: QueuedRequest<Request>[] = [];
  /** Index of the first that was not taken. */
  private next = 0;
  private hasEnded = false;
  takenCount = 0;
  arrivedCount = 0;
  /** Data that arrived while the queue was full. */
  private unread: UnreadData | undefined;

  /** The counts are fields of the call: with thousands of streams, an object of their own would cost each request a cache miss. */
  get counts(): this {
    return this;
  }

  /** Starts the handler. Its requests come later. */
  start(endStream: boolean): void {
    this.armDeadline();
    this.hasEnded = endStream;
    void this.run();
  }

  override data(bytes: Buffer, start: number, end: number, endStream: boolean): void {
    if (this.over) return;
    try {
      if (this.unread !== undefined || this.isQueueFull) this.keepUnread(bytes, start, end);
      else if (!this.takeInPlace(bytes, start, end))
        this.keepUnread(bytes, this.read(bytes, start, end), end);
    } catch (error) {
      this.abort(error);
      return;
    }
    const holdsMuch = this.stream.bufferedBytes > http2Limits.earlyMessageBytesMax;
    if (holdsMuch && this.account.isRefused && !this.method.essential) this.refuseForMemory();
    else if (endStream) this.requestsEnded();
  }

  takeEach(taker: RequestTaker<Request>): Promise<void> {
    assert(this.taker === undefined, "one handler takes the requests of a stream");
    if (this.cancelled) return Promise.reject(cancelledStatus());
    this.taker = taker;
    return new Promise((resolve, reject) => {
      this.taken = { resolve, reject };
      this.takeQueued();
    });
  }

  protected override requestsEnded(): void {
    if (this.unread !== undefined) {
      this.unread.endsStream = true;
      return;
    }
    if (!this.betweenMessages) {
      this.abort(new RpcStatus(StatusCode.Internal, "unexpected EOF"));
      return;
    }
    this.hasEnded = true;
    if (this.isReady) this.taken?.resolve();
  }

  protected override onCancelled(): void {
    super.onCancelled();
    this.queue = [];
    this.unread = undefined;
    this.taken?.reject(cancelledStatus());
  }

  private get betweenMessages(): boolean {
    return this.reader?.atBoundary ?? true;
  }

  /** A compressed request may be a thousand times larger than its bytes, and a connection may have thousands of streams. */
  private get isQueueFull(): boolean {
    const queued = this.isReady ? 0 : this.queue.length - this.next;
    if (queued === 0) return false;
    return queued >= http2Limits.queuedRequestsMax || this.encoding === "gzip" || this.account.isCongested;
  }

  private keepUnread(bytes: Buffer, start: number, end: number): void {
    if (start === end) return;
    this.unread ??= new UnreadData();
    this.unread.add(bytes, start, end);
  }

  /** Decodes data that has waited, until the queue is full again. */
  private readUnread(unread: UnreadData): void {
    try {
      unread.take((bytes, start, end) => this.read(bytes, start, end));
    } catch (error) {
      this.abort(error);
      return;
    }
    if (!unread.isEmpty) return;
    this.unread = undefined;
    if (unread.endsStream && !this.over) this.requestsEnded();
  }

  /** Fast path, if the method has `decodeInPlace` and the frame is exactly one message. Returns false otherwise. */
  private takeInPlace(bytes: Buffer, start: number, end: number): boolean {
    const { decodeInPlace } = this.method;
    if (decodeInPlace === undefined || !this.betweenMessages || !isWholeMessage(bytes, start, end))
      return false;
    const from = start + messagePrefixBytes;
    checkMessageSize(end - from, this.session.service.options.receiveBytesMax);
    let request: Request;
    try {
      request = decodeInPlace(bytes, from, end);
    } catch (error) {
      throw decodeFailure(error, decodeFailureText);
    }
    this.countReceived(end - from);
    this.handOver(request, end - start);
    return true;
  }

  private handOver(request: Request, bytes: number): void {
    this.arrivedCount++;
    if (this.isReady) this.give(request, bytes);
    else this.queue.push({ request, bytes });
  }

  private takeQueued(): void {
    this.isReady = true;
    while (this.isReady && !this.over) {
      const first = this.queue[this.next++];
      if (first === undefined) {
        this.queue = [];
        this.next = 0;
        if (this.unread !== undefined) {
          this.readUnread(this.unread);
          continue;
        }
        if (this.hasEnded) this.taken?.resolve();
        return;
      }
      this.give(first.request, first.bytes);
      if (this.next > 1024) {
        this.queue.splice(0, this.next);
        this.next = 0;
      }
    }
  }

  private give(request: Request, bytes: number): void {
    // Back-pressure: the client may send more only when the handler has taken requests.
    this.session.connection.receiving.consume(this.stream, bytes);
    this.takenCount++;
    try {
      const done = this.taker!.take(request);
      if (done === undefined) return;
      this.isReady = false;
      done.then(
        () => this.takeQueued(),
        (error: unknown) => this.taken?.reject(error),
      );
    } catch (error) {
      this.isReady = false;
      this.taken?.reject(error);
    }
  }

  /** Returns the position up to which it has read. It stops early when the queue is full. */
  private read(bytes: Buffer, start: number, end: number): number {
    this.reader ??= this.openReader();
    const position = this.reader.push(bytes, start, end);
    // The handler cannot consume an incomplete message. The window must still open, or the rest of the message could
    // not arrive.
    if (this.reader.atBoundary) return position;
    const early = Math.min(end - start, this.reader.begunBytes);
    this.session.connection.receiving.grantEarly(this.stream, early);
    return position;
  }

  private openReader(): MessageReader {
    const { receiveBytesMax } = this.session.service.options;
    const { memory } = this.method;
    const takeMemory: MessageMemory = (sizeBytes) => {
      if (memory === undefined) return newMemory(sizeBytes);
      if (this.taker !== undefined) return memory(sizeBytes);
      checkMessageSize(sizeBytes, http2Limits.earlyMessageBytesMax);
      return newMemory(sizeBytes);
    };
    return new MessageReader(receiveBytesMax, takeMemory, (bytes, compressed) => {
      const message = compressed ? decompressMessage(bytes, this.encoding, receiveBytesMax) : bytes;
      const request = this.decode(message, decodeFailureText);
      this.countReceived(message.length);
      this.handOver(request, messagePrefixBytes + bytes.length);
      if (this.isQueueFull) this.reader!.pause();
    });
  }

  private async run(): Promise<void> {
    try {
      await this.method.handle(this, this, this);
      this.finish();
    } catch (error) {
      this.fail(error);
    }
  }
}
