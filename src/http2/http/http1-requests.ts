/**
 * Serves the requests of an HTTP/1.1 connection one at a time, as Go's server does: the next begins when the system has taken the
 * answer to the last. Node.js would begin all that a client has sent, and keep their answers. During congestion, long heads wait for a reservation.
 */
import type { IncomingMessage, ServerResponse } from "node:http";
import type { Socket } from "node:net";
import { sharedInterval, sharedIntervalMs } from "../../base/async/shared-interval.js";
import { parseInSteps } from "../../base/runtime/http1-steps.js";
import { type MemoryAccount, MemoryUse, Tally } from "../../memory/budget.js";
import { fairTimeout } from "../fair-timer.js";
import { http2Limits } from "../limits.js";
import { accountOf } from "../server/open-connections.js";

const pipelines = new WeakMap<Socket, Pipeline>();

/** Call it when Node.js's server has got the socket. */
export function paceRequests(socket: Socket): void {
  const pipeline = new Pipeline(socket);
  pipelines.set(socket, pipeline);
  parseInSteps(socket, (bytes) => pipeline.mayParse(bytes));
}

export function serveInOrder(request: IncomingMessage, response: ServerResponse, begin: () => void): void {
  pipelines.get(request.socket)!.add(request, response, begin);
}

interface OpenRequest {
  readonly response: ServerResponse;
  readonly begin: () => void;
  readonly isPipelined: boolean;
}

/**
 * True if the client still gets this answer when it has closed its side, as `nc -N` does. That looks the same as a client that has left. So it
 * cancels a single request that could change something, and it ends a stream.
 */
function outlastsClient({ response, isPipelined }: OpenRequest): boolean {
  const { method } = response.req;
  return isPipelined || ((method === "GET" || method === "HEAD") && !response.headersSent);
}

class Pipeline {
  /** The first one runs. */
  private readonly requests: OpenRequest[] = [];
  private readonly account: MemoryAccount;
  /** The request whose body is being read. */
  private reading: IncomingMessage | undefined;
  /** The bytes so far of the request head that is not complete. */
  private headBytes = 0;
  private readonly head: Tally;
  private headReservation: "none" | "awaited" | "given" = "none";
  private stopProbes: (() => void) | undefined;

  constructor(private readonly socket: Socket) {
    this.account = accountOf(socket);
    this.head = new Tally(this.account, MemoryUse.Requests);
    socket.allowHalfOpen = true;
    socket.once("end", () => (this.requests.some(outlastsClient) ? this.endIfStuck() : socket.end()));
    socket.once("close", () => {
      this.endHead();
      // Node.js does not close a response that waits behind another one.
      for (const { response } of this.requests.splice(0))
        if (response.socket === null) response.destroy().emit("close");
    });
  }

  mayParse(bytes: number): boolean {
    if (this.socket.destroyed) return false;
    if (this.isLong) {
      this.stopProbes ??= sharedInterval(sharedIntervalMs, () => this.probe());
      return false;
    }
    if (this.reading?.complete === false) {
      // Nobody counts a body that is dropped.
      this.account.note(bytes);
      return true;
    }
    this.reading = undefined;
    if (this.headWaits()) return false;
    // Empty lines between requests have no limit, and take no memory.
    this.headBytes = Math.min(this.headBytes + bytes, http2Limits.http1HeadBytesMax);
    this.head.set(this.headBytes);
    return true;
  }

  add(request: IncomingMessage, response: ServerResponse, begin: () => void): void {
    const { requests, account, socket } = this;
    const { rawHeaders, url = "" } = request;
    const bytes = rawHeaders.reduce((sum, text) => sum + text.length, http2Limits.streamBytes + url.length);
    this.reading = request;
    this.endHead();
    account.count(MemoryUse.Streams, bytes);
    response.once("close", () => {
      account.count(MemoryUse.Streams, -bytes);
      if (request.complete && this.reading === request) this.reading = undefined;
      const wasLong = this.isLong;
      requests.shift();
      if (socket.destroyed) return;
      if (wasLong && !this.isLong) socket.resume();
      // A response closes in the turn in which it ends, so other connections would wait for the whole pipeline.
      if (requests.length > 0) setImmediate(() => requests[0]?.begin());
    });
    if (requests.push({ response, begin, isPipelined: requests.length > 0 }) === 1) begin();
  }

  /** The client may have left, so each further answer has a time limit. Node.js ends the socket after the last one. */
  private endIfStuck(): void {
    const { socket, requests } = this;
    const { length } = requests;
    const look = () => (requests.length < length ? this.endIfStuck() : socket.end());
    fairTimeout(http2Limits.closeLingerMs, look, false);
  }

  private get isLong(): boolean {
    return this.requests.length > http2Limits.pipelinedRequestsMax;
  }

  /** Only a write shows that a connection that is not read was reset, and a watch may have nothing to send. */
  private probe(): void {
    const { socket } = this;
    if (!this.isLong || !socket.writable) {
      this.stopProbes!();
      this.stopProbes = undefined;
    } else if (socket.writableLength === 0) socket.write("");
  }

  private headWaits(): boolean {
    const { account } = this;
    if (
      this.headReservation === "none" &&
      this.headBytes > http2Limits.narrowWindowBytes &&
      account.isCongested
    ) {
      // The parser copies what it has with each read.
      const reserved = account.reserve(this, 2 * http2Limits.http1HeadBytesMax);
      this.headReservation = reserved === undefined ? "given" : "awaited";
      void reserved?.then(() => {
        this.headReservation = "given";
        this.socket.resume();
      });
    }
    return this.headReservation === "awaited";
  }

  private endHead(): void {
    this.headBytes = 0;
    this.head.set(0);
    if (this.headReservation !== "none") this.account.endReservation(this);
    this.headReservation = "none";
  }
}
