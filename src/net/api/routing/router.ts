/**
 * Stands before the methods of the client API, and serves, forwards or redirects each call (decide.ts). It comes before every check of the
 * caller, so permissions, limits and the audit log see a call once, at the member that serves it.
 */
import { assert } from "../../../base/assert.js";
import { copyBytes, emptyBytes } from "../../../base/bytes.js";
import { Later } from "../../../base/later.js";
import { decodeFailure } from "../../../http2/grpc-call.js";
import { newMemory } from "../../../http2/grpc-framing.js";
import type {
  BidiMethod,
  CallContext,
  RequestStream,
  ResponseSink,
  RpcMethod,
  ServerStreamMethod,
  UnaryMethod,
} from "../../../http2/rpc.js";
import type { ServiceMethod } from "../service.js";
import type { Detour } from "./detour.js";
import { greetingPath, originalPath } from "./forwarded.js";
import { Journey, type JourneyDeps, type Plan } from "./journey.js";
import { isRepeatable, isRouted, needOf } from "./needs.js";
import { onlyResponse } from "./relay.js";
import { StreamJourney } from "./stream-journey.js";
import { accepted } from "./streams.js";

/** Returns a forwarded call as its client has made it. Throws the error for a member that may not forward it. */
export type AdmitForwarded = (call: CallContext, row: ServiceMethod) => CallContext | Promise<CallContext>;

/** A response of another member. */
class Relayed {
  constructor(readonly bytes: Uint8Array) {}
}

type Sink = ResponseSink<unknown>;
type Unary = UnaryMethod<unknown, unknown>;
type ServerStream = ServerStreamMethod<unknown, unknown>;
type Bidi = BidiMethod<unknown, unknown>;

interface Entry<Method = RpcMethod> {
  readonly row: ServiceMethod;
  readonly method: Method;
  readonly isForwarded: boolean;
}

export class Router {
  /** True while no detour is active: all that the call of a healthy member reads. */
  private isPlain = true;
  private readonly entries = new Map<string, Entry>();
  private readonly deps: JourneyDeps;

  constructor(detours: readonly Detour[], deps: Pick<JourneyDeps, "clock" | "registry">) {
    this.deps = { detours, reviews: new Set(), clock: deps.clock, registry: deps.registry };
    for (const detour of detours) detour.onChange(() => this.review());
    this.review();
  }

  /** Returns `methods` behind the router. `rows`: their declarations, in the same order. */
  routed(rows: readonly ServiceMethod[], methods: readonly RpcMethod[]): readonly RpcMethod[] {
    return methods.map((method, at) => {
      const row = rows[at]!;
      assert(row.path === method.path, "each method has its row");
      if (isRouted(row) || row.path === greetingPath)
        this.entries.set(row.path, { row, method, isForwarded: true });
      return isRouted(row) ? this.front({ row, method, isForwarded: false }) : method;
    });
  }

  /** The method for a forwarded call with this path; undefined if there is none. `requestBytesMax`: as for clients. */
  forwarded(path: string, admit: AdmitForwarded, requestBytesMax: number): RpcMethod | undefined {
    const entry = this.entries.get(originalPath(path) ?? "");
    if (entry === undefined) return undefined;
    const front = { ...this.front(entry), path, requestBytesMax };
    switch (front.kind) {
      case "unary":
        return {
          ...front,
          borrowsRequest: false,
          handle: async (request: Uint8Array, call: CallContext) =>
            front.handle(request, await admit(call, entry.row)),
        };
      case "serverStream":
        return {
          ...front,
          handle: async (request: Uint8Array, call: CallContext, sink: Sink) =>
            front.handle(request, await admit(call, entry.row), sink),
        };
      case "bidi":
        return {
          ...front,
          memory: newMemory,
          handle: async (requests: RequestStream<unknown>, call: CallContext, sink: Sink) =>
            front.handle(requests, await admit(call, entry.row), sink),
        };
    }
  }

  private review(): void {
    this.isPlain = this.deps.detours.every(({ isActive }) => !isActive);
    for (const review of [...this.deps.reviews]) review();
  }

  /** A single request is decoded by the handler, because a forwarded call needs its bytes. */
  private front(entry: Entry): RpcMethod {
    const { row, method } = entry;
    const encode = (response: unknown) =>
      response instanceof Relayed ? response.bytes : method.encode(response);
    const codec = { decode: (bytes: Uint8Array) => bytes, encode };
    switch (method.kind) {
      case "unary": {
        const own = { ...entry, method };
        const routed = (bytes: Uint8Array, call: CallContext) => this.unary(own, bytes, call);
        const handle = (bytes: Uint8Array, call: CallContext) =>
          this.isPlain && call.way === "grpc"
            ? method.handle(decoded(method, bytes), call)
            : routed(bytes, call);
        return { ...method, ...codec, handle: lasts(row) ? routed : handle };
      }
      case "serverStream":
        return {
          ...method,
          ...codec,
          handle: async (bytes: Uint8Array, call: CallContext, sink: Sink) =>
            this.serverStream({ ...entry, method }, bytes, call, sink),
        };
      case "bidi":
        return {
          ...method,
          encode,
          handle: (requests: RequestStream<unknown>, call: CallContext, sink: Sink) =>
            this.bidi({ ...entry, method }, requests, call, sink),
        };
    }
  }

