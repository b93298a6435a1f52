/** A gRPC server with responses chosen by the test. It counts the requests. */

import type { EventEmitter } from "node:events";
import { promisify } from "node:util";
import { type Metadata, Server, ServerCredentials, type ServiceDefinition } from "@grpc/grpc-js";
import type { MethodPath } from "../../src/gen/descriptors.js";
import {
  AuthenticateRequest,
  AuthenticateResponse,
  LeaseKeepAliveRequest,
  LeaseKeepAliveResponse,
  type MessageFns,
  PutRequest,
  PutResponse,
  RangeRequest,
  RangeResponse,
  RangeStreamResponse,
  WatchRequest,
  WatchResponse,
} from "../../src/gen/etcdserver.js";

export interface RpcFailure {
  readonly code: number;
  readonly details: string;
}

export interface Answers {
  put?(request: PutRequest, metadata: Metadata): PutResponse | RpcFailure | "never";
  range?(request: RangeRequest, metadata: Metadata): RangeResponse | RpcFailure | "never";
  /** The responses of the stream, and the error that ends it. */
  rangeStream?(): { readonly pieces: readonly RangeStreamResponse[]; readonly end: RpcFailure | undefined };
  authenticate?(request: AuthenticateRequest): AuthenticateResponse | RpcFailure | "never";
  /** Called for each message of a stream. A failure ends the stream. */
  keepAlive?(request: LeaseKeepAliveRequest, metadata: Metadata): LeaseKeepAliveResponse | RpcFailure;
  /** Called for each message of a stream. */
  watch?(request: WatchRequest, metadata: Metadata): WatchResponse;
}

export interface FakeServer extends Disposable {
  readonly endpoint: string;
  readonly asked: { put: number; range: number; rangeStream: number; authenticate: number };
  /** Number of open keep-alive streams. */
  readonly open: { keepAlives: number };
  stop(): void;
}

function method<Request, Response>(
  path: MethodPath,
  request: MessageFns<Request>,
  response: MessageFns<Response>,
  responseStream: boolean,
) {
  return {
    path,
    requestStream: false,
    responseStream,
    requestSerialize: (message: Request) => Buffer.from(request.encode(message).finish()),
    requestDeserialize: (bytes: Buffer) => request.decode(bytes),
    responseSerialize: (message: Response) => Buffer.from(response.encode(message).finish()),
    responseDeserialize: (bytes: Buffer) => response.decode(bytes),
  };
}

const service: ServiceDefinition = {
  put: method("/etcdserverpb.KV/Put", PutRequest, PutResponse, false),
  range: method("/etcdserverpb.KV/Range", RangeRequest, RangeResponse, false),
  rangeStream: method("/etcdserverpb.KV/RangeStream", RangeRequest, RangeStreamResponse, true),
  authenticate: method("/etcdserverpb.Auth/Authenticate", AuthenticateRequest, AuthenticateResponse, false),
  keepAlive: {
    ...method("/etcdserverpb.Lease/LeaseKeepAlive", LeaseKeepAliveRequest, LeaseKeepAliveResponse, true),
    requestStream: true,
  },
  watch: { ...method("/etcdserverpb.Watch/Watch", WatchRequest, WatchResponse, true), requestStream: true },
};

function isFailure(answer: object): answer is RpcFailure {
  return "code" in answer && "details" in answer;
}

interface Call<Request> {
  readonly request: Request;
  readonly metadata: Metadata;
}
type StreamCall = EventEmitter & { readonly metadata: Metadata; write(answer: unknown): void };
type Reply = (error: RpcFailure | null, response?: unknown) => void;

/** `port` 0 takes a free one. */
export async function startFakeServer(
  answers: Answers,
  credentials = ServerCredentials.createInsecure(),
  port = 0,
): Promise<FakeServer> {
  const asked = { put: 0, range: 0, rangeStream: 0, authenticate: 0 };
  const open = { keepAlives: 0 };
  const reply = (answer: object | "never" | undefined, callback: Reply): void => {
    if (answer === "never") return;
    if (answer === undefined) callback({ code: 12, details: "the test gave no answer" });
    else if (isFailure(answer)) callback(answer);
    else callback(null, answer);
  };
  const server = new Server();
  server.addService(service, {
    put(call: Call<PutRequest>, callback: Reply) {
      asked.put++;
      reply(answers.put?.(call.request, call.metadata), callback);
    },
    range(call: Call<RangeRequest>, callback: Reply) {
      asked.range++;
      reply(answers.range?.(call.request, call.metadata), callback);
    },
    authenticate(call: Call<AuthenticateRequest>, callback: Reply) {
      asked.authenticate++;
      reply(answers.authenticate?.(call.request), callback);
    },
    watch(call: StreamCall) {
      call.on("data", (request: WatchRequest) => call.write(answers.watch?.(request, call.metadata)));
    },
    keepAlive(call: StreamCall) {
      open.keepAlives++;
      call.once("cancelled", () => open.keepAlives--);
      call.on("data", (request: LeaseKeepAliveRequest) => {
        const answer = answers.keepAlive?.(request, call.metadata);
        if (answer === undefined) return;
        if (isFailure(answer)) call.emit("error", answer);
        else call.write(answer);
      });
    },
    rangeStream(call: {
      write(piece: unknown): void;
      end(): void;
      emit(event: "error", error: unknown): void;
    }) {
      asked.rangeStream++;
      const { pieces, end } = answers.rangeStream!();
      for (const piece of pieces) call.write(piece);
      if (end === undefined) call.end();
      else call.emit("error", end);
    },
  });
  const boundPort = await promisify(server.bindAsync).call(server, `127.0.0.1:${port}`, credentials);
  const stop = () => server.forceShutdown();
  return { endpoint: `127.0.0.1:${boundPort}`, asked, open, stop, [Symbol.dispose]: stop };
}
