/** A place at the front of a queue, the way to it, and its loss. */

import { setMaxListeners } from "node:events";
import { onAbort } from "../../base/on-abort.js";
import { type CallOptions, type Compare, compare, type ResponseHeader } from "../index.js";
import { isDeleted, persistently, readPatiently } from "./patient-reads.js";
import { frontOptions, type Place } from "./queue-key.js";
import { placeLost, RecipeError, sessionLost } from "./recipe-error.js";
import { seatsOf } from "./seats.js";
import type { Session } from "./session.js";

/** Notices when a place is lost: with its session, or because somebody deleted its key. */
class PlaceGuard {
  private readonly losing = new AbortController();
  private readonly over = new AbortController();
  private stopListening: () => void = () => {};

  constructor(
    private readonly session: Session,
    private readonly place: Place,
  ) {
    setMaxListeners(0, this.losing.signal);
    this.stopListening = onAbort(session.lost, () => this.lose(session.lost.reason));
    // Without a server, the session ends in time.
    void persistently(this.over.signal, () => this.follow());
  }

  get lost(): AbortSignal {
    return this.losing.signal;
  }

  /** From now on, the deletion of the key is no loss. */
  ignoreKey(): void {
    this.over.abort();
  }

  end(): void {
    this.stopListening();
    this.over.abort();
  }

  private lose(reason: unknown): void {
    this.end();
    this.losing.abort(reason);
  }

  private async follow(): Promise<void> {
    const { client } = this.session;
    const { key, revision, header } = this.place;
    const { signal } = this.over;
    let startRevision = header.revision + 1n;
    while (!(await isDeleted(client, key, startRevision, signal))) {
      // The history was compacted.
      const { kvs, header } = await readPatiently(client, key, { signal });
      if (kvs[0]?.createRevision !== revision) break;
      startRevision = header!.revision + 1n;
    }
    this.lose(placeLost());
  }
}

/** A place at the front of the queue: a lock, or the lead of an election. */
export abstract class HeldPlace implements AsyncDisposable {
  private guard: PlaceGuard | undefined;

  constructor(
    protected readonly session: Session,
    protected readonly place: Place,
  ) {}

  /** It exists while the session holds the lock or leads. */
  get key(): Uint8Array {
    return this.place.key;
  }

  /** Larger than that of every earlier holder. Other systems can use it to refuse an earlier holder. */
  get fencingRevision(): bigint {
    return this.place.revision;
  }

  /**
   * Aborted when the lock or the lead is lost: with the session, or because somebody deleted its key. Not aborted if this object
   * gives it up.
   */
  get lost(): AbortSignal {
    this.guard ??= new PlaceGuard(this.session, this.place);
    return this.guard.lost;
  }

  protected isHeld(): Compare {
    return compare(this.place.key, "create", "=", this.place.revision);
  }

  protected async leave(options: CallOptions = {}): Promise<void> {
    this.guard?.ignoreKey();
    const { seat, revision } = this.place;
    // Somebody may have deleted the key, and a later campaign has the seat again.
    if (seat.revision === revision) await seatsOf(this.session).leave(seat, options);
    this.guard?.end();
  }

  [Symbol.asyncDispose](): Promise<void> {
    return this.leave();
  }
}

/**
 * Waits until the place is at the front of the queue. Returns the header of the read that confirmed it. Errors:
 * `QuorateClientError` Canceled if `signal` is aborted; `RecipeError` session-lost, also if somebody deleted the key of the place.
 */
export async function waitForFront(
  session: Session,
  prefix: string,
  place: Place,
  signal: AbortSignal | undefined,
): Promise<ResponseHeader> {
  const { client } = session;
  const guard = new PlaceGuard(session, place);
  const either = AbortSignal.any(signal === undefined ? [guard.lost] : [guard.lost, signal]);
  const ownAndNext = {
    ...frontOptions,
    order: "descend",
    limit: 2,
    maxCreateRevision: place.revision,
  } as const;
  try {
    for (;;) {
      const { kvs, header } = await readPatiently(client, prefix, { ...ownAndNext, signal: either });
      const [own, next] = kvs;
      // The key may be gone, and the guard has not noticed yet.
      if (own?.createRevision !== place.revision) throw placeLost();
      if (next === undefined) return header!;
      // After a compaction too, the queue is read again.
      await isDeleted(client, next.key, header!.revision + 1n, either);
    }
  } catch (error) {
    if (!guard.lost.aborted) throw error;
    const { reason } = guard.lost;
    throw reason instanceof RecipeError ? reason : sessionLost(reason);
  } finally {
    guard.end();
  }
}
