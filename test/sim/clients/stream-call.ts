/**
 * One call of a streaming service at a simulated member. Requests and answers are bytes. They arrive in order and with a
 * delay, like in an HTTP/2 stream. Answers that the client has not read fill a window. When it is full, the service gets
 * back-pressure. The service itself (api/) is the real one.
 */

import { concatBytes, copyBytes } from "../../../src/base/bytes.js";
import { StoreError } from "../../../src/base/etcd/errors.js";
import { type CallContext, RpcStatus, StatusCode } from "../../../src/http2/rpc.js";
import { unlimitedAccount } from "../../../src/memory/budget.js";
import { requestStream } from "../../support/fakes/request-stream.js";
import type { MemberProcess } from "../machine/member-process.js";
import type { Running } from "../machine/process.js";
import type { AnyStream } from "../machine/services.js";
import type { Scheduler } from "../scheduler.js";
import type { Trace } from "../trace.js";

/** An answer, with the state of its member at the time of the write. */
export interface Written {
  readonly bytes: Uint8Array;
  /** Revision of the newest compaction that the member had applied. */
  readonly compacted: number;
  /** Index of the last entry that the member had applied. */
  readonly applied: number;
  /** The service wrote this answer although it had back-pressure. */
  readonly whileBehind: boolean;
}

/** How the bytes of a call travel. Each way keeps their order. */
export interface Route {
  toMember(bytes: number, arrive: () => void): void;
  toClient(bytes: number, arrive: () => void): void;
}

export interface StreamCallDeps {
  readonly route: Route;
  readonly trace: Trace;
  /** Called when the client reads an answer. */
  readonly received: (answer: Written) => void;
  /** Called when the member ended the call. `error` is undefined if it succeeded. */
  readonly ended: (error: StoreError | RpcStatus | undefined) => void;
}

/** Time that a request or an answer needs to arrive. */
const hopUs = 150;

/** For a client that is near its members. */
export function nearRoute(scheduler: Scheduler, process: MemberProcess): Route {
  return {
    toMember: (_, arrive) => scheduler.after(hopUs, process, arrive),
    toClient: (_, arrive) => scheduler.after(hopUs, undefined, arrive),
  };
}

export class StreamCall implements CallContext {
  readonly account = unlimitedAccount;
  readonly way = "grpc";
  readonly peer = "simulated";
  /** Counts only while authentication is on. */
  certificateCommonName: string | undefined = "root";
  readonly timeoutMs = undefined;
  cancelled = false;
  private readonly requests: Uint8Array[] = [];
  private readonly arrived: Uint8Array[] = [];
  private wakeService: () => void = () => {};
  private readonly answers: Written[] = [];
  private unread: Written[] = [];
  private reading = true;
  private windowUsed = 0;
  private roomWaiter: { readonly resolve: () => void; readonly reject: (error: unknown) => void } | undefined;
  private readonly cancelListeners: (() => void)[] = [];
  private left = false;
  private hasEnded = false;

  constructor(
    readonly process: MemberProcess,
    private readonly options: { readonly windowBytes: number },
    private readonly deps: StreamCallDeps,
  ) {}

  /** Opens the call at its member, which must be running. */
  start(methodOf: (running: Running) => AnyStream): void {
    this.atMember(() => {
      const method = methodOf(this.process.running!);
      const sink = {
        write: (response: unknown) => this.write(method.encode(response)),
        drained: () => this.drained(),
      };
      // An unexpected failure becomes an unhandled rejection, which ends the run.
      method.handle(requestStream(this.incoming(method)), this, sink).then(
        () => this.ended(undefined),
        (error: unknown) => {
          if (!(error instanceof StoreError || error instanceof RpcStatus)) throw error;
          this.ended(error);
        },
      );
    });
  }

  /** Sends a request. */
  send(bytes: Uint8Array): void {
    this.requests.push(bytes);
    this.deps.route.toMember(bytes.length, () => {
      this.arrived.push(this.requests.shift()!);
      this.wakeService();
    });
  }

  /** The client stops reading until `read` is called. */
  pauseReading(): void {
    this.reading = false;
  }

  read(): void {
    this.reading = true;
    const { unread } = this;
    this.unread = [];
    for (const answer of unread) this.take(answer);
  }

  /** The client cancels the call. It receives nothing more, and the service is notified. */
  leave(): void {
    this.left = true;
    this.atMember(() => this.cancel());
  }

  /** There are no names here that could lead to another server. */
  reserve(): undefined {}

  sendAway(): void {}

  abort(cause: unknown): void {
    if (!(cause instanceof StoreError || cause instanceof RpcStatus)) throw cause;
    this.ended(cause);
    this.cancel();
  }

  metadata(): undefined {
    return undefined;
  }

  onCancel(listener: () => void): void {
    if (this.cancelled) listener();
    else this.cancelListeners.push(listener);
  }

  private cancel(): void {
    this.cancelled = true;
    this.roomWaiter?.reject(new RpcStatus(StatusCode.Canceled, "context canceled"));
    this.roomWaiter = undefined;
    for (const listener of this.cancelListeners.splice(0)) listener();
    this.wakeService();
  }

  private atMember(action: () => void): void {
    this.deps.route.toMember(0, action);
  }

  private ended(error: StoreError | RpcStatus | undefined): void {
    if (this.left || this.hasEnded || !this.process.alive) return;
    this.hasEnded = true;
    this.deps.route.toClient(0, () => {
      if (!this.left) this.deps.ended(error);
    });
  }

  private async *incoming(method: AnyStream): AsyncIterable<unknown> {
    while (!this.cancelled) {
      const next = this.arrived.shift();
      if (next !== undefined) yield method.decode(next);
      else {
        await new Promise<void>((resolve) => {
          this.wakeService = resolve;
        });
      }
    }
  }

  private write(encoded: Uint8Array | readonly Uint8Array[]): boolean {
    const bytes = encoded instanceof Uint8Array ? copyBytes(encoded) : concatBytes(encoded);
    const { route, trace } = this.deps;
    trace.bytes(bytes);
    const { state, applied } = this.process.running!.core;
    const compacted = state.mvcc.compactedRevision;
    this.answers.push({ bytes, compacted, applied, whileBehind: this.roomWaiter !== undefined });
    this.windowUsed += bytes.length;
    route.toClient(bytes.length, () => this.arriveAtClient());
    return this.hasRoom;
  }

  private get hasRoom(): boolean {
    return this.windowUsed < this.options.windowBytes;
  }

  private drained(): Promise<void> {
    return new Promise((resolve, reject) => {
      this.roomWaiter = { resolve, reject };
    });
  }

  private arriveAtClient(): void {
    const answer = this.answers.shift()!;
    if (this.left) return;
    if (this.reading) this.take(answer);
    else this.unread.push(answer);
  }

  private take(answer: Written): void {
    if (this.left) return;
    this.windowUsed -= answer.bytes.length;
    const { roomWaiter } = this;
    if (roomWaiter !== undefined && this.hasRoom) {
      this.atMember(() => {
        if (this.roomWaiter !== roomWaiter) return;
        this.roomWaiter = undefined;
        roomWaiter.resolve();
      });
    }
    this.deps.received(answer);
  }
}
