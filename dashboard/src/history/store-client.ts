/** Lets the page run the commands' own import, export, history and undo (src/client/changes/), through the JSON API. */
import { ChangeError } from "../../../src/client/changes/change-error.js";
import type { StoreClient } from "../../../src/client/changes/store-client.js";
import { canceledBy, GrpcCode, QuorateClientError } from "../../../src/client/errors.js";
import type { CallOptions } from "../../../src/client/options.js";
import type { TimelineCheckResponse, TxnResponse } from "../../../src/client/responses.js";
import { rangeRequest } from "../../../src/client/services/operation.js";
import { TxnBuilder, withResults } from "../../../src/client/services/txn.js";
import { type ReplayConnection, replay } from "../../../src/client/watch/replay.js";
import type { TxnRequest } from "../../../src/gen/etcdserver.js";
import { connection } from "../api/connection.js";
import { rpc } from "../api/gateway.js";
import { GatewayError, noAnswer } from "../api/gateway-error.js";
import { defaultTimeoutMs } from "../api/requests.js";
import { openWatchSocket, type WatchSocket } from "../api/watch-socket.js";

/** `signal` ends all its calls. A client that writes needs none, or the outcome of its last writes would be unknown. */
export function storeClient(signal?: AbortSignal): StoreClient {
  const options = { signal };
  const commit = async (request: TxnRequest, { timeoutMs }: CallOptions) => {
    const answer = await asClient(rpc("kv/txn", request, { signal, timeoutMs, isRead: isRead(request) }));
    return withResults(answer as TxnResponse);
  };
  return {
    kv: {
      get: (key, read) =>
        asClient(rpc("kv/range", rangeRequest(key, read), { signal, timeoutMs: read.timeoutMs })),
    },
    leases: { timeToLive: (ID) => asClient(rpc("lease/timetolive", { ID }, options)) },
    maintenance: { status: () => asClient(rpc("maintenance/status", {}, options)) },
    timelines: {
      check: ({ timeline, revision } = { timeline: "", revision: 0n }) =>
        asClient(
          rpc("timeline/check", { timeline, revision: BigInt(revision) }, options),
        ) as Promise<TimelineCheckResponse>,
    },
    watches: {
      callMs: defaultTimeoutMs,
      replay: (key, rangeEnd, start) => replay(socketConnection(signal), { key, rangeEnd }, start),
    },
    txn: () => new TxnBuilder(commit),
  };
}

function isRead({ success, failure }: TxnRequest): boolean {
  return [...success, ...failure].every(({ request }) => request?.$case === "requestRange");
}

function socketConnection(signal: AbortSignal | undefined): ReplayConnection {
  return {
    callMs: defaultTimeoutMs,
    async openWatches({ onMessage, onEnd }) {
      signal?.throwIfAborted();
      const listener = { onResponse: onMessage, onEnd: (error: GatewayError) => onEnd(clientErrorOf(error)) };
      let socket: WatchSocket | undefined;
      const abort = (): void => {
        socket?.close();
        onEnd(canceledBy(signal));
      };
      signal?.addEventListener("abort", abort);
      return {
        send(request) {
          if (socket === undefined) socket = openWatchSocket(request, listener);
          else socket.send(request);
        },
        cancel() {
          signal?.removeEventListener("abort", abort);
          socket?.close();
        },
      };
    },
  };
}

function asClient<Answer>(call: Promise<Answer>): Promise<Answer> {
  return call.catch((error: unknown) => {
    throw error instanceof GatewayError ? clientErrorOf(error) : error;
  });
}

function clientErrorOf(error: GatewayError): QuorateClientError {
  const code = error.code === noAnswer ? GrpcCode.Unavailable : (error.code as GrpcCode);
  return new QuorateClientError(
    code,
    error.serverText,
    error.isOutcomeUnknown,
    connection.value.endpoint,
    error,
  );
}

/** Turns an error of the commands' code into one whose message is a sentence for the page. */
export function pageError(error: unknown): Error {
  const { message, cause } = error as Error;
  if (error instanceof QuorateClientError)
    return cause instanceof Error ? cause : new GatewayError(message, error.code);
  return error instanceof ChangeError
    ? new GatewayError(message, GrpcCode.FailedPrecondition)
    : (error as Error);
}

/** Rejects with the `pageError` of a failure. */
export function inWords<Result>(work: Promise<Result>): Promise<Result> {
  return work.catch((error: unknown) => Promise.reject(pageError(error)));
}
