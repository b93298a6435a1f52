/** A worker during one session: it claims one job after the other, and passes each to the program's handler. */
import { GrpcCode, isClientError, QuorateClientError } from "../../errors.js";
import type { Codec, Operation, Stm } from "../../index.js";
import { decodeValue } from "../../values/codec.js";
import { entryLost, RecipeError, sessionLost } from "../recipe-error.js";
import { untilDone } from "../retries.js";
import type { Session } from "../session.js";
import { isAbortBy, type Report, withSignalOf } from "../task.js";
import { Claim, type ClaimContext } from "./claim.js";
import { idleKeyOf, type JobKeys } from "./job-keys.js";
import { type OwnKey, QueueFollower } from "./queue-follower.js";
import type { QueueWatch } from "./queue-watch.js";

/** What a handler gets beside its job. */
export interface JobContext {
  /** The id that `add` has returned. It is the same in each attempt, so other systems can recognize a repetition by it. */
  readonly id: string;
  /** 1, and one more for each earlier failure. An attempt whose worker died or stopped does not count. */
  readonly attempt: number;
  /** Aborted when the claim is lost, when the worker is stopped, and when the handler has ended. */
  readonly signal: AbortSignal;
  /**
   * Completes the job, in one transaction with the given operations, or with the writes of a function as for `client.stm`. It waits
   * during an outage, and also works while the worker stops. Errors: `RecipeError` not-held if the claim was lost, so that nothing was
   * written; `QuorateClientError`, with `mayHaveBeenApplied` if the session ended before an answer came. After an error without an
   * effect, the handler may call it again.
   */
  readonly complete: {
    (...writes: readonly Operation[]): Promise<void>;
    (update: (tx: Stm) => unknown): Promise<void>;
  };
}

export type JobHandler<Job> = (job: Job, context: JobContext) => unknown;

interface WorkerOptions<Job, Input> {
  readonly session: Session;
  readonly keys: JobKeys;
  /** Returns a watch of the queue that has not ended. */
  readonly watch: () => QueueWatch;
  readonly codec: Codec<Job, Input> | undefined;
  readonly handler: JobHandler<Job>;
  readonly stop: AbortSignal;
  readonly report: Report;
}

/** Resolves after a stop. Errors: `RecipeError` session-lost; `QuorateClientError`. The end of the session then releases the worker's key. */
export async function runWorker<Job, Input>(options: WorkerOptions<Job, Input>): Promise<void> {
  const { session, keys, stop } = options;
  const { client, lease } = session;
  const key = idleKeyOf(keys, session);
  try {
    // This write is not repeated in the same session: it has no condition, so a late one would make a busy worker look idle.
    const { header } = await client.kv.put(key, "", { lease, signal: stop });
    const follower = new QueueFollower(session, options.watch());
    const worker = new Worker({ ...options, follower });
    const idle = { key, revision: header.revision };
    await withSignalOf([follower.lost, stop], (over) => worker.run(idle, over)).finally(() =>
      follower.close(),
    );
    if (!stop.aborted) throw follower.lost.reason;
  } catch (error) {
    throw isClientError(error, GrpcCode.NotFound) ? sessionLost(error) : error;
  }
}

class Worker<Job, Input> {
  constructor(private readonly context: WorkerOptions<Job, Input> & ClaimContext) {}

  /** Resolves when `over` is aborted and the handler has ended. */
  async run(first: OwnKey, over: AbortSignal): Promise<void> {
    const { follower } = this.context;
    for (let idle: OwnKey | undefined = first; idle !== undefined;) {
      follower.expect(idle);
      const id = await follower.nextJob(idle, over);
      if (id === undefined) return;
      const claim: Claim | undefined = await Claim.take(this.context, id, idle, over);
      if (over.aborted) return;
      if (claim === undefined) continue;
      await this.process(claim, over);
      idle = claim.idle ?? (await untilDone(over, () => this.readIdleKey(over)));
    }
  }

  /** Releases the claim, unless `over` is aborted or the claim is lost. */
  private async process(claim: Claim, over: AbortSignal): Promise<void> {
    const { keys, report } = this.context;
    try {
      await withSignalOf([over], (signal) => this.handle(claim, signal));
    } catch (error) {
      if (isAbortBy(over, error)) return;
      const text = error instanceof Error ? error.message : String(error);
      report(new RecipeError("job-failed", `the job ${keys.jobs}${claim.id} failed: ${text}`, error));
      if (claim.isReleased || over.aborted) return;
      await claim.postpone().catch((error: unknown) => {
        throw error instanceof RecipeError ? entryLost() : error;
      });
    }
  }

  private async handle(claim: Claim, signal: AbortSignal): Promise<void> {
    const { codec, handler } = this.context;
    if (claim.job === undefined) return claim.complete([]);
    const job = await decodeValue(claim.job, codec);
    let completion: Promise<void> | undefined;
    let mayComplete = true;
    let hasEnded = false;
    const complete = (...given: readonly Operation[] | readonly [(tx: Stm) => unknown]): Promise<void> => {
      if (!mayComplete || hasEnded)
        return Promise.reject(new RecipeError("not-held", `job ${claim.id} is no longer open`));
      mayComplete = false;
      const [first] = given;
      const isUpdate = typeof first === "function" && given.length === 1;
      completion = isUpdate ? claim.completeWith(first) : claim.complete(given as readonly Operation[]);
      // The worker awaits it below, also if the handler does not.
      completion.catch((error: unknown) => {
        // After an unknown outcome, another completion would take the success of this one for its own.
        mayComplete = !(error instanceof QuorateClientError && error.mayHaveBeenApplied);
      });
      return completion;
    };
    try {
      if (!signal.aborted)
        await handler(job, { id: claim.id, attempt: claim.failures + 1, signal, complete });
      // A handler that sees its signal aborted may return without having done its work.
      if (!signal.aborted) completion ??= claim.complete([]);
    } finally {
      hasEnded = true;
      await completion;
    }
  }

  private async readIdleKey(signal: AbortSignal): Promise<OwnKey> {
    const { session, keys } = this.context;
    const key = idleKeyOf(keys, session);
    const [kv] = (await session.client.kv.get(key, { signal })).kvs;
    // No key has the revision 0, so the follower reports the loss of a key that is missing.
    return { key, revision: kv?.modRevision ?? 0n };
  }
}
