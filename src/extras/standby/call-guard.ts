/**
 * Guards the calls of a cluster that does not take writes, because it follows another one or has handed over to it. It refuses what only the other
 * one can answer: writes, renewals of leases and linearizable reads. A standby serves watches and all other reads.
 *
 * When a cluster hands over, calls that last end too, and their clients go on at the other one. Writes that were on their way are refused
 * when they are applied (core/apply/standby.ts).
 */

import { StoreError, storeError } from "../../base/etcd/errors.js";
import { Later } from "../../base/later.js";
import type { Standby } from "../../core/apply/standby.js";
import type { Caller } from "../../core/auth/caller.js";
import { isTxnSerializable } from "../../core/mvcc/checks.js";
import type { RangeRequest, TxnRequest } from "../../core/mvcc/requests.js";
import type { Clock } from "../../core/ports/clock.js";
import type { MethodPath } from "../../gen/descriptors.js";
import type { CallContext, RequestStream, ResponseSink } from "../../http2/rpc.js";
import type { Member, Requests } from "../../member/contract.js";
import { wantsLeader } from "../../net/api/leader-loss.js";
import type { Received } from "../../net/api/received.js";
import type { Admit, Renew, ServiceMethod } from "../../net/api/service.js";
import { OpenCalls } from "./open-calls.js";
import { isGoClient, Refusals } from "./refusals.js";

export interface CallGuardDeps {
  readonly clock: Clock;
  readonly standby: () => Standby | undefined;
  /** The clusters that this one may be about to follow; undefined: it knows that it follows none. */
  readonly awaited: () => readonly string[] | undefined;
  /** A standby that hears nothing for so long, ms, has lost the first cluster. */
  readonly silentMsMax: number;
}

export class CallGuard {
  private readonly calls = new OpenCalls<ServiceMethod>();
  private readonly refusals: Refusals;
  private wasClosed = false;
  private closedAtMs = 0;
  private wasLost = false;
  /** When the first cluster was last heard, on the monotonic clock, and what it said then. Undefined while this one follows none. */
  private heard: { readonly atMs: number; readonly timeMs: number } | undefined;

  constructor(private readonly deps: CallGuardDeps) {
    this.refusals = new Refusals(deps.clock);
  }

  /** Why this cluster takes no writes; undefined if it does. */
  get refusal(): StoreError | undefined {
    const standby = this.deps.standby();
    const awaited = this.deps.awaited();
    if (standby === undefined || (awaited === undefined && !standby.isClosed)) return undefined;
    return standby.elsewhere(awaited);
  }

  /** To be called from time to time. */
  look(): void {
    const { isClosed } = this;
    const isLost = this.hearsNothing();
    const { wasClosed, wasLost } = this;
    this.wasClosed = isClosed;
    this.wasLost = isLost;
    if (isClosed && !wasClosed) {
      this.closedAtMs = this.deps.clock.monotonicMs();
      this.endCalls();
    }
    // As a member does without a leader. It would keep these clients from the newest state.
    if (isLost && !wasLost)
      this.calls.end((call) => (wantsLeader(call) ? storeError("NoLeader") : undefined));
  }

  wrapRequests(requests: Requests): Requests {
    return {
      propose: (field, body, caller) => {
        this.deps.standby()?.checkOpen(field, body, this.deps.awaited());
        return requests.propose(field, body, caller);
      },
      linearize: (caller) => requests.linearize(caller),
    };
  }

  /** Calls that have nothing to do with the store pass, so that operators reach the cluster. */
  wrapMethod(method: ServiceMethod, member: Member): ServiceMethod {
    const isOfStore = method.keys !== undefined || method.path.startsWith("/etcdserverpb.Lease/");
    if (!isOfStore) return method;
    switch (method.kind) {
      case "unary":
        return this.wrapUnary(method, member);
      case "serverStream": {
        const needsFirst = newestOf(method);
        return {
          ...method,
          handle: async (
            request: unknown,
            caller: Caller,
            call: CallContext,
            sink: ResponseSink<unknown>,
          ) => {
            this.check(method, call, needsFirst(request));
            return this.calls.hold(call, method, method.handle(request, caller, call, sink));
          },
        };
      }
      case "bidi":
        return this.wrapBidi(method);
    }
  }

  private wrapUnary(method: Extract<ServiceMethod, { kind: "unary" }>, member: Member): ServiceMethod {
    const needsFirst = newestOf(method);
    return {
      ...method,
      handle: (request: unknown, caller: Caller, call: CallContext, renew: Renew<unknown>) => {
        const needsIt = needsFirst(request);
        if (needsIt && this.refusal !== undefined && isHealthCheck(method, request, call))
          return member.requests.linearize(caller).then(() => {
            throw storeError("PermissionDenied");
          });
        this.check(method, call, needsIt);
        const handle = () => method.handle(request, caller, call, renew);
        // A cluster that never had a standby pays nothing for what follows.
        if (this.deps.standby()?.histories.length === 0) return handle();
        // A write may be refused after it was let in.
        const answer = failingAs(handle, (error) =>
          this.isClosed && isPrecondition(error) ? this.turnAway(error, method, call) : error,
        );
        // Calls of the lock and election services wait for other clients.
        return method.failsAsClient ? this.calls.hold(call, method, answer as Promise<unknown>) : answer;
      },
    };
  }

