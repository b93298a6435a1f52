/**
 * Bounds the lines that an overloaded member repeats for each request or connection, so that complaining does not add to its load. The
 * first lines of a second with the same message pass, and the others are counted.
 */
import { setTimeout } from "../../base/timers.js";

/** The same limit as in etcd's logger. */
const linesPerWindowMax = 100;
const windowMs = 1_000;

export class LogSampler {
  private readonly counts = new Map<string, number>();
  private timer: NodeJS.Timeout | undefined;

  constructor(private readonly suppressed: (message: string, lines: number) => void) {}

  passes(message: string): boolean {
    this.timer ??= setTimeout(() => this.endWindow(), windowMs).unref();
    const count = (this.counts.get(message) ?? 0) + 1;
    this.counts.set(message, count);
    return count <= linesPerWindowMax;
  }

  private endWindow(): void {
    const counts = [...this.counts];
    this.counts.clear();
    this.timer = undefined;
    for (const [message, count] of counts)
      if (count > linesPerWindowMax) this.suppressed(message, count - linesPerWindowMax);
  }
}
