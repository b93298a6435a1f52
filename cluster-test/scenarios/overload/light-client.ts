/** A client that writes twenty times a second, and records what it feels. */
import { atRate } from "../../clients/open-loop.js";
import type { PlainConnection } from "../../clients/plain-connection.js";

const perSecond = 20;
/** A cluster that needs longer for a small write is out of service. */
const slowMs = 500;

export class LightClient {
  readonly tookMs: number[] = [];
  readonly errors: unknown[] = [];
  private lastBadMs = -Infinity;
  /** When each running call began, the oldest first. */
  private readonly running = new Map<number, number>();
  private readonly over = new AbortController();

  /** `travelMs`: the time that a write spends on slow links and disks. */
  constructor(
    connections: readonly PlainConnection[],
    private readonly travelMs: number,
    write: (connection: PlainConnection, number: number) => Promise<unknown>,
  ) {
    void atRate(perSecond, this.over.signal, async (number) => {
      const beganMs = performance.now();
      this.running.set(number, beganMs);
      const hasFailed = await write(connections[number % connections.length]!, number).then(
        () => false,
        (error) => this.errors.push(error) > 0,
      );
      this.running.delete(number);
      this.tookMs.push(performance.now() - beganMs);
      if (hasFailed || this.isSlow(beganMs)) this.lastBadMs = Math.max(this.lastBadMs, beganMs);
    });
  }

  /** When the last write began that failed or was slow. */
  get troubledUntilMs(): number {
    return Math.max(this.lastBadMs, ...[...this.running.values()].filter((ms) => this.isSlow(ms)));
  }

  [Symbol.dispose](): void {
    this.over.abort();
  }

  private isSlow(beganMs: number): boolean {
    return performance.now() - beganMs > slowMs + this.travelMs;
  }
}
