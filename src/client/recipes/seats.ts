/**
 * The seats of one session in queues. Each task that waits for a lock has a key of its own, so that the tasks of one program
 * exclude each other as programs do. The campaigns of a session in one election share a seat.
 *
 *     job/694d9b1c      the first task, with the key that Go's sessions use
 *     job/694d9b1c/1    the second one, while the first has the lock
 *     (memory)          all others: the next one joins the queue when the second has the lock
 *
 * A request that was given up can still have an effect: its answer was lost, or its member was suspended and executes it an hour
 * later. Its key would live as long as the session, and nobody would know of it. So after such a request, the session watches its
 * own keys in this queue, deletes those without a seat, and never uses their names again.
 */
import { utf8Bytes } from "../../base/bytes.js";
import { onAbort } from "../../base/on-abort.js";
import { pause } from "../../base/timers.js";
import { unsent } from "../errors.js";
import {
  type BytesLike,
  type CallOptions,
  compare,
  del,
  GrpcCode,
  get,
  isClientError,
  put,
  QuorateClientError,
  type RequestOp,
  type TxnBuilder,
  type TxnResponse,
} from "../index.js";
import { eventsFrom, persistently, readPatiently } from "./patient-reads.js";
import { ifInPlace, rangeOf, type Seat } from "./queue-key.js";
import { sessionLost } from "./recipe-error.js";
import type { Session } from "./session.js";

/** Pause in ms between attempts to join. The members take about a second to elect a leader. */
const retryPauseMs = 100;

/** A call that is given up waits so many ms for the deletion of its key, so that others usually find the queue without it. */
const leaveMsMax = 100;

class Seats {
  private readonly all = new Map<string, Seat>();
  /** The seats in elections, by the prefix of the queue. */
  private readonly candidates = new Map<string, Seat>();
  /** Queues in which a key can appear at any time. */
  private readonly watched = new Set<string>();
  /** By queue: resolves when all tasks have had their turn. */
  private readonly turns = new Map<string, Promise<void>>();
  private extraSeats = 0;

  constructor(private readonly session: Session) {}

  /** A seat for one task. */
  add(prefix: string): Seat {
    // As `%x` in Go prints the lease. Negative ids get a minus sign, because Go's lease ids are signed.
    const first = prefix + this.session.lease.toString(16);
    const isFree = !this.all.has(first) && !this.watched.has(first);
    const name = isFree ? first : `${first}/${++this.extraSeats}`;
    const seat: Seat = { first, name, key: utf8Bytes(name), state: "free", revision: undefined };
    this.all.set(name, seat);
    return seat;
  }

  /** The seat of the session in an election. */
  candidate(prefix: string): Seat {
    const present = this.candidates.get(prefix);
    if (present !== undefined && present.state !== "leaving") return present;
    const seat = this.add(prefix);
    this.candidates.set(prefix, seat);
    return seat;
  }

  /**
   * Does `work` when the earlier tasks in this queue have done theirs. After an abort or the loss of the session, `work` begins at once,
   * and must fail.
   */
  inTurn<Result>(
    queue: string,
    signal: AbortSignal | undefined,
    work: () => Promise<Result>,
  ): Promise<Result> {
    const { lost } = this.session;
    const isOver = signal === undefined ? lost : AbortSignal.any([lost, signal]);
    const before = this.turns.get(queue) ?? Promise.resolve();
    const done = new Promise<void>((begin) => {
      const stopListening = onAbort(isOver, begin);
      void before.then(begin).then(stopListening);
    }).then(work);
    const turn: Promise<void> = Promise.allSettled([before, done]).then(() => {
      if (this.turns.get(queue) === turn) this.turns.delete(queue);
    });
    this.turns.set(queue, turn);
    return done;
  }

