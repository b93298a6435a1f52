/**
 * The JSON form of the API, for clients with HTTP but without gRPC (curl, Patroni). `POST /v3/kv/put` takes the request
 * as a JSON object and returns the response as one. For a streaming method, the body may hold many requests one after
 * the other, and each response is a line. Paths, JSON and errors are those of etcd's grpc-gateway.
 *
 * The gateway calls the same methods as gRPC does, with encoded messages. So every service has only one entry.
 */

import { runWithEndListener } from "../../../base/async/later.js";
import { socketsRead } from "../../../base/async/next-turn.js";
import { emptyBytes, partsBytes } from "../../../base/bytes.js";
import { limits } from "../../../base/limits.js";
import { LongMessage } from "../../../base/protobuf/long-message.js";
import type { MethodPath } from "../../../gen/descriptors.js";
import { decodeFailure } from "../../../http2/grpc/grpc-call.js";
import { checkMessageSize } from "../../../http2/grpc/grpc-framing.js";
import type { GrpcService, ServedMethod } from "../../../http2/grpc/grpc-service.js";
import { targetOf } from "../../../http2/http/respond.js";
import { type RequestTaker, type RpcMethod, RpcStatus, StatusCode } from "../../../http2/rpc.js";
import { cancelledStatus } from "../../../http2/served-call.js";
import { accountOf } from "../../../http2/server/open-connections.js";
import type { HttpHandler, HttpRequest, HttpResponse } from "../../../http2/server/server-contract.js";
import { processLoop } from "../../../loop/process-loop.js";
import { MemoryUse, Tally } from "../../../memory/budget.js";
import { Pressure } from "../../../memory/gauge.js";
import type { BufferPool } from "../../../memory/port.js";
import type { CallRow } from "../call-row.js";
import { JsonCall, type JsonCallOptions, refuse } from "./json-call.js";

/** Allowed bytes of JSON for each byte of a request: base64 makes bytes a third longer, and field names are added. */
const textBytesPerByte = 2;
/** A request is in memory as chunks, as a string, encoded, and in the log. */
const copiesOfText = 4;

/** The gRPC method of each JSON path: "/v3/kv/put" → "/etcdserverpb.KV/Put". */
export function rpcPaths(
  calls: readonly Pick<CallRow<never>, "json" | "path">[],
): ReadonlyMap<string, MethodPath> {
  return new Map(calls.flatMap(({ json, path }) => json.map((name) => [`/v3/${name}`, path] as const)));
}

interface GatewayOptions extends Pick<JsonCallOptions<unknown>, "requestTimeoutMs" | "refusedName"> {
  readonly pool: BufferPool;
}

/** Serves `paths`: those of `rpcPaths`, with the calls of `service`. */
export function createGateway(
  paths: ReadonlyMap<string, MethodPath>,
  service: GrpcService,
  options: GatewayOptions,
): HttpHandler {
  // Twice the longest request, so that one that is a little too long gets the same error as without a WebSocket.
  const messageBytesMax = 2 * textBytesPerByte * service.options.receiveBytesMax;
  return (asked, answer) => {
    const exchange = asked.openWebSocket
      ? asked.openWebSocket(messageBytesMax)
      : { request: asked, response: answer };
    if (exchange === undefined) return;
    const { request, response } = exchange;
    // Escaped slashes separate too, as in etcd: "/v3/kv%2Fput".
    const rpcPath = paths.get(targetOf(request).path.replaceAll("%2F", "/"));
    if (rpcPath === undefined) {
      refuse(response, new RpcStatus(StatusCode.NotFound, "Not Found"));
    } else if (request.method !== "POST") {
      refuse(response, new RpcStatus(StatusCode.Unimplemented, "Method Not Allowed"));
    } else {
      const served = service.find(rpcPath);
      if (served === undefined) refuse(response, service.unknownMethod(rpcPath));
      else void serve(served, service.options, { request, response }, asked, options);
    }
  };
}

