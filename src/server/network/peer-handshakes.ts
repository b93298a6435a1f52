/**
 * The connection attempts to one peer URL. An attempt outlives the caller that started it, and serves whoever waits when it succeeds.
 *
 * Node.js accepts one connection in each turn of its event loop, and a TLS handshake takes several more turns. If a starved member needs
 * seconds for a turn, callers that give up and dial again fill its accept queue faster than it drains. It would accept only
 * connections that were already abandoned, for ever. So the oldest attempts keep their place in that queue. New ones start beside them,
 * because a proxy may have lost the old ones. Those are replaced only after many turns, so that members on one starved host dial no
 * faster than they accept.
 */
import { fairTimeout } from "../../http2/fair-timer.js";
import { http2Limits } from "../../http2/limits.js";
import { RpcStatus, StatusCode } from "../../http2/rpc.js";

/** One for each lane, and one for RPCs that need a connection of their own. Further callers wait for these. */
const freshAttemptsMax = 3;
/** One for each lane. */
const overdueAttemptsMax = 2;
/** Attempts are given up when nobody has waited for them for so long. A lane dials again within a second. */
const unwantedMsMax = 2_000;

interface HandshakesOptions<Channel> {
  /** Must reject, and leave nothing open, when `signal` is aborted. */
  readonly open: (signal: AbortSignal) => Promise<Channel>;
  /** After this time and `peerHandshakeTurns`, or when a caller has timed out, another attempt starts beside one. */
  readonly overdueMs: number;
  /** Called when no attempt and no caller is left. */
  readonly onIdle: () => void;
}

interface Waiter<Channel> {
  resolve(channel: Channel): void;
  reject(error: unknown): void;
}

export class PeerHandshakes<Channel extends { close(): void }> {
  private readonly waiters = new Set<Waiter<Channel>>();
  private readonly fresh = new Set<AbortController>();
  private readonly overdue = new Set<AbortController>();
  private cancelGivingUp = (): void => {};

  constructor(private readonly options: HandshakesOptions<Channel>) {}

  /** Rejects with the error of an attempt, or with RpcStatus Unavailable after `timeoutMs`. */
  connect(timeoutMs: number): Promise<Channel> {
    return new Promise((resolve, reject) => {
      const leaving =
        <Result>(settle: (result: Result) => void) =>
        (result: Result): void => {
          cancelTimeout();
          this.waiters.delete(waiter);
          settle(result);
        };
      const waiter: Waiter<Channel> = { resolve: leaving(resolve), reject: leaving(reject) };
      const cancelTimeout = fairTimeout(
        timeoutMs,
        () => {
          waiter.reject(new RpcStatus(StatusCode.Unavailable, `no connection within ${timeoutMs} ms`));
          // A proxy may have lost the attempt, so the next caller should not depend on it.
          const [oldest] = this.fresh;
          if (oldest !== undefined && this.overdue.size < overdueAttemptsMax) this.age(oldest);
          else this.update();
        },
        false,
      );
      this.waiters.add(waiter);
      this.update();
    });
  }

  private update(): void {
    this.cancelGivingUp();
    while (this.fresh.size < Math.min(this.waiters.size, freshAttemptsMax)) void this.attempt();
    if (this.waiters.size > 0) return;
    const attempts = [...this.fresh, ...this.overdue];
    const giveUp = (): void => {
      for (const attempt of attempts) attempt.abort();
    };
    if (attempts.length === 0) this.options.onIdle();
    else this.cancelGivingUp = fairTimeout(unwantedMsMax, giveUp, false);
  }

  private async attempt(): Promise<void> {
    const attempt = new AbortController();
    this.fresh.add(attempt);
    const age = (): void => this.age(attempt);
    const cancelAging = fairTimeout(this.options.overdueMs, age, false, http2Limits.peerHandshakeTurns);
    try {
      const channel = await this.open(attempt.signal);
      const [waiter] = this.waiters;
      if (waiter === undefined) channel.close();
      else waiter.resolve(channel);
    } catch (error) {
      // The failure of an overdue attempt says nothing about the peer as it is now.
      const [waiter] = this.waiters;
      if (this.fresh.has(attempt) && !attempt.signal.aborted) waiter?.reject(error);
    }
    cancelAging();
    this.fresh.delete(attempt);
    this.overdue.delete(attempt);
    this.update();
  }

  /** Turns an exception into a rejection, so that `update` is never re-entered. */
  private async open(signal: AbortSignal): Promise<Channel> {
    return this.options.open(signal);
  }

  private age(attempt: AbortController): void {
    if (!this.fresh.delete(attempt)) return;
    if (this.overdue.size >= overdueAttemptsMax) attempt.abort();
    this.overdue.add(attempt);
    this.update();
  }
}
