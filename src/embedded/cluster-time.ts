/** The time of a test cluster: that of the machine, or one that the test moves. */
import type { Clock } from "../core/ports/clock.js";
import type { RunningServer } from "../server/embed.js";
import { quietClock } from "./quiet-clock.js";

/** A message needs one turn of the event loop to reach another member, and some more until it is handled. */
const quietTurns = 8;
/** A cluster that can elect a leader does so within this time. */
const readyMsMax = 60_000;

export class ClusterTime {
  readonly clock: Clock;
  private readonly virtual: VirtualClock | undefined;

  constructor(
    kind: "real" | "virtual",
    private readonly servers: () => readonly RunningServer[],
  ) {
    this.virtual = kind === "virtual" ? new VirtualClock() : undefined;
    this.clock = this.virtual ?? quietClock;
  }

  async advance(ms: number): Promise<void> {
    if (this.virtual === undefined)
      throw new Error('only a cluster with { clock: "virtual" } can be advanced');
    await this.virtual.advance(ms, () => this.settled());
  }

  /** Waits for `work` of members. A clock that stands still is moved for it, because elections take time. */
  async pass<Result>(work: Promise<Result>): Promise<Result> {
    if (this.virtual === undefined) return work;
    let over = false;
    const settled = work.finally(() => {
      over = true;
    });
    settled.catch(() => {});
    for (let passedMs = 0; !over && passedMs < readyMsMax; passedMs += 10) await this.advance(10);
    return settled;
  }

  /** Resolves when no member has anything to do before the next timer. */
  private async settled(): Promise<void> {
    for (let quiet = 0; quiet < quietTurns; quiet++) {
      await new Promise((resolve) => setImmediate(resolve));
      if (!this.servers().every(({ member: { parts } }) => parts.driver.isIdle && !parts.output.isWriting))
        quiet = -1;
    }
  }
}

interface Timer {
  dueMs: number;
  /** Undefined: fires once. */
  readonly intervalMs: number | undefined;
  readonly fire: () => void;
}

/** A clock that stands still until the test moves it. All members of a test cluster share it. */
export class VirtualClock implements Clock {
  private readonly startedMs = Date.now();
  private elapsedMs = 0;
  private readonly timers = new Set<Timer>();

  nowMs(): number {
    return this.startedMs + this.elapsedMs;
  }

  monotonicMs(): number {
    return this.elapsedMs;
  }

  every(intervalMs: number, fire: () => void): () => void {
    return this.add(intervalMs, { intervalMs, fire });
  }

  after(delayMs: number, fire: () => void): () => void {
    return this.add(delayMs, { intervalMs: undefined, fire });
  }

  /** Moves on by `ms`. After all timers of one moment, `settle` waits for their consequences. */
  async advance(ms: number, settle: () => Promise<void>): Promise<void> {
    const endMs = this.elapsedMs + ms;
    for (;;) {
      let nextMs = endMs;
      for (const { dueMs } of this.timers) nextMs = Math.min(nextMs, dueMs);
      this.elapsedMs = Math.max(this.elapsedMs, nextMs);
      this.fireDue();
      await settle();
      if (nextMs === endMs && ![...this.timers].some(({ dueMs }) => dueMs <= endMs)) return;
    }
  }

  private add(delayMs: number, timer: Omit<Timer, "dueMs">): () => void {
    const added: Timer = { ...timer, dueMs: this.elapsedMs + Math.max(1, delayMs) };
    this.timers.add(added);
    return () => this.timers.delete(added);
  }

  private fireDue(): void {
    for (const timer of [...this.timers]) {
      if (timer.dueMs > this.elapsedMs || !this.timers.has(timer)) continue;
      if (timer.intervalMs === undefined) this.timers.delete(timer);
      else timer.dueMs = this.elapsedMs + Math.max(1, timer.intervalMs);
      timer.fire();
    }
  }
}

/** The clock of one member of a test cluster. While the member is paused, none of its timers fires. */
export class MemberClock implements Clock {
  isPaused = false;
  /** The timers that became due during the pause. */
  private readonly late = new Set<() => void>();

  constructor(private readonly clock: Clock) {}

  nowMs(): number {
    return this.clock.nowMs();
  }

  monotonicMs(): number {
    return this.clock.monotonicMs();
  }

  every(intervalMs: number, fire: () => void): () => void {
    return this.withPauses(fire, (due) => this.clock.every(intervalMs, due));
  }

  after(delayMs: number, fire: () => void): () => void {
    return this.withPauses(fire, (due) => this.clock.after(delayMs, due));
  }

  pause(): void {
    this.isPaused = true;
  }

  /** Fires once what was due meanwhile. */
  resume(): void {
    this.isPaused = false;
    const late = [...this.late];
    this.late.clear();
    for (const fire of late) fire();
  }

  private withPauses(fire: () => void, start: (due: () => void) => () => void): () => void {
    const cancel = start(() => {
      if (this.isPaused) this.late.add(fire);
      else fire();
    });
    return () => {
      this.late.delete(fire);
      cancel();
    };
  }
}
