/**
 * Deletes the keys of a session in queues that no task wants. Such a key would block its lock for as long as the session lives. It appears
 *
 * - after a request that was given up: its answer was lost, or a frozen member executes it much later;
 * - on another timeline: a failover or a restore has lost an unlock.
 *
 * One request lists the keys of the lease, however many queues and requests there were, and each stray key costs one write. After a
 * request that was given up, this is repeated until no member can still have it.
 */
import { zeroByte } from "../../base/bytes.js";
import { pause } from "../../base/timers.js";
import { refusingRole } from "../errors.js";
import { AuthError, compare, del, GrpcCode, QuorateClientError } from "../index.js";
import { clientLimits } from "../limits.js";
import type { SeatNames } from "./seat-names.js";
import type { Session } from "./session.js";

/** Pause in ms after the first round. It doubles up to the second value. */
const firstPauseMs = 50;
const pauseMsMax = 2_000;

export class StrayKeys {
  private isRunning = false;
  /** The rounds end with a successful one that begins after this time, as `performance.now()`. */
  private untilMs = Number.NEGATIVE_INFINITY;
  /** Counts the requests that were given up. */
  private doubts = 0;
  /** So many of them were given up before all members answered. */
  private settledDoubts = 0;
  private isSettling = false;
  /** Callers that wait for a round that begins after their call. */
  private waiters: (() => void)[] = [];
  private pausing = new AbortController();

  constructor(
    private readonly session: Session,
    private readonly names: SeatNames,
    private readonly isWanted: (name: string) => boolean,
  ) {}

  /** A request has an unknown outcome. Resolves as `remove`. */
  expectLate(): Promise<void> {
    this.doubts++;
    this.untilMs = performance.now() + clientLimits.clientLateRequestMsMax;
    return this.remove();
  }

  /** Resolves when the stray keys that exist now are deleted, or the session has ended. */
  remove(): Promise<void> {
    return new Promise((resolve) => {
      this.waiters.push(resolve);
      this.pausing.abort();
      if (!this.isRunning) void this.run();
    });
  }

  private async run(): Promise<void> {
    const { lost } = this.session;
    const endPause = (): void => this.pausing.abort();
    this.isRunning = true;
    lost.addEventListener("abort", endPause);
    for (let pauseMs = firstPauseMs; !lost.aborted; pauseMs = Math.min(2 * pauseMs, pauseMsMax)) {
      const { length } = this.waiters;
      const startedMs = performance.now();
      const isDone = await this.round().then(() => true, failed);
      if (isDone) for (const resolve of this.waiters.splice(0, length)) resolve();
      if (isDone && length > 0) pauseMs = firstPauseMs;
      if (isDone && this.waiters.length > 0) continue;
      if ((isDone && startedMs >= this.untilMs) || lost.aborted) break;
      if (isDone) void this.settle();
      this.pausing = new AbortController();
      // New requests that are given up do not shorten the pause after a failure.
      await pause(pauseMs, isDone ? this.pausing.signal : lost, false);
    }
    lost.removeEventListener("abort", endPause);
    this.isRunning = false;
    for (const resolve of this.waiters.splice(0)) resolve();
  }

  private async round(): Promise<void> {
    const { names } = this;
    const keys = (await this.keysOfLease()).map((key) => Buffer.from(key).toString());
    for (let at = 0; at < keys.length; at += clientLimits.clientStrayDeletesMax) {
      const some = keys.slice(at, at + clientLimits.clientStrayDeletesMax);
      const strays = some.filter((name) => names.isOwn(name) && !this.isWanted(name));
      await Promise.all(strays.map((name) => this.delete(name)));
    }
  }

  private delete(name: string): Promise<unknown> {
    const { client } = this.session;
    const revision = this.names.retire(name);
    const isOwn = revision === undefined ? [] : [compare(name, "create", "<", revision + 1n)];
    return client
      .txn()
      .if(...isOwn)
      .then(del(name))
      .commit();
  }

  private async keysOfLease(): Promise<readonly Uint8Array[]> {
    const { client, lease } = this.session;
    try {
      return (await client.leases.timeToLive(lease, { keys: true })).keys;
    } catch (error) {
      if (!(error instanceof AuthError && error.problem === "permission-denied")) throw error;
    }
    // The lease also has a key that this user may not read.
    const reads = this.names.plainNames.map((name) => client.kv.get(name, { prefix: true, keysOnly: true }));
    return (await Promise.all(reads)).flatMap(({ kvs }) => kvs.map(({ key }) => key));
  }

  /** A member that answers is not frozen. Soon after all have answered, each request has been executed or dropped. */
  private async settle(): Promise<void> {
    const { doubts } = this;
    if (this.isSettling || doubts === this.settledDoubts) return;
    const { client, lost: signal } = this.session;
    const isAwake = (endpoint: string): Promise<boolean> => {
      const options = { countOnly: true, endpoint, signal };
      return client.kv.get(zeroByte, options).then(() => true, isRefusal);
    };
    this.isSettling = true;
    const answers = await Promise.all(client.endpoints.map(isAwake));
    this.isSettling = false;
    if (answers.includes(false) || doubts !== this.doubts) return;
    this.settledDoubts = doubts;
    this.untilMs = performance.now() + clientLimits.clientSettleMs;
  }
}

/** The next round tries again. */
function failed(error: unknown): false {
  if (error instanceof QuorateClientError) return false;
  throw error;
}

/** True if the member itself has refused the read, as a standby does, or because of the user's rights. */
function isRefusal({ code, message }: QuorateClientError): boolean {
  return (
    code === GrpcCode.PermissionDenied ||
    code === GrpcCode.FailedPrecondition ||
    refusingRole(message) !== undefined
  );
}
