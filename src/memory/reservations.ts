/**
 * Large work reserves memory: as much runs at once as there is room for, and always at least one job. Connections get equal shares
 * of bytes (fair queueing), so a small job does not wait for the large ones of all others. The jobs of one connection keep their order.
 *
 * A job may wait for a lock, a quorum or a slow client while it has its reservation. So that expires: by then the memory that the job
 * has taken is part of the measurement. No job can keep the others waiting for ever.
 */
import { limits } from "../base/limits.js";

interface Reserver {
  /** True if its client does not read. More work would only add to what waits for it. */
  readonly isBackedUp: boolean;
}

interface ReservationsDeps {
  readonly roomBytes: () => number;
  readonly nowMs: () => number;
  /** A job that has waited begins. One that ends at once makes room for the next, so any number may run before the next timer. */
  readonly began: (bytes: number) => void;
}

interface PendingReservation {
  readonly bytes: number;
  readonly reserved: Promise<void>;
  readonly begin: () => void;
}

interface Queue {
  readonly jobs: Map<object, PendingReservation>;
  /** The value of `sharedBytes` at which its first job would end. The lowest is next. */
  dueBytes: number;
}

export class Reservations {
  /** The oldest first. */
  private readonly running = new Map<object, { readonly bytes: number; readonly untilMs: number }>();
  private runningBytes = 0;
  private readonly queues = new Map<Reserver, Queue>();
  /** What each connection that always waits would have got so far, in equal shares. */
  private sharedBytes = 0;
  private readonly reservers = new Map<object, Reserver>();
  private backedUpFromMs = 0;

  constructor(private readonly deps: ReservationsDeps) {}

  get hasWaiting(): boolean {
    return this.queues.size > 0;
  }

  /** Returns a promise if `job` must wait. A job in steps asks before each; `bytes` is what it will take, roughly. */
  take(reserver: Reserver, job: object, bytes: number): Promise<void> | undefined {
    const [oldest] = this.running.keys();
    const goesOn = this.running.has(job) && (job === oldest || this.runningBytes <= this.deps.roomBytes());
    if (!goesOn) this.stop(job);
    if (goesOn || (!this.hasWaiting && !reserver.isBackedUp && this.hasRoom(bytes))) {
      this.run(job, bytes);
      return undefined;
    }
    const queue = this.queues.get(reserver) ?? { jobs: new Map(), dueBytes: this.sharedBytes + bytes };
    if (!queue.jobs.has(job)) {
      const { promise: reserved, resolve: begin } = Promise.withResolvers<void>();
      queue.jobs.set(job, { bytes, reserved, begin });
      this.queues.set(reserver, queue);
      this.reservers.set(job, reserver);
    }
    return queue.jobs.get(job)!.reserved;
  }

  /** The job is over. If it was waiting, its promise resolves. */
  end(job: object): void {
    const reserver = this.reservers.get(job);
    if (reserver !== undefined) this.dequeue(reserver, job);
    if (this.stop(job)) this.pass();
  }

  /** Begins the jobs for which there is room. To be called from time to time while some wait. */
  pass(): void {
    if (!this.hasWaiting) return;
    const nowMs = this.deps.nowMs();
    for (const [job, { untilMs }] of this.running) if (untilMs <= nowMs) this.stop(job);
    for (let reserver = this.next(nowMs); reserver !== undefined; reserver = this.next(nowMs)) {
      const queue = this.queues.get(reserver)!;
      const [job, { bytes }] = queue.jobs.entries().next().value!;
      if (!this.hasRoom(bytes)) return;
      // It may not read one stream because it waits for another.
      if (reserver.isBackedUp) this.backedUpFromMs = nowMs + limits.backedUpReservationMs;
      this.run(job, bytes);
      this.sharedBytes += bytes / this.queues.size;
      this.dequeue(reserver, job);
      queue.dueBytes += queue.jobs.values().next().value?.bytes ?? 0;
      this.deps.began(bytes);
    }
  }

  private next(nowMs: number): Reserver | undefined {
    let [next, nextBytes]: [Reserver | undefined, number] = [undefined, Number.POSITIVE_INFINITY];
    for (const [reserver, { dueBytes }] of this.queues) {
      if (dueBytes < nextBytes && (nowMs >= this.backedUpFromMs || !reserver.isBackedUp))
        [next, nextBytes] = [reserver, dueBytes];
    }
    return next;
  }

  private hasRoom(bytes: number): boolean {
    return this.running.size === 0 || this.runningBytes + bytes <= this.deps.roomBytes();
  }

  private run(job: object, bytes: number): void {
    this.runningBytes += bytes - (this.running.get(job)?.bytes ?? 0);
    const forMs = Math.min(
      limits.reservationMsMin + bytes / limits.reservationBytesPerMs,
      limits.reservationMsMax,
    );
    this.running.set(job, { bytes, untilMs: this.deps.nowMs() + forMs });
  }

  private stop(job: object): boolean {
    this.runningBytes -= this.running.get(job)?.bytes ?? 0;
    return this.running.delete(job);
  }

  private dequeue(reserver: Reserver, job: object): void {
    const { jobs } = this.queues.get(reserver)!;
    jobs.get(job)!.begin();
    jobs.delete(job);
    this.reservers.delete(job);
    if (jobs.size === 0) this.queues.delete(reserver);
  }
}
