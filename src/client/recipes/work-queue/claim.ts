/** The transactions with which a worker claims a job and releases it. `job-keys.ts` says why each of them can be sent again. */
import { backoffMs } from "../../../base/backoff.js";
import { utf8Text } from "../../../base/bytes.js";
import { GrpcCode, QuorateClientError, unsentError } from "../../errors.js";
import {
  type Compare,
  compare,
  del,
  get,
  type KeyValue,
  type Operation,
  put,
  type Stm,
} from "../../index.js";
import { RecipeError } from "../recipe-error.js";
import { untilDone } from "../retries.js";
import type { Session } from "../session.js";
import { idleKeyOf, type JobKeys } from "./job-keys.js";
import type { OwnKey, QueueFollower } from "./queue-follower.js";

/** The delay of a job after a failure. By default, members grant no lease below two seconds. */
const retryBackoff = { firstMs: 2_000, msMax: 300_000 };

export interface ClaimContext {
  readonly session: Session;
  readonly keys: JobKeys;
  readonly follower: QueueFollower;
}

export class Claim {
  /** The worker's idle key after the release, if the answer has shown it. */
  idle: OwnKey | undefined;
  isReleased = false;

  private constructor(
    private readonly context: ClaimContext,
    readonly id: string,
    private readonly own: OwnKey,
    /** Undefined if somebody has deleted the job. */
    readonly job: KeyValue | undefined,
    readonly failures: number,
  ) {}

  /** Returns undefined if the job is no longer free, or `over` is aborted. Errors: `QuorateClientError` that does not pass. */
  static async take(
    context: ClaimContext,
    id: string,
    idle: OwnKey,
    over: AbortSignal,
  ): Promise<Claim | undefined> {
    const { session, keys, follower } = context;
    const { client, lease } = session;
    const key = keys.claims + id;
    const reads = [get(key), get(keys.jobs + id), get(keys.open + id)] as const;
    const txn = client
      .txn()
      .if(compare(idle.key, "mod", "=", idle.revision))
      .if(compare(keys.open + id, "version", ">", 0), compare(key, "version", "=", 0))
      .then(...reads, del(idle.key), put(key, "", { lease }))
      .else(...reads);
    follower.expect(undefined);
    const answer = await untilDone(over, () => txn.commit({ signal: over }));
    if (answer === undefined) return undefined;
    const [claims, jobs, open] = answer.results;
    // An earlier attempt may have succeeded without an answer.
    const earlier = claims.kvs.find((kv) => kv.lease === lease);
    const revision = answer.succeeded ? answer.header.revision : earlier?.modRevision;
    follower.expect(revision === undefined ? idle : { key, revision });
    if (revision === undefined) return undefined;
    const failures = Number(open.kvs[0] && utf8Text(open.kvs[0].value)) || 0;
    return new Claim(context, id, { key, revision }, jobs.kvs[0], failures);
  }

  /** Removes the job, and executes `writes` in the same transaction. Errors: those of `release`. */
  complete(writes: readonly Operation[]): Promise<void> {
    return this.release(() => this.commit([...this.keysOfJob().map((key) => del(key)), ...writes]));
  }

  /** Removes the job in the transaction of `update`. Errors: those of `release` and of `update`. */
  completeWith(update: (tx: Stm) => unknown): Promise<void> {
    const { session, keys, follower } = this.context;
    const { client, lease } = session;
    const idleKey = idleKeyOf(keys, session);
    const attempt = async (tx: Stm): Promise<boolean> => {
      const claim = await tx.pair(this.own.key);
      const isOwn = claim?.modRevision === this.own.revision && claim.lease === lease;
      if (!isOwn) return this.releasedAt(await tx.pair(idleKey)) !== undefined;
      refuseOperations(await update(tx));
      for (const key of this.keysOfJob()) tx.delete(key);
      tx.put(idleKey, "", { lease });
      return true;
    };
    return this.release(() => client.stm(attempt, { signal: follower.lost }));
  }

  /** Counts a failure, and moves the claim to a lease that expires after the delay. Errors: those of `release`. */
  postpone(): Promise<void> {
    const { session, keys, follower } = this.context;
    const delaySeconds = backoffMs(retryBackoff, this.failures) / 1_000;
    return this.release(async () => {
      const { id: lease } = await session.client.leases.grant(delaySeconds, { signal: follower.lost });
      return this.commit([
        put(keys.open + this.id, String(this.failures + 1)),
        put(this.own.key, "", { lease }),
      ]);
    });
  }

  private keysOfJob(): readonly string[] {
    const { keys } = this.context;
    return [keys.jobs + this.id, keys.open + this.id, this.own.key];
  }

  /** A restored store can give another worker's claim the same revision, so the lease counts too. */
  private fence(): readonly Compare[] {
    const { key, revision } = this.own;
    return [compare(key, "mod", "=", revision), compare(key, "lease", "=", this.context.session.lease)];
  }

  /** The revision of an earlier attempt to release the claim. A restore can bring back the idle key from before the claim. */
  private releasedAt(idle: KeyValue | undefined): bigint | undefined {
    return idle !== undefined && idle.modRevision > this.own.revision ? idle.modRevision : undefined;
  }

  /** Executes `writes` and makes the worker idle, if it still has the claim. Returns true if this attempt or an earlier one has done so. */
  private async commit(writes: readonly Operation[]): Promise<boolean> {
    const { session, keys, follower } = this.context;
    const key = idleKeyOf(keys, session);
    const answer = await session.client
      .txn()
      .if(...this.fence())
      .then(put(key, "", { lease: session.lease }), ...writes)
      .else(get(key))
      .commit({ signal: follower.lost });
    const revision = answer.succeeded ? answer.header.revision : this.releasedAt(answer.results[0].kvs[0]);
    if (revision !== undefined) this.idle = { key, revision };
    return revision !== undefined;
  }

  /**
   * Repeats `attempt` until it has an answer, or the session is lost. Errors: `RecipeError` not-held if the claim was lost and no attempt
   * had an effect; `QuorateClientError` with `mayHaveBeenApplied` if that is unknown; those of `attempt` that do not pass.
   */
  private async release(attempt: () => Promise<boolean>): Promise<void> {
    const { follower } = this.context;
    let unknown: QuorateClientError | undefined;
    const noteOutcome = (error: unknown): never => {
      if (error instanceof QuorateClientError && error.mayHaveBeenApplied) unknown = error;
      throw error;
    };
    follower.expect(undefined);
    try {
      this.isReleased = (await untilDone(follower.lost, () => attempt().catch(noteOutcome))) === true;
    } catch (error) {
      throw unknown ?? error;
    } finally {
      if (!this.isReleased) follower.expect(this.own);
    }
    if (this.isReleased) return;
    throw (
      unknown ?? new RecipeError("not-held", `the claim of job ${this.id} was lost`, follower.lost.reason)
    );
  }
}

/** Nobody gets the result of a completion's function, so the job would be completed without such a write. Errors: InvalidArgument. */
function refuseOperations(result: unknown): void {
  const isOperation = (part: unknown) => (part as Operation | undefined)?.request?.$case !== undefined;
  if (![result].flat().some(isOperation)) return;
  const text = "the function of complete() has returned an operation: write with tx.put and tx.delete";
  throw unsentError(GrpcCode.InvalidArgument, text);
}
