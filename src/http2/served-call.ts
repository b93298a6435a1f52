/** What calls by gRPC and calls as JSON have in common: their deadline, their cancellation and their end. */

import { setTimeout } from "../base/timers.js";
import type { MemoryAccount } from "../memory/budget.js";
import { type CallMeter, countEnd, startTimeMs } from "./grpc/call-meter.js";
import { deadlineExceeded } from "./grpc/grpc-status.js";
import { http2Limits } from "./limits.js";
import { RpcStatus, StatusCode } from "./rpc.js";

export abstract class ServedCall {
  /** The call has ended: nothing more can be sent. */
  protected over = false;
  cancelled = false;
  private cancelListeners: (() => void)[] | undefined;
  private timer: NodeJS.Timeout | undefined;
  private readonly startedMs: number;
  /** Where it has asked for a reservation. */
  protected reservedAccount: MemoryAccount | undefined;

  constructor(private readonly meter: CallMeter) {
    this.startedMs = startTimeMs(meter);
  }

  abstract get timeoutMs(): number | undefined;
  abstract get account(): MemoryAccount;
  /** Ends the call with an error of its handler or a status of the transport. */
  abstract fail(error: unknown): void;

  onCancel(listener: () => void): void {
    if (this.cancelled) listener();
    else {
      this.cancelListeners ??= [];
      this.cancelListeners.push(listener);
    }
  }

  reserve(bytes: number, account = this.account): Promise<void> | undefined {
    if (this.over) return undefined;
    this.reservedAccount = account;
    return account.reserve(this, bytes);
  }

  /** Ends the call from the server's side. The handler is cancelled, as if the client had cancelled the call. */
  abort(cause: unknown): void {
    if (this.over) return;
    this.fail(cause);
    this.cancel();
  }

  /**
   * Starts a timer that ends the call `graceMs` after the client's deadline.
   */
  protected armDeadline(graceMs: number = http2Limits.deadlineGraceMs): void {
    const { timeoutMs } = this;
    if (timeoutMs === undefined || this.over) return;
    this.timer = setTimeout(() => this.abort(deadlineExceeded), Math.ceil(timeoutMs) + graceMs);
  }

  protected end(code: StatusCode): void {
    this.over = true;
    countEnd(this.meter, code, this.startedMs);
    clearTimeout(this.timer);
    this.endReservation();
  }

  protected endReservation(): void {
    this.reservedAccount?.endReservation(this);
  }

  /** This also ends a call whose client has gone. */
  protected cancel(): void {
    if (!this.over) this.end(StatusCode.Canceled);
    if (this.cancelled) return;
    this.cancelled = true;
    const listeners = this.cancelListeners;
    this.cancelListeners = undefined;
    if (listeners !== undefined) for (const listener of listeners) listener();
    this.onCancelled();
  }

  protected onCancelled(): void {}

  countReceived(bytes: number): void {
    this.meter.received.add();
    this.meter.receivedBytes.add(bytes);
  }

  countSent(bytes: number): void {
    this.meter.sent.add();
    this.meter.sentBytes.add(bytes);
  }
}

/** One for all calls: thousands may be cancelled together, and each new error would record its stack, in 30 µs. */
const cancelled = new RpcStatus(StatusCode.Canceled, "context canceled");

/** The error for a handler that waits for something on a cancelled call. */
export function cancelledStatus(): RpcStatus {
  return cancelled;
}
