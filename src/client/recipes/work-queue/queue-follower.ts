/** Follows a queue for one worker: it tells when a job is due for the worker, and when the worker has lost its key. */
import { onAbort } from "../../../base/async/on-abort.js";
import { setTimeout } from "../../../base/timers.js";
import { lossController } from "../../loss.js";
import { entryLost, sessionLost } from "../recipe-error.js";
import type { Session } from "../session.js";
import type { QueueListener, QueueWatch } from "./queue-watch.js";

/**
 * If the first free job stays free, its worker may be dead or frozen. Another one then claims it, after so many ms for each idle worker
 * ahead of it. That is much longer than a claim takes, so the workers do not all come at once.
 */
const takeOverMs = 500;

/** A worker's idle key or its claim, with the revision at which the worker wrote it. */
export interface OwnKey {
  readonly key: string;
  readonly revision: bigint;
}

export class QueueFollower implements QueueListener {
  private readonly losing: AbortController;
  /** Undefined while the worker replaces its key. */
  private own: OwnKey | undefined;
  /** False from the choice of a job until the next change. If the claim fails, such a change is on its way. */
  private hasNews = true;
  private wake: () => void = () => {};

  constructor(
    session: Session,
    private readonly watch: QueueWatch,
  ) {
    this.losing = lossController(() => session.lost.aborted);
    onAbort(session.lost, () => this.losing.abort(sessionLost(session.lost.reason)));
    watch.add(this);
  }

  close(): void {
    this.watch.remove(this);
  }

  /** Aborted when the worker has lost its session or its key, or cannot follow the queue. The reason is the error. */
  get lost(): AbortSignal {
    return this.losing.signal;
  }

  /** Sets the key that the worker relies on. */
  expect(own: OwnKey | undefined): void {
    this.own = own;
    this.checkOwn(false);
  }

  /** Waits until the worker with this idle key should claim a job, and returns its id. Returns undefined when `over` is aborted. */
  async nextJob(idle: OwnKey, over: AbortSignal): Promise<string | undefined> {
    const { state } = this.watch;
    let first: string | undefined;
    let firstSinceMs = 0;
    while (!over.aborted) {
      let waitMs = Number.POSITIVE_INFINITY;
      if (this.hasNews && state.revision >= idle.revision) {
        const position = state.positionOf(idle.key);
        if (state.freeJobAt(0) !== first) firstSinceMs = performance.now();
        first = state.freeJobAt(0);
        if (first !== undefined) waitMs = firstSinceMs + position * takeOverMs - performance.now();
        const id = state.freeJobAt(position) ?? (waitMs <= 0 ? first : undefined);
        this.hasNews = id === undefined;
        if (id !== undefined) return id;
      }
      await this.change(waitMs, over);
    }
    return undefined;
  }

  changed(isReadAgain: boolean): void {
    this.hasNews = true;
    this.checkOwn(isReadAgain);
    this.wake();
  }

  failed(error: unknown): void {
    this.losing.abort(error);
  }

  /** `isReadAgain`: the state may be that of a restored store, which never reaches the revision of the key. */
  private checkOwn(isReadAgain: boolean): void {
    const { own } = this;
    const { state } = this.watch;
    if (own === undefined || (state.revision < own.revision && !isReadAgain)) return;
    if (state.revisionOf(own.key) !== own.revision) this.losing.abort(entryLost());
  }

  private async change(waitMs: number, over: AbortSignal): Promise<void> {
    const { promise, resolve } = Promise.withResolvers<void>();
    this.wake = resolve;
    const timer = waitMs === Number.POSITIVE_INFINITY ? undefined : setTimeout(resolve, waitMs);
    const stopListening = onAbort(over, resolve);
    await promise;
    clearTimeout(timer);
    stopListening();
  }
}