  private unary(entry: Entry<Unary>, borrowed: Uint8Array, call: CallContext): unknown {
    const { row, method } = entry;
    // After a late refusal, a call is forwarded or served again only in these cases.
    const mayBeNeeded =
      call.way === "json" || this.deps.detours.some(({ isActive, target }) => isActive && target);
    const bytes = method.borrowsRequest && mayBeNeeded ? copyBytes(borrowed) : borrowed;
    const request = decoded(method, bytes);
    const journey = this.journey(entry, call, bytes, request);
    const isLost = bytes === borrowed && method.borrowsRequest === true;
    if (!lasts(row) && journey.plan() === undefined) {
      return orElse(
        () => method.handle(request, call),
        (error) => {
          if (!journey.isLateRefusal(error)) throw error;
          return isLost ? journey.redirectOr(error) : this.travel(entry, journey, request);
        },
      );
    }
    if (!isLost) return this.travel(entry, journey, request);
    const kept = copyBytes(bytes);
    const again = decoded(method, kept);
    return this.travel(entry, this.journey(entry, call, kept, again), again);
  }

  private travel({ row, method }: Entry<Unary>, journey: Journey, request: unknown): Promise<unknown> {
    return journey.run<unknown>({
      serve: () => serveOne(row, journey, () => method.handle(request, journey.routed.call)),
      forward: async (plan) =>
        new Relayed(await onlyResponse((sink) => forwardOne(row, journey, plan, sink))),
      isRepeatable: isRepeatable(row, request),
    });
  }

  private serverStream(
    entry: Entry<ServerStream>,
    bytes: Uint8Array,
    call: CallContext,
    sink: Sink,
  ): Promise<void> {
    const { row, method } = entry;
    const request = decoded(method, bytes);
    if (this.isPlain && !lasts(row)) return method.handle(request, call, sink);
    const journey = this.journey(entry, call, bytes, request);
    return journey.run({
      serve: () => serveOne(row, journey, () => method.handle(request, call, sink)),
      forward: (plan) => forwardOne(row, journey, plan, relayingTo(sink)),
      // The client may have a part of the answer.
      isRepeatable: false,
    });
  }

  private bidi(
    entry: Entry<Bidi>,
    requests: RequestStream<unknown>,
    call: CallContext,
    sink: Sink,
  ): Promise<void> {
    const { row, method, isForwarded } = entry;
    assert(row.kind === "bidi" && row.encodeRequest !== undefined, "a routed stream encodes its requests");
    return new StreamJourney(this.journey(entry, call, emptyBytes, undefined), {
      requests,
      serve: (switched) => {
        if (isForwarded) sink.write(new Relayed(accepted));
        return method.handle(switched, call, sink);
      },
      encodeRequest: row.encodeRequest,
      sink: relayingTo(sink),
    }).run();
  }

  private journey(
    { row, isForwarded }: Entry<unknown>,
    call: CallContext,
    bytes: Uint8Array,
    request: unknown,
  ): Journey {
    return new Journey(
      { method: row, call, need: needOf(row, request), request: bytes, isForwarded },
      this.deps,
    );
  }
}

/** Calls of the lock and election services wait for other clients. */
function lasts(row: ServiceMethod): boolean {
  return row.failsAsClient === true;
}

async function serveOne<Result>(
  row: ServiceMethod,
  journey: Journey,
  handle: () => Result,
): Promise<Awaited<Result>> {
  if (!lasts(row)) return await handle();
  const review = (): void => {
    const error = journey.interruption();
    if (error !== undefined) journey.routed.call.abort(error);
  };
  return await journey.reviewing(review, handle());
}

async function forwardOne(
  row: ServiceMethod,
  journey: Journey,
  plan: Plan,
  sink: ResponseSink<Uint8Array>,
): Promise<void> {
  const forwarding = await journey.open(plan, sink);
  const ended = forwarding.relayed.only(journey.routed.request);
  return lasts(row) ? journey.reviewing(() => journey.recall(plan, forwarding), ended) : ended;
}

function relayingTo(sink: Sink): ResponseSink<Uint8Array> {
  return { write: (bytes) => sink.write(new Relayed(bytes)), drained: () => sink.drained() };
}

function decoded(method: Pick<RpcMethod, "decode" | "kind">, bytes: Uint8Array): unknown {
  try {
    return method.decode(bytes);
  } catch (error) {
    const isUnary = method.kind === "unary";
    throw decodeFailure(
      error,
      isUnary ? "grpc: error unmarshalling request" : "grpc: failed to unmarshal the received message",
    );
  }
}

/** Returns the result of `work`. If that fails, now or later, the result of `instead` replaces it. */
function orElse(work: () => unknown, instead: (error: unknown) => Promise<unknown>): unknown {
  let result: unknown;
  try {
    result = work();
  } catch (error) {
    return instead(error);
  }
  if (result instanceof Promise) return result.catch(instead);
  if (!(result instanceof Later)) return result;
  const passed = new Later<unknown>();
  result.settle({
    resolve: (value) => passed.resolve(value),
    reject: (error) => passed.resolve(Promise.reject(error).catch(instead)),
  });
  return passed;
}
