/**
 * Hashes that wait for a thread. The addresses of clients are served round-robin, so that many logins from one do not hold up those from
 * others. Clients that need the same hash share it.
 *
 * `FairQueue` serves only the first item of the next client, but here a login must pass those that wait after wrong passwords, of its own
 * address and of others, and they must keep their positions.
 */

import { storeError } from "../../../base/etcd/errors.js";
import { limits } from "../../../base/limits.js";
import type { Clock } from "../../../core/ports/clock.js";

export interface PasswordHasher {
  readonly threads: number;
  /** `salt`: a hash whose salt and cost are used again, or the cost of a hash with a new salt. */
  hash(password: string, salt: string | number): Promise<string>;
}

/** The call that waits for a hash. Nobody needs the hash when all calls that wait for it are over. */
interface WaitingCall {
  readonly cancelled: boolean;
}

interface HashRequest {
  readonly password: string;
  /** See PasswordHasher. */
  readonly salt: string | number;
  readonly call: WaitingCall;
  /** The client's address, without the port. */
  readonly address: string;
  /** Returns how long the hash must still wait after wrong passwords, in ms; 0 or less if it may start. */
  readonly waitMs: () => number;
}

interface Job {
  readonly calls: WaitingCall[];
  /** The addresses in whose queues this job stands. */
  readonly addresses: Set<string>;
  readonly begin: () => void;
  readonly done: Promise<string>;
  hasBegun: boolean;
}

interface QueuedJob {
  readonly job: Job;
  readonly waitMs: () => number;
}

export interface HashQueueDeps {
  readonly hasher: PasswordHasher;
  readonly clock: Pick<Clock, "after">;
}

export class HashQueue {
  private readonly jobs = new Map<string, Job>();
  /** The waiting jobs, by address. The first address is served next. */
  private readonly lanes = new Map<string, QueuedJob[]>();
  private running = 0;
  private stopTimer = (): void => {};

  constructor(private readonly deps: HashQueueDeps) {}

  /** Requests with the same name share the hash. Errors: RequestTooManyRequests; Canceled if all calls are over. */
  hash(name: string, request: HashRequest): Promise<string> {
    const { address, call, waitMs } = request;
    const job = this.jobs.get(name) ?? this.newJob(name, request);
    if (!job.addresses.has(address)) {
      const lane = this.lanes.get(address) ?? [];
      if (lane.length >= limits.passwordsOfAddressMax || this.jobs.size >= limits.passwordsWaitingMax)
        throw storeError("RequestTooManyRequests");
      this.jobs.set(name, job);
      job.addresses.add(address);
      lane.push({ job, waitMs });
      this.lanes.set(address, lane);
    }
    job.calls.push(call);
    this.startNext();
    return job.done;
  }

  private newJob(name: string, { password, salt }: HashRequest): Job {
    const calls: WaitingCall[] = [];
    const { promise: begun, resolve: begin } = Promise.withResolvers<void>();
    const done = begun.then(async () => {
      try {
        if (isAbandoned(calls)) throw storeError("Canceled");
        return await this.deps.hasher.hash(password, salt);
      } finally {
        this.jobs.delete(name);
      }
    });
    return { calls, addresses: new Set(), begin, done, hasBegun: false };
  }

  private startNext(): void {
    this.stopTimer();
    while (this.running < this.deps.hasher.threads) {
      const job = this.takeNext();
      if (job === undefined) return;
      this.running++;
      job.hasBegun = true;
      job.begin();
      // Let the callers see first if the password was wrong, because that makes the next tries wait.
      const end = (): unknown =>
        setImmediate(() => {
          this.running--;
          this.startNext();
        });
      job.done.then(end, end);
    }
  }

  /** If all jobs must still wait, this returns undefined and sets the timer. */
  private takeNext(): Job | undefined {
    let shortestMs = Number.POSITIVE_INFINITY;
    for (const [address, lane] of this.lanes) {
      const at = lane.findIndex(({ job, waitMs }) => {
        const leftMs = job.hasBegun || isAbandoned(job.calls) ? 0 : waitMs();
        shortestMs = Math.min(shortestMs, leftMs);
        return leftMs <= 0;
      });
      if (at < 0) continue;
      const [queued] = lane.splice(at, 1);
      this.lanes.delete(address);
      if (lane.length > 0) this.lanes.set(address, lane);
      // Another address may have started it.
      return queued!.job.hasBegun ? this.takeNext() : queued!.job;
    }
    if (shortestMs < Number.POSITIVE_INFINITY)
      this.stopTimer = this.deps.clock.after(shortestMs, () => this.startNext());
    return undefined;
  }
}

function isAbandoned(calls: readonly WaitingCall[]): boolean {
  return calls.every(({ cancelled }) => cancelled);
}
