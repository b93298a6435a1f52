/**
 * The seats of one session in queues. Each task that waits for a lock has a key of its own, so that the tasks of one program
 * exclude each other as programs do. The campaigns of a session in one election share a seat.
 *
 * At most two tasks of a session that call `lock()` have a key: the holder, and the next one. The others wait in memory.
 */
import { utf8Bytes } from "../../base/bytes.js";
import { onAbort } from "../../base/on-abort.js";
import { pause } from "../../base/timers.js";
import { canceledBy } from "../errors.js";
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
import { rangeOf, type Seat } from "./queue-key.js";
import { sessionLost } from "./recipe-error.js";
import { SeatNames } from "./seat-names.js";
import type { Session } from "./session.js";
import { StrayKeys } from "./stray-keys.js";

/** Pause in ms between attempts to join. The members take about a second to elect a leader. */
const retryPauseMs = 100;

/** A call that is given up waits so many ms for the deletion of its key, so that others usually find the queue without it. */
const leaveMsMax = 100;

class Seats {
  private readonly all = new Map<string, Seat>();
  /** The seats in elections, by the prefix of the queue. */
  private readonly candidates = new Map<string, Seat>();
  /** By queue: resolves when all tasks have had their turn. */
  private readonly turns = new Map<string, Promise<void>>();
  private readonly names: SeatNames;
  private readonly strays: StrayKeys;

  constructor(private readonly session: Session) {
    this.names = new SeatNames(session.lease);
    this.strays = new StrayKeys(session, this.names, (name) => this.all.has(name));
    session.onOtherServer(() => void this.strays.remove());
  }

  /** A seat for one task. */
  add(prefix: string): Seat {
    const name = this.names.next(prefix, (candidate) => this.all.has(candidate));
    const seat: Seat = { prefix, name, key: utf8Bytes(name), state: "free", revision: undefined };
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
    const before = this.turns.get(queue) ?? Promise.resolve();
    const stops: (() => void)[] = [];
    const done = new Promise<void>((begin) => {
      // On Node.js 20, `AbortSignal.any` leaves something at the session's signal for each call.
      stops.push(onAbort(lost, begin), onAbort(signal, begin));
      void before.then(begin);
    }).then(() => {
      for (const stop of stops) stop();
      return work();
    });
    const turn: Promise<void> = Promise.allSettled([before, done]).then(() => {
      if (this.turns.get(queue) === turn) this.turns.delete(queue);
    });
    this.turns.set(queue, turn);
    return done;
  }

  /**
   * Joins the queue, or finds the entry that the seat already has; then nothing is written, and `existing` is its pair. The operations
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
      this.names.created(seat.name, revision);
      return { entry: { seat, key, revision, header }, existing, answer };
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
      if (signal?.aborted === true) throw canceledBy(signal);
      if (lost.aborted) throw sessionLost(lost.reason);
      try {
        return await txn.commit({ signal });
      } catch (error) {
        if (isClientError(error, GrpcCode.NotFound)) throw sessionLost(error);
        if (!(error instanceof QuorateClientError)) throw error;
        if (error.mayHaveBeenApplied) {
          // An earlier campaign can have the seat already.
          if (seat.state === "free") seat.state = "asked";
          this.names.created(seat.name, undefined);
          void this.strays.expectLate();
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
    const { state, name, key, revision } = seat;
    seat.state = "leaving";
    try {
      if (revision !== undefined) {
        // After a failover, the key may be that of an earlier task, whose unlock was lost.
        const isOwn = compare(key, "create", "<", revision + 1n);
        await this.session.client.txn().if(isOwn).then(del(key)).commit(options);
      }
    } catch (error) {
      this.names.retire(name);
      this.forget(seat);
      void this.strays.remove();
      throw error;
    }
    this.forget(seat);
    if (state === "asked") await this.strays.expectLate();
  }

  private forget(seat: Seat): void {
    if (this.all.get(seat.name) === seat) this.all.delete(seat.name);
    if (this.candidates.get(seat.prefix) === seat) this.candidates.delete(seat.prefix);
  }
}

const seatsOfSessions = new WeakMap<Session, Seats>();

export function seatsOf(session: Session): Seats {
  const seats = seatsOfSessions.get(session) ?? new Seats(session);
  seatsOfSessions.set(session, seats);
  return seats;
}
