/** Passes a call on to another server as it came: messages, metadata, deadline, cancellation and errors. Members and the proxy use it. */

import { failures } from "../../../base/etcd/errors.js";
import type { CallMetadata, GrpcChannel, GrpcClientStream } from "../../../http2/client/client.js";
import { newMemory } from "../../../http2/grpc/grpc-framing.js";
import { formatTimeout } from "../../../http2/grpc/grpc-status.js";
import {
  type CallContext,
  RefusedStatus,
  type RequestTaker,
  type ResponseSink,
  RpcStatus,
  StatusCode,
} from "../../../http2/rpc.js";
import { MemoryUse, Tally } from "../../../memory/budget.js";
import { loginEnded } from "./clients.js";

/** The metadata that etcd's members read, and the identity of a trace. */
const relayedKeys = [
  "token",
  "authorization",
  "hasleader",
  "client-api-version",
  "traceparent",
  "tracestate",
] as const;

/** `startedMs`: when the call came, as `performance.now()`. The other server gets the time that is left. */
export function metadataOf(call: CallContext, startedMs: number): CallMetadata {
  const metadata: Record<string, string> = {};
  if (call.timeoutMs !== undefined) {
    metadata["grpc-timeout"] = formatTimeout(call.timeoutMs - (performance.now() - startedMs));
  }
  for (const key of relayedKeys) {
    const value = call.metadata(key);
    if (value !== undefined) metadata[key] = value;
  }
  return metadata;
}

export function isUnavailable(error: unknown): error is RpcStatus {
  return error instanceof RpcStatus && error.code === StatusCode.Unavailable;
}

/** True if the server has turned the call away before it had any effect. A learner does that with etcd's error. */
export function wasRefused(error: unknown): boolean {
  const isOfLearner = error instanceof RpcStatus && error.message === failures.NotSupportedForLearner[1];
  return isOfLearner || error instanceof RefusedStatus;
}

export function isLoginEnded({ message }: RpcStatus): boolean {
  return message === loginEnded.shown[1];
}

/** True if another member may serve a call that has failed with `error`. */
export function cannotServe(error: unknown): boolean {
  return (isUnavailable(error) && !isLoginEnded(error)) || wasRefused(error);
}

/**
 * True if the client has given up: the member may hang. The client's clock started earlier, so its cancellation can come a little
 * before the deadline. `startedMs`: as of `metadataOf`.
 */
export function isLate({ timeoutMs }: Pick<CallContext, "timeoutMs">, startedMs: number): boolean {
  return timeoutMs !== undefined && performance.now() - startedMs >= 0.9 * timeoutMs;
}

interface RelayOptions {
  readonly path: string;
  readonly metadata: CallMetadata;
  /** Its cancellation ends the relayed call, and its account pays for the responses. */
  readonly call: Pick<CallContext, "onCancel" | "account">;
  readonly sink: ResponseSink<Uint8Array>;
}

/** A call to another server for the call of a client, with back-pressure in both directions. */
export class RelayedCall implements RequestTaker<Uint8Array> {
  /** Rejects with the server's RpcStatus. */
  readonly ended: Promise<void>;
  private readonly stream: GrpcClientStream;
  private onRoom: (() => void) | undefined;
  private hasEndedRequests = false;

  constructor(channel: GrpcChannel, { path, metadata, call, sink }: RelayOptions) {
    let settle: (status: RpcStatus) => void;
    this.ended = new Promise((resolve, reject) => {
      settle = (status) => (status.code === StatusCode.Ok ? resolve() : reject(status));
    });
    // A response is held here until it is complete. After that, the transport counts it.
    const arriving = new Tally(call.account, MemoryUse.Answers);
    const stream = channel.openStream(path, metadata, {
      memory: (sizeBytes) => {
        // Only a read may fail for want of memory: a write has had its effect.
        if (path.endsWith("/Range") && call.account.isRefused)
          throw new RpcStatus(StatusCode.Unavailable, call.account.refusal().shown[1]);
        arriving.set(sizeBytes);
        return newMemory(sizeBytes);
      },
      onMessage: (bytes) => {
        arriving.set(0);
        if (sink.write(bytes)) return;
        stream.pause();
        // Rejects if the client has gone, which ends the stream.
        sink.drained().then(
          () => stream.resume(),
          () => {},
        );
      },
      onDrain: () => this.onRoom?.(),
      onEnd: (status) => {
        arriving.set(0);
        this.onRoom?.();
        settle(status);
      },
    });
    this.stream = stream;
    call.onCancel(() => stream.cancel());
  }

  take(request: Uint8Array): Promise<void> | undefined {
    if (this.stream.write(request)) return undefined;
    return new Promise((resolve) => {
      this.onRoom = resolve;
    });
  }

  /** Sends a small request of this server between those of the client, unless they have ended. */
  interject(request: Uint8Array): void {
    if (!this.hasEndedRequests) this.stream.write(request);
  }

  end(): void {
    this.hasEndedRequests = true;
    this.stream.end();
  }

  /** Sends the only request of a call. Returns `ended`. */
  only(request: Uint8Array): Promise<void> {
    this.stream.write(request);
    this.stream.end();
    return this.ended;
  }
}

/** Returns the response of a unary call, which `relay` writes to the sink. */
export async function onlyResponse(
  relay: (sink: ResponseSink<Uint8Array>) => Promise<void>,
): Promise<Uint8Array> {
  let response: Uint8Array | undefined;
  const write = (bytes: Uint8Array): boolean => {
    response = bytes;
    return true;
  };
  await relay({ write, drained: () => Promise.resolve() });
  if (response === undefined) throw new RpcStatus(StatusCode.Internal, "the member sent no response");
  return response;
}
