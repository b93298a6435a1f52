/** The requests of a client that a test sends to a handler. */
import type { RequestStream } from "../../../src/http2/rpc.js";

export function requestStream<Request>(requests: AsyncIterable<Request>): RequestStream<Request> {
  return {
    takeEach: async (taker) => {
      for await (const request of requests) await taker.take(request);
    },
  };
}
