/**
 * Serves the requests of an HTTP/1.1 connection one at a time, as Go's server does: the next begins when the system has taken the
 * answer to the last. Node.js would begin all that a client has sent, and keep their answers.
 */
import type { IncomingMessage, ServerResponse } from "node:http";
import type { Socket } from "node:net";
import { MemoryUse, Tally } from "../base/memory-budget.js";
import { http2Limits } from "./limits.js";
import { accountOf } from "./open-connections.js";

interface Pipeline {
  /** The first one runs. */
  readonly requests: { readonly response: ServerResponse; readonly begin: () => void }[];
  /** `bytesRead` of the socket when it last had a request. */
  readBytes: number;
  readonly incompleteHead: Tally;
}

export class Http1Requests {
  private readonly pipelines = new Map<Socket, Pipeline>();

  /** Call it after Node.js's server has got the socket. */
  watch(socket: Socket): void {
    const incompleteHead = new Tally(accountOf(socket), MemoryUse.Requests);
    const pipeline: Pipeline = { requests: [], readBytes: 0, incompleteHead };
    this.pipelines.set(socket, pipeline);
    // Node.js resumes the socket after each request that it has read.
    socket.on("resume", () => isLong(pipeline) && socket.pause());
    socket.once("close", () => {
      this.pipelines.delete(socket);
      incompleteHead.set(0);
      // Node.js does not close a response that waits behind another one.
      for (const { response } of pipeline.requests.splice(0))
        if (response.socket === null) response.destroy().emit("close");
    });
  }

  serve(
    { socket, rawHeaders, url = "" }: IncomingMessage,
    response: ServerResponse,
    begin: () => void,
  ): void {
    const pipeline = this.pipelines.get(socket);
    if (pipeline === undefined) {
      begin();
      return;
    }
    const { requests } = pipeline;
    const account = accountOf(socket);
    const bytes = rawHeaders.reduce((sum, text) => sum + text.length, http2Limits.streamBytes + url.length);
    pipeline.incompleteHead.set(0);
    account.count(MemoryUse.Streams, bytes);
    response.once("close", () => {
      account.count(MemoryUse.Streams, -bytes);
      pipeline.readBytes = socket.bytesRead;
      const wasLong = isLong(pipeline);
      requests.shift();
      if (socket.destroyed) return;
      if (wasLong && !isLong(pipeline)) socket.resume();
      // A response closes in the turn in which it ends, so other connections would wait for the whole pipeline.
      if (requests.length > 0) setImmediate(() => requests[0]?.begin());
    });
    if (requests.push({ response, begin }) === 1) begin();
    else if (isLong(pipeline)) socket.pause();
  }

  /** Node.js does not report a head before its end. What a connection without a request has read belongs to one. */
  sweep(): void {
    for (const [socket, { requests, readBytes, incompleteHead }] of this.pipelines) {
      if (requests.length === 0)
        incompleteHead.set(Math.min(socket.bytesRead - readBytes, http2Limits.http1HeadBytesMax));
    }
  }
}

function isLong({ requests }: Pipeline): boolean {
  return requests.length > http2Limits.pipelinedRequestsMax;
}
