/**
 * The real router, policy and forwarder of each simulated member, with the real rows. Only the handlers, which a client supplies, and the
 * connections between members are simulated.
 */
import { bytesToLatin1, emptyBytes, latin1ToBytes } from "../../../src/base/bytes.js";
import { StoreError } from "../../../src/base/etcd/errors.js";
import { Histogram, MetricRegistry } from "../../../src/base/etcd/metrics.js";
import { silentLogger } from "../../../src/base/logger.js";
import { RequestTimes } from "../../../src/core/apply/request-times.js";
import type { Caller } from "../../../src/core/auth/caller.js";
import type { MethodPath } from "../../../src/gen/descriptors.js";
import type { CallMetadata, GrpcChannel } from "../../../src/http2/client/client.js";
import {
  type CallContext,
  type RequestStream,
  type RpcMethod,
  RpcStatus,
  StatusCode,
} from "../../../src/http2/rpc.js";
import { toRpcStatus } from "../../../src/net/api/error-table.js";
import { kvMethods } from "../../../src/net/api/kv/kv.js";
import { leaseMethods } from "../../../src/net/api/lease/lease.js";
import { refusedStatus } from "../../../src/net/api/routing/clients.js";
import { DegradedPolicy } from "../../../src/net/api/routing/degraded.js";
import { ForwardedCall } from "../../../src/net/api/routing/forwarded.js";
import { Forwarder } from "../../../src/net/api/routing/forwarder.js";
import { Router } from "../../../src/net/api/routing/router.js";
import { accepted } from "../../../src/net/api/routing/streams.js";
import type { ServiceMethod } from "../../../src/net/api/service.js";
import type { Dice } from "../../support/dice.js";
import { patientCall } from "../../support/fakes/callers.js";
import type { Sabotage } from "../../support/planted/sabotage.js";
import { Violation } from "../checks/violation.js";
import type { LeaseClientDeps } from "../clients/lease-clients.js";
import type { MemberProcess } from "./member-process.js";
import type { Network } from "./network.js";
import { electionTicks, heartbeatMs, type Running } from "./process.js";

export interface MemberRoutersDeps extends Pick<LeaseClientDeps, "scheduler" | "coverage" | "processes"> {
  readonly network: Network;
  readonly sabotage: Pick<Sabotage, "routing">;
  readonly dice: Dice;
}

export interface Work {
  /** Unique. It is the request on the wire. */
  readonly text: string;
  readonly path: MethodPath;
  /** Does the work at the member that serves it. */
  readonly serve: (running: Running, caller: Caller) => PromiseLike<unknown>;
}

/** The answer to a forwarded write was lost. A read would then wait at the degraded member, which takes a second fault to excuse. */
export const brokenConnection = new RpcStatus(StatusCode.Unavailable, "the connection broke");
const breakChance = 0.25;
const times = new RequestTimes(() => new Histogram([]));
const ofGo: CallMetadata = { "client-api-version": "3.7" };

const encodeRequest = ({ work }: { readonly work: Work }): Uint8Array => latin1ToBytes(work.text);

interface Front {
  readonly router: Router;
  readonly methods: readonly RpcMethod[];
}

export class MemberRouters {
  private readonly fronts = new WeakMap<Running, Front>();
  private readonly works = new Map<string, Work>();
  /** The calls that are at the member to which they were forwarded. */
  private readonly forwarded = new WeakMap<MemberProcess, Set<string>>();

  constructor(private readonly deps: MemberRoutersDeps) {}

  /** One attempt of a Go client. Resolves with its failure, if any. */
  send(work: Work, process: MemberProcess): Promise<RpcStatus | undefined> {
    this.works.set(work.text, work);
    const method = this.frontOf(process).methods.find(({ path }) => path === work.path)!;
    return invoke(method, latin1ToBytes(work.text), ofGo);
  }