  private wrapBidi(method: Extract<ServiceMethod, { kind: "bidi" }>): ServiceMethod {
    const needsFirst = newestOf(method)(undefined);
    return {
      ...method,
      handle: async (
        requests: RequestStream<unknown>,
        admit: Admit<unknown>,
        call: CallContext,
        sink: ResponseSink<unknown>,
      ) => {
        // A watch at a cluster that follows nobody would stay silent.
        this.check(method, call, needsFirst || this.deps.standby()?.follows !== true);
        if (this.wasLost && wantsLeader(call)) throw storeError("NoLeader");
        return this.calls.hold(call, method, method.handle(requests, admit, call, sink));
      },
    };
  }

  /** Errors: if this cluster cannot answer the call. `needsFirst`: only the one with the writes can. */
  private check(method: ServiceMethod, call: CallContext, needsFirst: boolean): void {
    const { refusal } = this;
    if (refusal === undefined) return;
    if (needsFirst) throw this.turnAway(refusal, method, call);
    const { isPartial = false, others = [] } = this.deps.standby() ?? {};
    if (isPartial && method.keys !== undefined) throw notReady(others);
  }

  private endCalls(): void {
    const { refusal } = this;
    if (refusal === undefined) return;
    this.calls.end((call, method) => this.turnAway(refusal, method, call));
  }

  /** Returns the error for the client, which connects again: its name for the server may lead to another place by now. */
  private turnAway(refusal: StoreError, method: ServiceMethod, call: CallContext): unknown {
    // This may be the first call after the hand-over.
    this.look();
    const closedMs = this.deps.clock.monotonicMs() - this.closedAtMs;
    return this.refusals.turnAway(refusal, method, call, closedMs);
  }

  private get isClosed(): boolean {
    return this.deps.standby()?.isClosed === true;
  }

  private hearsNothing(): boolean {
    const { clock, standby: standbyNow, silentMsMax } = this.deps;
    const standby = standbyNow();
    if (standby?.follows !== true) {
      this.heard = undefined;
      return false;
    }
    const atMs = clock.monotonicMs();
    const { timeMs } = standby.place;
    if (this.heard?.timeMs !== timeMs) this.heard = { atMs, timeMs };
    return atMs - this.heard.atMs > silentMsMax;
  }
}

type Question = (request: never) => boolean;

const never = (): boolean => false;

/** Calls that need a member with a vote, and that a standby can answer from its own store. */
const answered: ReadonlyMap<MethodPath, Question> = new Map<MethodPath, Question>([
  ["/etcdserverpb.Watch/Watch", () => true],
  ["/etcdserverpb.Lease/LeaseLeases", () => true],
  [
    "/etcdserverpb.KV/Txn",
    ({ message }: { readonly message: TxnRequest | StoreError }) =>
      message instanceof StoreError || isTxnSerializable(message),
  ],
]);

/** Tells the requests that need the newest state, or the leader that counts the time of leases: those that need a vote. */
function newestOf({ path, needs: { voter } }: ServiceMethod): (request: unknown) => boolean {
  const isAnswered = answered.get(path) as ((request: unknown) => boolean) | undefined;
  if (isAnswered !== undefined) return (request) => !isAnswered(request);
  if (typeof voter === "function") return voter;
  return voter ? () => true : never;
}

function notReady(others: readonly string[]): StoreError {
  const text = `etcdserver: this standby is still taking over the store of ${others.join(",")}`;
  return new StoreError({ code: "Other", status: "Unavailable", text });
}

/**
 * True for the read by which `etcdctl endpoint health` asks whether a member takes part in its cluster. It takes PermissionDenied for a yes,
 * and this is the truth: the member does, but nobody may read the newest state here.
 */
function isHealthCheck({ path }: ServiceMethod, request: unknown, call: CallContext): boolean {
  if (path !== "/etcdserverpb.KV/Range" || !isGoClient(call)) return false;
  const { key, rangeEnd } = (request as Received<RangeRequest>).message;
  return rangeEnd.length === 0 && key.length === 6 && String.fromCharCode(...key) === "health";
}

/** True for the error of a write that came too late. */
function isPrecondition(error: unknown): error is StoreError {
  return (
    error instanceof StoreError && error.detail.code === "Other" && error.shown[0] === "FailedPrecondition"
  );
}

/** Does the work and returns its result. An error that it has, now or later, is replaced by `shown(error)`. */
function failingAs<Result>(work: () => Result, shown: (error: unknown) => unknown): Result {
  const fail = (error: unknown): never => {
    throw shown(error);
  };
  let result: Result;
  try {
    result = work();
  } catch (error) {
    return fail(error);
  }
  if (result instanceof Promise) return result.catch(fail) as Result;
  if (!(result instanceof Later)) return result;
  const passed = new Later<unknown>();
  result.settle({
    resolve: (value) => passed.resolve(value),
    reject: (error) => passed.reject(shown(error)),
  });
  return passed as Result;
}
