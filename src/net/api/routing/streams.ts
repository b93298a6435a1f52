/** Streams of requests. One is served here or forwarded from its start, and never moves. */

import { emptyBytes, equalBytes } from "../../../base/bytes.js";
import { clientHas } from "../../../base/etcd/known-clients.js";
import type { RequestStream, RequestTaker, ResponseSink } from "../../../http2/rpc.js";
import type { CallRouter, Plan } from "./call-router.js";
import { resumeWatches } from "./clients.js";

/** The taker that a handler passes to `takeEach`, if its client needs something to resume the stream elsewhere. */
export interface ResumableTaker<Request> extends RequestTaker<Request> {
  /**
   * The stream is about to end with an error, after which its client opens it again. `which` watches get a progress notification: those
   * that asked for them, or all. Default: the former, and only after a compaction.
   */
  prepareResume?(which?: "asked" | "all"): void;
}

/** A member sends this first on a forwarded stream. Until then the other one sends no request, so a refusal loses nothing. */
export const accepted = emptyBytes;

/** This request asks the target to end a forwarded watch stream, because only it knows the progress. */
const endWatches = emptyBytes;

interface StreamEnds<Request> {
  readonly requests: RequestStream<Request>;
  readonly serve: (requests: RequestStream<Request>) => Promise<void>;
  readonly encodeRequest: (request: Request) => Uint8Array;
  /** Takes the responses of another member. */
  readonly sink: ResponseSink<Uint8Array>;
}

export function routeStream<Request>(router: CallRouter, ends: StreamEnds<Request>): Promise<void> {
  return router.run({
    serve: () => serve(router, ends),
    forward: (plan) => forward(router, plan, ends),
    isRepeatable: false,
  });
}

function serve<Request>(router: CallRouter, ends: StreamEnds<Request>): void | PromiseLike<void> {
  const { requests, encodeRequest } = ends;
  const { call, need, isForwarded } = router.routed;
  let taker: ResumableTaker<Request> | undefined;
  const end = (error: unknown): undefined => {
    // Without progress, clientv3 resumes an idle watch at its start, which the next member may have compacted.
    if (error === resumeWatches)
      taker?.prepareResume?.(clientHas(call, "acceptsAnyProgress") ? "all" : "asked");
    else taker?.prepareResume?.();
    call.abort(error);
  };
  const observed: RequestStream<Request> = {
    counts: requests.counts,
    takeEach: (local) => {
      taker = local;
      if (!isForwarded || need !== "updates") return requests.takeEach(local);
      const asksForEnd = (request: Request) => equalBytes(encodeRequest(request), endWatches);
      return requests.takeEach({
        take: (request) => (asksForEnd(request) ? end(resumeWatches) : local.take(request)),
      });
    },
  };
  return router.interruptible(ends.serve(observed), end);
}

async function forward<Request>(router: CallRouter, plan: Plan, ends: StreamEnds<Request>): Promise<void> {
  const { requests, encodeRequest, sink } = ends;
  const { call } = router.routed;
  let isAccepted = false;
  const write = (response: Uint8Array): boolean => {
    if (isAccepted) return sink.write(response);
    isAccepted = true;
    requests.takeEach({ take: (request) => relayed.take(encodeRequest(request)) }).then(
      () => relayed.end(),
      (error: unknown) => call.abort(error),
    );
    return true;
  };
  const end = (error: unknown): void => {
    if (error === resumeWatches && isAccepted) relayed.interject(endWatches);
    else call.abort(error);
  };
  const relayed = await router.open(plan, { write, drained: () => sink.drained() }, end);
  return relayed.ended.catch((error: unknown) => {
    if (!isAccepted) throw error;
    // The target has taken requests, so no other route can serve the stream.
    call.abort(error);
  });
}
