/** Clients that repeat each call at other members until it is answered, and measure how long this takes. */
import { setTimeout as delay } from "node:timers/promises";
import { connect, type QuorateClient, QuorateClientError } from "../../src/client/index.js";
import { deferred } from "../../test/support/cleanup.js";
import { patienceMs, within } from "../../test/support/within.js";

/** Short, so that a member that does not answer costs little time: the next attempt goes to another one. */
const attemptTimeoutMs = 1_000;
const retryPauseMs = 10;
const restMs = 20;

export class RetryingCallers {
  /** Number of answered calls. */
  calls = 0;
  private puts = 0;
  private waiters: { readonly puts: number; readonly resolve: () => void }[] = [];
  private longestMs = 0;
  private stopped = false;
  private readonly clients: readonly QuorateClient[];
  private readonly loops: Promise<unknown>;

  /**
   * Each caller puts and reads its own key. The values are not checked: an attempt without an answer may be applied
   * after later ones.
   */
  constructor(endpoints: readonly string[], count: number) {
    this.clients = Array.from({ length: count }, () =>
      connect({ endpoints, timeouts: { callMs: attemptTimeoutMs } }),
    );
    this.loops = Promise.all(this.clients.map((client, at) => this.run(client, `caller/${at}`)));
    // `stop` reports the failure.
    this.loops.catch(() => undefined);
  }

  /** The longest time in ms from the first attempt of a call to its answer, since the last call of this method. */
  takeLongestMs(): number {
    const longestMs = Math.round(this.longestMs);
    this.longestMs = 0;
    return longestMs;
  }

  /** Resolves after `more` further puts that were answered. */
  answer(more: number): Promise<void> {
    const puts = this.puts + more;
    const done = new Promise<void>((resolve) => this.waiters.push({ puts, resolve }));
    const broken = this.loops.then(() => done);
    return within(patienceMs(more), `${more} puts answered`, Promise.race([done, broken]));
  }

  async stop(): Promise<void> {
    this.stopped = true;
    await using _clients = deferred(() => Promise.all(this.clients.map((client) => client.close())));
    await this.loops;
  }

  private async run(client: QuorateClient, key: string): Promise<void> {
    for (let count = 1; !this.stopped; count++) {
      await this.untilAnswered(() => client.kv.put(key, `${count}`));
      this.notePut();
      await this.untilAnswered(() => client.kv.get(key));
      await delay(restMs);
    }
  }

  private notePut(): void {
    this.puts++;
    for (const waiter of this.waiters) if (waiter.puts <= this.puts) waiter.resolve();
    this.waiters = this.waiters.filter(({ puts }) => puts > this.puts);
  }

  private async untilAnswered(call: () => Promise<unknown>): Promise<void> {
    const startedMs = performance.now();
    for (;;) {
      try {
        await call();
        this.calls++;
        return;
      } catch (error) {
        if (!(error instanceof QuorateClientError)) throw error;
        if (this.stopped) return;
        await delay(retryPauseMs);
      } finally {
        // Failed attempts count too, so that an outage at the end of a run is seen.
        this.longestMs = Math.max(this.longestMs, performance.now() - startedMs);
      }
    }
  }
}
