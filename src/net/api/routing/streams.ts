/** A stream of requests that can move to another member while its client notices nothing. */
import { emptyBytes } from "../../../base/bytes.js";
import type { RequestStream, RequestTaker, ResponseSink } from "../../../http2/rpc.js";
import type { RelayedCall } from "./relay.js";

/** What a handler leaves to the member that continues its stream. */
export interface Handover<Request> {
  /** They bring a new stream to where this one is. */
  readonly requests: readonly Request[];
  /** Returns false for a response to one of `requests` that the client has had before. May throw RpcStatus. */
  readonly isNews: (response: Uint8Array) => boolean;
}

/** The taker that a handler passes to `takeEach`, if its stream can move. */
export interface MovableTaker<Request> extends RequestTaker<Request> {
  /** Writes no response from now on. */
  handOver(): Handover<Request>;
  /** The stream is about to end with an error, after which its client opens it again. */
  prepareResume?(): void;
}

/** A member sends this first on a forwarded stream. Until then the other one sends no request, so a refusal loses nothing. */
export const accepted = emptyBytes;

/** Ends the local handler of a stream that has moved. */
const moved = new Error("the stream has moved to another member");

/** The requests of a client. They go to the local handler, or to another member. */
export class SwitchedRequests<Request> implements RequestStream<Request>, RequestTaker<Request> {
  private taker: RequestTaker<Request> | undefined;
  private local: Partial<MovableTaker<Request>> | undefined;
  private endLocal: ((error: unknown) => void) | undefined;
  /** Settles after the last request. Undefined until somebody takes requests. */
  private taken: Promise<void> | undefined;
  /** While the last request waits for room at the local handler: lets the next one come. */
  private resume: (() => void) | undefined;

  constructor(private readonly requests: RequestStream<Request>) {}

  get counts(): RequestStream<Request>["counts"] {
    return this.requests.counts;
  }

  get isMovable(): boolean {
    return this.local?.handOver !== undefined;
  }

  /** For the local handler. */
  takeEach(taker: RequestTaker<Request>): Promise<void> {
    this.local = taker;
    return new Promise((resolve, reject) => {
      this.endLocal = reject;
      this.switchTo(taker).then(resolve, reject);
    });
  }

  take(request: Request): Promise<void> | undefined {
    const room = this.taker!.take(request);
    if (room === undefined) return undefined;
    return new Promise((resolve, reject) => {
      this.resume = resolve;
      room.then(resolve, reject);
    });
  }

  prepareResume(): void {
    this.local?.prepareResume?.();
  }

  /** Ends the local handler. Call `relay` in the same turn. */
  handOver(): Handover<Request> {
    const handover = this.local!.handOver!();
    this.local = undefined;
    this.endLocal?.(moved);
    return handover;
  }

  /** Sends `first` to another member, and then all further requests. Rejects if the client's requests fail. */
  async relay(
    to: RelayedCall,
    encode: (request: Request) => Uint8Array,
    first: readonly Request[],
  ): Promise<void> {
    for (const request of first) void to.take(encode(request));
    await this.switchTo({ take: (request) => to.take(encode(request)) });
    to.end();
  }

  private switchTo(taker: RequestTaker<Request>): Promise<void> {
    this.taker = taker;
    this.resume?.();
    this.taken ??= this.requests.takeEach(this);
    return this.taken;
  }
}

/** Receives the responses of a forwarded stream, and passes on those that are for the client. */
export class ForwardedResponses implements ResponseSink<Uint8Array> {
  /** Resolves when the other member has accepted the stream. */
  readonly accepted: Promise<void>;
  isNews: Handover<unknown>["isNews"] = () => true;
  private accept: (() => void) | undefined;

  constructor(private readonly client: ResponseSink<Uint8Array>) {
    this.accepted = new Promise((resolve) => {
      this.accept = resolve;
    });
  }

  write(response: Uint8Array): boolean {
    if (this.accept === undefined) return !this.isNews(response) || this.client.write(response);
    this.accept();
    this.accept = undefined;
    return true;
  }

  drained(): Promise<void> {
    return this.client.drained();
  }
}
