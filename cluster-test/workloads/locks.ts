/**
 * Clients take one lock in turn and change a counter outside the store under it, which the fencing revision of the lock guards.
 * Two holders at a time, or a fencing revision that does not rise, break a promise.
 */
import type { QuorateClient } from "../../src/client/index.js";
import { type HeldLock, Mutex, openSession } from "../../src/client/recipes/index.js";
import { type Breach, Clients, outcomeOf, type Timed, type Workload, withoutFaults } from "./workload.js";

const ttlSeconds = 5;
const waitMs = 10_000;
/** How often a holder asks the store whether it still has the lock, at most. */
const checksMax = 4;

/** The time for which a client held the lock. It starts with the answer that gave it the lock. */
export interface Hold extends Timed {
  readonly fence: bigint;
  /** The last request after which the store confirmed the lock. The client held it then, whatever happened later. */
  readonly confirmedMs: number;
}

/** A counter that refuses clients with an older lock than the newest that it has seen. */
class FencedCounter {
  private newest = 0n;
  private value = 0;

  /** Undefined if it refuses. */
  read(fence: bigint): number | undefined {
    if (fence < this.newest) return undefined;
    this.newest = fence;
    return this.value;
  }

  /** False if it refuses. */
  write(fence: bigint, value: number): boolean {
    if (fence < this.newest) return false;
    this.newest = fence;
    this.value = value;
    return true;
  }
}

export class Locks implements Workload {
  readonly operations: Hold[] = [];
  private readonly clients: Clients<QuorateClient>;
  private readonly counter = new FencedCounter();
  private increments = 0;

  constructor(
    private readonly prefix: string,
    open: (at: number) => QuorateClient,
  ) {
    this.clients = new Clients({ count: 4, restMs: 50, open }, (client, name) =>
      withoutFaults(() => this.step(client, name)),
    );
  }

  stop(): Promise<void> {
    return this.clients.stop();
  }

  async check(): Promise<readonly Breach[]> {
    const breaches = [...checkHolds(this.operations)];
    const counted = this.counter.read(BigInt(Number.MAX_SAFE_INTEGER));
    if (counted !== this.increments)
      breaches.push({ what: `the counter is ${counted} after ${this.increments} changes`, operations: [] });
    return breaches;
  }

  private async step(client: QuorateClient, name: string): Promise<void> {
    const session = await openSession(client, { ttlSeconds });
    try {
      const signal = AbortSignal.any([session.lost, AbortSignal.timeout(waitMs)]);
      const held = await new Mutex(session, `${this.prefix}lock`).lock({ signal });
      await this.hold(client, name, held);
      // Without this, the lock ends with the session.
      if (Math.random() < 0.5) await held.unlock();
    } finally {
      await session.close();
    }
  }

  private async hold(client: QuorateClient, name: string, held: HeldLock): Promise<void> {
    const startedMs = performance.now();
    let confirmedMs = startedMs;
    const fence = held.fencingRevision;
    for (let check = Math.random() * checksMax; check > 0; check--) {
      const before = this.counter.read(fence);
      const askedMs = performance.now();
      const answer = await outcomeOf(client.kv.txn().if(held.isOwner()).commit());
      if (answer.kind !== "done" || !answer.answer.succeeded) break;
      confirmedMs = askedMs;
      if (before !== undefined && this.counter.write(fence, before + 1)) this.increments++;
    }
    this.operations.push({ client: name, startedMs, endedMs: performance.now(), fence, confirmedMs });
  }
}

/** In the order of their fencing revisions, each holder must have lost the lock before the next one has it. */
export function checkHolds(holds: readonly Hold[]): readonly Breach[] {
  const breaches: Breach[] = [];
  let last: Hold | undefined;
  for (const next of holds.toSorted((one, other) => Number(one.fence - other.fence))) {
    if (last !== undefined && last.fence === next.fence)
      breaches.push({ what: `two locks have the fencing revision ${next.fence}`, operations: [last, next] });
    else if (last !== undefined && next.startedMs < last.confirmedMs)
      breaches.push({
        what: `${last.client} and ${next.client} held the lock at once`,
        operations: [last, next],
      });
    if (last === undefined || next.confirmedMs >= last.confirmedMs) last = next;
  }
  return breaches;
}
