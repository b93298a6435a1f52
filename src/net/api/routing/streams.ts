/** Streams of requests. One is served here or forwarded from its start, and never moves. */
import { emptyBytes } from "../../../base/bytes.js";
import type { RequestStream, RequestTaker, ResponseSink } from "../../../http2/rpc.js";
import type { CallRouter } from "./call-router.js";

/** The taker that a handler passes to `takeEach`, if its client needs something to resume the stream elsewhere. */
export interface ResumableTaker<Request> extends RequestTaker<Request> {
  /** The stream is about to end with an error, after which its client opens it again. */
  prepareResume?(): void;
}

/** A member sends this first on a forwarded stream. Until then the other one sends no request, so a refusal loses nothing. */
export const accepted = emptyBytes;

export interface StreamEnds<Request> {
  readonly requests: RequestStream<Request>;
  readonly serve: (requests: RequestStream<Request>) => Promise<void>;
  readonly encodeRequest: (request: Request) => Uint8Array;
  /** Takes the responses of another member. */
  readonly sink: ResponseSink<Uint8Array>;
}

export function routeStream<Request>(router: CallRouter, ends: StreamEnds<Request>): Promise<void> {
  const { requests, encodeRequest, sink } = ends;
  let taker: ResumableTaker<Request> | undefined;
  const observed: RequestStream<Request> = {
    counts: requests.counts,
    takeEach: (local) => {
      taker = local;
      return requests.takeEach(local);
    },
  };
  return router.run({
    serve: () => router.interruptible(ends.serve(observed), () => taker?.prepareResume?.()),
    forward: async (plan) => {
      let isAccepted = false;
      const write = (response: Uint8Array): boolean => {
        if (isAccepted) return sink.write(response);
        isAccepted = true;
        requests.takeEach({ take: (request) => relayed.take(encodeRequest(request)) }).then(
          () => relayed.end(),
          (error: unknown) => router.routed.call.abort(error),
        );
        return true;
      };
      const relayed = await router.open(plan, { write, drained: () => sink.drained() });
      return relayed.ended;
    },
    isRepeatable: false,
  });
}
