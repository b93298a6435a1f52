/** A client's connection to one member. Its calls arrive in order, cost CPU time, and are cancelled at their deadline. */
import { isStoreError, StoreError } from "../../../src/base/etcd/errors.js";
import { http2Limits } from "../../../src/http2/limits.js";
import { type CallContext, RpcStatus } from "../../../src/http2/rpc.js";
import { MemoryAccount } from "../../../src/memory/budget.js";
import { patientCall } from "../../support/fakes/callers.js";
import { attempt } from "../clients/clients.js";
import type { MemberProcess } from "../machine/member-process.js";
import type { Running } from "../machine/process.js";
import type { Scheduler } from "../scheduler.js";

export type Failure = "refused" | "failed" | "late";
type Serve<Answer> = (running: Running, call: CallContext) => PromiseLike<Answer>;

const hopUs = 150;

export class Connection {
  close = (): void => {};
  private readonly account = new MemoryAccount(undefined, () => {});

  /** `peer` is the client's address. */
  constructor(
    private readonly peer: string,
    readonly member: MemberProcess,
    private readonly scheduler: Scheduler,
  ) {}

  /** A TLS handshake, which passes the member's queue if `isPaced`. Resolves to false if it has not ended in time. */
  open(costUs: number, timeoutMs: number, isPaced: boolean): Promise<boolean> {
    const { peer, scheduler } = this;
    const cpu = this.member.cpu!;
    const { handshakes } = this.member.loop;
    const untilUs = scheduler.nowUs + 1_000 * timeoutMs;
    return new Promise((resolve) => {
      const begin = (closed: () => void): boolean => {
        if (isPaced && scheduler.nowUs >= untilUs) return false;
        this.close = closed;
        cpu.spend(costUs);
        scheduler.after(cpu.busyUs + hopUs, undefined, () => resolve(true));
        return true;
      };
      // Node.js accepts one connection in each turn, so this takes all the time that a socket has.
      cpu.receive("listener", 1_000 * http2Limits.readMsMax, () =>
        isPaced ? handshakes.add({ peer, sinceMs: handshakes.noteAccepted(), begin }) : begin(() => {}),
      );
      scheduler.after(1_000 * timeoutMs, undefined, () => resolve(false));
    });
  }

  call<Answer>(
    bytes: number,
    timeoutMs: number | undefined,
    serve: Serve<Answer>,
  ): Promise<Answer | Failure> {
    const { scheduler } = this;
    const cpu = this.member.cpu!;
    const send = (costUs: number, handle: () => void): void =>
      scheduler.after(hopUs, undefined, () => cpu.receive(this.peer, costUs, handle));
    return new Promise((resolve) => {
      const listeners: (() => void)[] = [];
      let isOver = false;
      const answer = (outcome: Answer | Failure): void => {
        if (isOver) return;
        isOver = true;
        cpu.spend(cpu.requestUs(0));
        scheduler.after(cpu.busyUs + hopUs, undefined, () => resolve(outcome));
      };
      const cancel = (failure: Failure): void => {
        if (isOver) return;
        answer(failure);
        call.cancelled = true;
        for (const listener of listeners) listener();
      };
      const call = {
        ...{ ...patientCall, peer: this.peer, account: this.account, timeoutMs },
        onCancel: (listener: () => void): void =>
          void (call.cancelled ? listener() : listeners.push(listener)),
        abort: (error: unknown) => cancel(failureOf(error)),
      };
      send(cpu.requestUs(bytes), () => this.enter(call, serve).then(answer));
      if (timeoutMs === undefined) return;
      scheduler.after(1_000 * timeoutMs, undefined, () => {
        resolve("late");
        // The reset of the stream waits behind the requests that the member has not read.
        if (!isOver) send(0, () => cancel("late"));
      });
    });
  }

  /** Here a call enters the member, as from its HTTP/2 server. */
  private enter<Answer>(call: CallContext, serve: Serve<Answer>): PromiseLike<Answer | Failure> {
    return attempt(() => serve(this.member.running!, call)).then((answer) => answer, failureOf);
  }
}

/** An unexpected error ends the run. */
function failureOf(error: unknown): Failure {
  if (!(error instanceof StoreError || error instanceof RpcStatus)) throw error;
  return isStoreError(error, "RequestTooManyRequests") ? "refused" : "failed";
}
