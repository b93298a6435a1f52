/**
 * Requests for new watches, and which of them an answer belongs to. An answer has only the id that the server gave the watch.
 *
 * Servers number the watches of a stream from 0, in the order of the requests. A member also answers in that order, so thousands
 * of requests can be open at once. etcd's grpc-proxy answers when the watch at its member is ready, which can be any order; only
 * refusals come before the answers to all later requests. So an answer with the next number always belongs to the oldest request.
 * After any other answer, the order is lost: the watches for the open requests are canceled, and requested again one by one, as
 * Go's client always does:
 *
 *     requests: a b c    answers: 0 (a), 2 (?), 1 (?)    cancel 2, cancel 1, request b, answer 3 (b), request c …
 *
 * Ids that the client chooses would be simpler, but etcd's grpc-proxy ignores them, and some other servers refuse them.
 */
import type { WatchResponse } from "../../gen/etcdserver.js";
import { WatchDefinition } from "../../gen/etcdserver.js";
import { serviceMethod } from "../services/service-method.js";
import type { Watcher } from "./watcher.js";

export const watchMethod = serviceMethod(WatchDefinition, "watch", "read");

interface WatchCreationDeps {
  /** Returns false if there is no stream, or if it takes no requests yet. */
  readonly create: (watcher: Watcher) => boolean;
  readonly cancel: (watchId: bigint) => void;
}

export class WatchCreation {
  private waiting: Watcher[] = [];
  /** Their requests are open, in this order. Some watchers may have ended in the meantime. */
  private requested: Watcher[] = [];
  private nextId = 0n;
  private isInOrder = true;
  /** Number of answers still to come that nobody can use. */
  private strays = 0;

  constructor(private readonly deps: WatchCreationDeps) {}

  /** Forgets the pending requests, which the server does not answer on a new stream. */
  restart(): void {
    this.waiting = [];
    this.requested = [];
    this.nextId = 0n;
    this.isInOrder = true;
    this.strays = 0;
  }

  request(watcher: Watcher): void {
    this.waiting.push(watcher);
    this.requestNext();
  }

  /** Returns the watcher that this answer belongs to. Undefined: the answer is of no use. */
  answered(answer: WatchResponse): Watcher | undefined {
    let watcher: Watcher | undefined;
    if (this.strays > 0) {
      this.strays--;
      this.drop(answer);
    } else if (this.requested.length < 2 || this.isForOldest(answer)) {
      watcher = this.requested.shift();
      if (!answer.canceled) this.nextId = answer.watchId + 1n;
    } else {
      this.isInOrder = false;
      this.strays = this.requested.length - 1;
      this.waiting = [...this.requested, ...this.waiting];
      this.requested = [];
      this.drop(answer);
    }
    this.requestNext();
    return watcher;
  }

  /** A refusal with a revision is a member's own, and members answer in order. */
  private isForOldest({ canceled, watchId, header }: WatchResponse): boolean {
    return canceled ? (header?.revision ?? 0n) !== 0n : watchId === this.nextId;
  }

  private drop({ canceled, watchId }: WatchResponse): void {
    if (!canceled) this.deps.cancel(watchId);
  }

  /** Call this when `create` works again. */
  requestNext(): void {
    while (this.strays === 0 && (this.isInOrder || this.requested.length === 0)) {
      const [next] = this.waiting;
      if (next === undefined || !(next.hasEnded || this.deps.create(next))) return;
      this.waiting.shift();
      if (!next.hasEnded) this.requested.push(next);
    }
  }
}