async function serve(
  { method, meter }: ServedMethod,
  { mapError, receiveBytesMax }: GrpcService["options"],
  { request, response }: { readonly request: HttpRequest; readonly response: HttpResponse },
  admitted: HttpRequest,
  { pool, requestTimeoutMs, refusedName }: GatewayOptions,
): Promise<void> {
  const { AnswerText, messagesOf, readRequests } = await import("./conversion.js");
  const { input, output } = messagesOf(method.path);
  const account = accountOf(admitted.socket);
  const call = new JsonCall<unknown>(request, response, {
    textOf: (answer, frame) => {
      const encoded = answer instanceof LongMessage ? answer : method.encode(answer);
      const parts = encoded instanceof Uint8Array ? [encoded] : encoded;
      call.countSent(parts instanceof LongMessage ? parts.bytes : partsBytes(parts));
      if (!(parts instanceof LongMessage)) account.note(partsBytes(parts));
      return new AnswerText(output, parts, frame, pool);
    },
    mapError,
    meter,
    account,
    requestTimeoutMs,
    admitted,
    refusedName,
  });
  if (call.connection !== undefined) call.connection.protocol = admitted.openWebSocket ? "websocket" : "json";
  const decode = (bytes: Uint8Array): unknown => {
    checkMessageSize(bytes.length, receiveBytesMax);
    call.countReceived(bytes.length);
    return decoded(method, bytes);
  };
  const body = new Tally(account, MemoryUse.Requests);
  let hasAsked = false;
  // While a long body waits for its reservation, the rest stays in the socket.
  const turnOfBody = (bytes: number, wholeBytes: number): Promise<void> | undefined => {
    if (hasAsked || bytes < limits.reservationBytesMin || !account.isCongested) return undefined;
    hasAsked = true;
    return call.reserve(copiesOfText * Math.max(bytes, wholeBytes));
  };
  const admit = (): void => {
    if (account.isRefused && !method.essential) throw account.refusal();
  };
  const hold = (bytes: number): Promise<void> | undefined => {
    body.set(bytes);
    // The conversion takes several times the bytes, and many seconds for a long list. A client that only half-closes cancels its call too.
    if (call.cancelled && bytes >= limits.reservationBytesMin && account.pressure !== Pressure.None)
      throw cancelledStatus();
    if (bytes > limits.largeAccountBytes && !account.isClosed) admit();
    return turnOfBody(bytes, Number(request.headers["content-length"]) || 0);
  };
  // Its length is unknown, so it takes the turn of the longest request. A short one would hold up others for nothing.
  request.holdMessage = (bytes) =>
    bytes > limits.largeAccountBytes ? turnOfBody(bytes, receiveBytesMax) : undefined;
  const requests = readRequests(request, input, textBytesPerByte * receiveBytesMax, hold, account, call);
  meter.started.add();
  try {
    call.begin();
    admit();
    await run(method, call, { requests, decode });
  } catch (error) {
    call.fail(error);
  } finally {
    // Discard the unread rest of the body, which comes before the connection's next request. If the connection is
    // broken, there is no next request.
    requests
      .return(undefined)
      .finally(() => body.set(0))
      .then(
        () => request.resume(),
        () => undefined,
      );
  }
}

interface Requests {
  readonly requests: AsyncGenerator<Uint8Array>;
  readonly decode: (bytes: Uint8Array) => unknown;
}

async function run(
  method: RpcMethod,
  call: JsonCall<unknown>,
  { requests, decode }: Requests,
): Promise<void> {
  if (method.kind === "bidi") {
    call.beginStream();
    const takeEach = async (reserver: RequestTaker<unknown>): Promise<void> => {
      for await (const bytes of requests) await reserver.take(decode(bytes));
    };
    await method.handle({ takeEach }, call, call);
    call.finish();
    return;
  }
  const first = await requests.next();
  // An empty body is a request with default values.
  const request = decode(first.done === true ? emptyBytes : first.value);
  if (method.kind === "unary") {
    // The client may have left long ago. The end of its connection is read only after its request.
    if (processLoop.samples.wasFrozen) await socketsRead();
    else call.isHalfClosed = call.cancelled;
    const handle = () => method.handle(request, call);
    call.answer(await runWithEndListener(handle, (_error, answer) => call.hold(answer)));
  } else {
    call.beginStream();
    await method.handle(request, call, call);
    call.finish();
  }
}

/** Decodes a valid protobuf message, which a method may still refuse: a transaction may be nested too deeply. */
function decoded(method: RpcMethod, bytes: Uint8Array): unknown {
  try {
    return method.decode(bytes);
  } catch (error) {
    throw decodeFailure(error, "grpc: error unmarshalling request");
  }
}