  private frontOf(process: MemberProcess): Front {
    const running = process.running!;
    const known = this.fronts.get(running);
    if (known !== undefined) return known;
    const { clock } = process;
    const { member, health } = running;
    const connect = async (id: string) => this.connect(process, BigInt(id));
    const forwarder = new Forwarder(
      { byCertificate: false, patienceMs: 0, timers: { heartbeatMs, electionTicks } },
      { clock, log: silentLogger, connect, introduction: () => ({}) },
    );
    const policy = new DegradedPolicy(
      { requestTimeoutMs: 7_000 },
      { health, gate: member.gate, refusesCalls: () => false, clock, forwarder },
    );
    const rows = [
      ...kvMethods(member, { txnOpsMax: 128 }, { clock, times, rangeTimes: times }),
      ...leaseMethods(member, { ttlSecondsMin: 1 }),
    ]
      .filter(({ kind }) => kind !== "serverStream")
      .map((row) => (row.kind === "bidi" ? { ...row, encodeRequest } : row));
    this.deps.sabotage.routing({ policy, rows });
    const router = new Router([policy], { clock, registry: new MetricRegistry() });
    const front = {
      router,
      methods: router.routed(
        rows,
        rows.map((row) => this.handlerOf(row, running)),
      ),
    };
    this.fronts.set(running, front);
    return front;
  }

  private handlerOf({ kind, path }: ServiceMethod, running: Running): RpcMethod {
    const decode = (bytes: Uint8Array) => ({ message: {}, work: this.works.get(bytesToLatin1(bytes))! });
    type Request = ReturnType<typeof decode>;
    const handle = async ({ work }: Request, oneStepCall: CallContext | undefined): Promise<void> => {
      await work.serve(running, { ...running.services.callerOf("root"), oneStepCall });
    };
    const common = { path, decode, encode: () => emptyBytes };
    if (kind === "unary") return { ...common, kind, handle };
    const take = (request: Request) => handle(request, undefined);
    return {
      ...common,
      kind: "bidi",
      handle: (requests: RequestStream<Request>) => requests.takeEach({ take }),
    };
  }

  private connect(from: MemberProcess, id: bigint): GrpcChannel {
    const { scheduler, network, coverage, dice } = this.deps;
    const to = this.deps.processes().find(({ machine }) => machine.id === id);
    if (to?.running === undefined) throw refusedStatus("nothing listens");
    const here = this.forwarded.getOrInsert(to, new Set());
    const openStream: GrpcChannel["openStream"] = (path, metadata, events) => {
      const answer = (failure: RpcStatus | undefined): void => {
        if (failure === undefined) events.onMessage(emptyBytes);
        events.onEnd(failure ?? new RpcStatus(StatusCode.Ok, ""));
      };
      const write = (request: Uint8Array): boolean => {
        const text = bytesToLatin1(request);
        if (this.forwarded.get(from)?.has(text))
          throw new Violation("one hop", `${text} was forwarded twice`);
        coverage.hit("degraded/call forwarded");
        if (!network.reaches(from.machine.id, to.machine.id)) return true;
        scheduler.after(network.conditions.delayUs, to, async () => {
          if (to.running === undefined) return;
          here.add(text);
          const method = this.frontOf(to).router.forwarded(
            path,
            (call) => new ForwardedCall(call, true),
            1_000,
          )!;
          const failure = await invoke(method, request, metadata);
          here.delete(text);
          scheduler.after(network.conditions.delayUs, from, () =>
            answer(path.endsWith("/Put") && dice.chance(breakChance) ? brokenConnection : failure),
          );
        });
        return true;
      };
      // A stream sends its request once the target has accepted it.
      if (path.endsWith("/LeaseKeepAlive") && network.reaches(from.machine.id, to.machine.id))
        scheduler.after(2 * network.conditions.delayUs, from, () => events.onMessage(accepted));
      return { write, end: () => {}, pause: () => {}, resume: () => {}, cancel: () => {} };
    };
    const channel = {
      get closed() {
        return to.running === undefined;
      },
      ...{ openStream, unary: async () => emptyBytes, close: () => {}, drain: () => {} },
    };
    return channel as unknown as GrpcChannel;
  }
}

/** Resolves with the status of a failure. An unexpected one rejects, which ends the run. */
function invoke(
  method: RpcMethod,
  bytes: Uint8Array,
  metadata: CallMetadata,
): Promise<RpcStatus | undefined> {
  return new Promise<unknown>((resolve, abort) => {
    const call: CallContext = { ...patientCall, metadata: (key) => metadata[key], abort };
    const request = method.decode(bytes);
    const sink = { write: () => true, drained: () => Promise.resolve() };
    const requests: RequestStream<unknown> = { takeEach: async (taker) => taker.take(request) };
    const handled =
      method.kind === "bidi" ? method.handle(requests, call, sink) : method.handle(request, call, sink);
    Promise.resolve(handled).then(resolve, abort);
  }).then(
    () => undefined,
    (error: unknown) => {
      if (!(error instanceof StoreError || error instanceof RpcStatus)) throw error;
      return toRpcStatus(error, () => {});
    },
  );
}