  /**
   * Joins the queue, or finds the place that the seat already has; then nothing is written, and `existing` is its pair. The operations
   * `also` run in the same transaction. After an error, the session has left the queue, or leaves it as soon as a server answers.
   */
  async take(seat: Seat, value: BytesLike, also: readonly RequestOp[], signal: AbortSignal | undefined) {
    const { client, lease } = this.session;
    const { key } = seat;
    const txn = client
      .txn()
      .if(compare(key, "create", "=", 0))
      .then(put(key, value, { lease }), ...also)
      .else(get(key), ...also);
    try {
      const answer = await this.ask(seat, txn, signal);
      const header = answer.header!;
      const existing = answer.succeeded ? undefined : rangeOf(answer, 0).kvs[0];
      const revision = existing?.createRevision ?? header.revision;
      Object.assign(seat, { state: "taken", revision });
      return { place: { seat, key, revision, header }, existing, answer };
    } catch (error) {
      // An earlier campaign can have the seat already.
      if (seat.state !== "taken") await this.giveUp(seat);
      throw error;
    }
  }

  /** After a lost answer, the transaction is sent again: the key belongs to this seat alone. */
  private async ask(seat: Seat, txn: TxnBuilder, signal: AbortSignal | undefined): Promise<TxnResponse> {
    const { lost } = this.session;
    for (; ; await pause(retryPauseMs, signal)) {
      if (signal?.aborted === true) throw unsent(GrpcCode.Canceled, "context canceled");
      if (lost.aborted) throw sessionLost(lost.reason);
      try {
        return await txn.commit({ signal });
      } catch (error) {
        if (isClientError(error, GrpcCode.NotFound)) throw sessionLost(error);
        if (!(error instanceof QuorateClientError)) throw error;
        if (error.mayHaveBeenApplied) {
          seat.state = "asked";
          void this.sweep(seat.first);
        }
        const isLost = error.code === GrpcCode.Unavailable && error.mayHaveBeenApplied;
        if (!isLost && error.code !== GrpcCode.DeadlineExceeded) throw error;
      }
    }
  }

  /** Leaves the queue without an error. Resolves when the key is gone, or earlier if that takes long. */
  async giveUp(seat: Seat): Promise<void> {
    await Promise.race([this.leave(seat).catch(() => {}), pause(leaveMsMax, undefined, false)]);
  }

  /** The one way out of the queue. Errors: `QuorateClientError`; the key then goes as soon as a server answers. */
  async leave(seat: Seat, options: CallOptions = {}): Promise<void> {
    const { state, first, name, key, revision } = seat;
    seat.state = "leaving";
    try {
      if (revision !== undefined) await ifInPlace(this.session, { key, revision }, del(key), options);
    } catch (error) {
      void this.sweep(first);
      throw error;
    } finally {
      if (this.all.get(name) === seat) this.all.delete(name);
    }
    if (state === "asked") await this.sweep(first);
  }

  /** Deletes each key of the session in this queue that has no seat, now and whenever one appears. Resolves after the first time. */
  private sweep(first: string): Promise<void> {
    const { client, lost } = this.session;
    const watch = async (): Promise<void> => {
      while (!lost.aborted) {
        const startRevision = (await this.clean(first)) + 1n;
        const options = { startRevision, prefix: true, without: "delete", signal: lost } as const;
        for await (const { event } of eventsFrom(client, first, options)) {
          if (this.hasNoSeat(first, event.kv.key)) break;
        }
      }
    };
    if (!this.watched.has(first)) void persistently(lost, watch);
    this.watched.add(first);
    return persistently(lost, () => this.clean(first));
  }

  /** Deletes the keys without a seat. Returns the revision at which there were no others. */
  private async clean(first: string): Promise<bigint> {
    const { header, kvs } = await readPatiently(this.session.client, first, { prefix: true });
    for (const { key, createRevision: revision } of kvs) {
      if (this.hasNoSeat(first, key)) await ifInPlace(this.session, { key, revision }, del(key));
    }
    return header!.revision;
  }

  /** The lease of another session can begin with the same digits. */
  private hasNoSeat(first: string, key: Uint8Array): boolean {
    const name = Buffer.from(key).toString();
    return !this.all.has(name) && (name === first || name.startsWith(`${first}/`));
  }
}

const seatsOfSessions = new WeakMap<Session, Seats>();

export function seatsOf(session: Session): Seats {
  const seats = seatsOfSessions.get(session) ?? new Seats(session);
  seatsOfSessions.set(session, seats);
  return seats;
}
