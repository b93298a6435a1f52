/**
 * Writers that put unique keys and record the acknowledged puts, which must never be lost. A put that fails may
 * have been applied or not.
 */
import { setTimeout as delay } from "node:timers/promises";
import { connect, type QuorateClient } from "../../src/client/index.js";
import type { Access } from "../../test/support/clients/access.js";
import { timeOf } from "../../test/support/time-of.js";
import { patienceMs, within } from "../../test/support/within.js";
import { loadRestMs } from "../clients/rest.js";

export interface Acknowledged {
  readonly key: string;
  readonly value: string;
  readonly revision: number;
}

export interface TimedPut extends Acknowledged {
  readonly sentMs: number;
  readonly acknowledgedMs: number;
}

const putMsDefault = 2_000;

export interface WritersOptions {
  readonly count: number;
  readonly valueBytes: number;
  /** Pause after each put. Default: `loadRestMs`. */
  readonly restMs?: number;
  /** Time limit of a put. Default: 2,000. */
  readonly putMs?: number;
}

export class Writers implements AsyncDisposable {
  readonly acknowledged: TimedPut[] = [];
  /** Puts without an answer: they may have been applied or not. */
  unknown = 0;
  private readonly clients: readonly QuorateClient[];
  private readonly loops: readonly Promise<void>[];
  private stopped = false;
  /** While set, no new put begins. */
  private gate: { readonly open: Promise<void>; readonly release: () => void } | undefined;
  private waiters: { readonly count: number; readonly resolve: () => void }[] = [];

  constructor(
    access: Access,
    private readonly options: WritersOptions,
  ) {
    const { endpoints } = access;
    // Each starts with another endpoint, so that followers also forward requests.
    this.clients = Array.from({ length: options.count }, (_, at) =>
      connect({
        ...access,
        endpoints: endpoints.map((_, shift) => endpoints[(at + shift) % endpoints.length]!),
      }),
    );
    this.loops = this.clients.map((client, at) => this.write(client, at));
  }

  /** Resolves after `more` further acknowledged puts. Rejects if the cluster accepts none. */
  acknowledge(more: number): Promise<void> {
    const count = this.acknowledged.length + more;
    const done = new Promise<void>((resolve) => this.waiters.push({ count, resolve }));
    return within(patienceMs(more), `${more} puts acknowledged`, done);
  }

  /** The puts a second that are acknowledged until `work` ends. */
  async rateDuring(work: Promise<unknown>): Promise<number> {
    const before = this.acknowledged.length;
    const tookMs = await timeOf(() => work);
    return Math.round((1_000 * (this.acknowledged.length - before)) / tookMs);
  }

  /** Holds back new puts until `resume`. Puts under way continue. */
  pause(): void {
    if (this.gate !== undefined || this.stopped) return;
    const { promise: open, resolve: release } = Promise.withResolvers<void>();
    this.gate = { open, release };
  }

  resume(): void {
    this.gate?.release();
    this.gate = undefined;
  }

  async stop(): Promise<void> {
    this.stopped = true;
    this.resume();
    await Promise.all(this.loops);
    await Promise.all(this.clients.map((client) => client.close()));
  }

  [Symbol.asyncDispose](): Promise<void> {
    return this.stop();
  }

  private async write(client: QuorateClient, writer: number): Promise<void> {
    const { valueBytes, restMs = loadRestMs, putMs = putMsDefault } = this.options;
    for (let count = 0; !this.stopped; count++) {
      if (this.gate !== undefined) await this.gate.open;
      const key = `writer/${writer}/${String(count).padStart(8, "0")}`;
      const value = `${key}:`.padEnd(valueBytes, "x");
      try {
        const sentMs = Date.now();
        const answer = await client.kv.put(key, value, { timeoutMs: putMs });
        this.note({
          key,
          value,
          revision: Number(answer.header!.revision),
          sentMs,
          acknowledgedMs: Date.now(),
        });
      } catch {
        this.unknown++;
      }
      if (restMs > 0) await delay(restMs);
    }
  }

  private note(put: TimedPut): void {
    this.acknowledged.push(put);
    const due = this.waiters.filter((waiter) => waiter.count <= this.acknowledged.length);
    if (due.length === 0) return;
    this.waiters = this.waiters.filter((waiter) => !due.includes(waiter));
    for (const waiter of due) waiter.resolve();
  }
}
