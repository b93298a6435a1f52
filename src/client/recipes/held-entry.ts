/** An entry at the front of a queue, the way to it, and its loss. */

import { setMaxListeners } from "node:events";
import { onAbort } from "../../base/async/on-abort.js";
import { type CallOptions, type Compare, compare, type ResponseHeader } from "../index.js";
import { type State, untilGone } from "./follow.js";
import { persistently, readPatiently } from "./patient-reads.js";
import { frontOptions, type QueueEntry } from "./queue-key.js";
import { entryLost, sessionLost } from "./recipe-error.js";
import type { Session } from "./session.js";
import { waitersOf } from "./waiters.js";

/** Notices when an entry is lost: with its session, or because its key was deleted or is missing on another timeline. */
class EntryGuard {
  private readonly losing = new AbortController();
  private readonly over = new AbortController();
  private stopListening: () => void = () => {};

  constructor(
    private readonly session: Session,
    private readonly entry: QueueEntry,
    /** The key as it was just read. */
    from: State | undefined,
  ) {
    setMaxListeners(0, this.losing.signal);
    this.stopListening = onAbort(session.lost, () => this.lose(session.lost.reason));
    // Without a server, the session ends in time.
    void persistently(this.over.signal, () => this.follow(from));
  }

  get lost(): AbortSignal {
    return this.losing.signal;
  }

  end(): void {
    this.stopListening();
    this.over.abort();
  }

  private lose(reason: unknown): void {
    this.end();
    this.losing.abort(reason);
  }

  private async follow(from: State | undefined): Promise<void> {
    await untilGone(this.session.client, this.entry.key, this.entry.revision, {
      from,
      signal: this.over.signal,
    });
    if (!this.over.signal.aborted) this.lose(entryLost());
  }
}

/** An entry at the front of the queue: a lock, or the lead of an election. */
export abstract class HeldEntry implements AsyncDisposable {
  private guard: EntryGuard | undefined;
  private isGivenUp = false;

  constructor(
    protected readonly session: Session,
    protected readonly entry: QueueEntry,
  ) {}

  /** It exists while the session holds the lock or leads. */
  get key(): Uint8Array {
    return this.entry.key;
  }

  /** Larger than that of every earlier holder. Other systems can use it to refuse an earlier holder. */
  get fencingRevision(): bigint {
    return this.entry.revision;
  }

  /**
   * Aborted when the lock or the lead is lost: with the session, because somebody deleted its key, or because a restore or a failover
   * lost the key. Not aborted once this object has given it up.
   */
  get lost(): AbortSignal {
    if (this.guard === undefined && this.isGivenUp) return new AbortController().signal;
    this.guard ??= new EntryGuard(this.session, this.entry, undefined);
    return this.guard.lost;
  }

  protected isHeld(): Compare {
    return compare(this.entry.key, "create", "=", this.entry.revision);
  }

  protected async leave(options: CallOptions = {}): Promise<void> {
    this.isGivenUp = true;
    this.guard?.end();
    const { waiter, revision } = this.entry;
    // Somebody may have deleted the key, and a later campaign has the waiter again.
    if (waiter.revision === revision) await waitersOf(this.session).leave(waiter, options);
  }

  [Symbol.asyncDispose](): Promise<void> {
    return this.leave();
  }
}

/**
 * Waits until the entry is at the front of the queue. Returns the header of the read that confirmed it. Errors:
 * `QuorateClientError` Canceled if `signal` is aborted; `RecipeError` session-lost, also if somebody deleted the key of the entry.
 */
export async function waitForFront(
  session: Session,
  prefix: string,
  entry: QueueEntry,
  signal: AbortSignal | undefined,
): Promise<ResponseHeader> {
  const { client } = session;
  const over = new AbortController();
  const either = over.signal;
  const stops = [signal, session.lost].map((one) => onAbort(one, () => over.abort(one?.reason)));
  let guard: EntryGuard | undefined;
  const ownAndNext = {
    ...frontOptions,
    order: "descend",
    limit: 2,
    maxCreateRevision: entry.revision,
  } as const;
  try {
    for (;;) {
      const { kvs, header } = await readPatiently(client, prefix, { ...ownAndNext, signal: either });
      const [own, next] = kvs;
      // The key may be gone, and the guard has not noticed yet.
      if (own?.createRevision !== entry.revision) throw entryLost();
      if (next === undefined) return header!;
      if (guard === undefined) {
        guard = new EntryGuard(session, entry, { header: header!, kvs: [own] });
        onAbort(guard.lost, () => over.abort());
      }
      await untilGone(client, next.key, next.createRevision, {
        from: { header: header!, kvs: [next] },
        signal: either,
      });
    }
  } catch (error) {
    if (session.lost.aborted) throw sessionLost(session.lost.reason);
    throw guard?.lost.aborted === true ? entryLost() : error;
  } finally {
    for (const stop of stops) stop();
    guard?.end();
  }
}
