/**
 * Tells a member that heartbeat intervals have passed. A busy leader has a timer for each interval. For an idle member
 * these timers would be most of its work, and a follower hears its leader as often. So it sleeps longer, and counts the intervals when it
 * wakes up: at a heartbeat of its leader, or by a slow timer. If the leader is silent, the fast timers start again, so an election
 * comes as early as without this.
 */
import type { Clock } from "../../core/ports/clock.js";

/** Intervals without a request before a member without a leader rests. By then the store has flushed the last changes. */
const quietTicks = 30;
/** Intervals after a request in which a follower does not rest. */
const awakeTicks = 5;

interface TicksOptions {
  readonly intervalMs: number;
  /** Intervals without a leader before an election. */
  readonly electionTicks: number;
}

interface TicksDeps {
  readonly clock: Clock;
  /** Called for each interval. */
  readonly tick: () => void;
  /** True while the member needs no tick on time. */
  readonly mayRest: () => boolean;
  /** True while the heartbeats of a leader come. */
  readonly hearsLeader: () => boolean;
}

export class Ticks {
  private isResting = false;
  private quiet = 0;
  private awake = 0;
  /** When the last interval that was counted ended. */
  private countedMs = 0;
  private stopTimer: () => void;
  /** The most intervals that pass at once. The rest of an election timeout passes in real time, with time to hear the leader. */
  private readonly restTicks: number;

  constructor(
    private readonly options: TicksOptions,
    private readonly deps: TicksDeps,
  ) {
    this.restTicks = Math.max(1, Math.floor(options.electionTicks / 2));
    this.stopTimer = this.startTimer();
  }

  /** Call it before an event other than a heartbeat, and after a change of the leader. */
  wake(): void {
    this.quiet = 0;
    if (this.isResting && !this.deps.hearsLeader()) this.endRest();
  }

  /** Replaces `wake` where clients wait: they must not wait for the slow timer if the leader falls silent. */
  stayAwake(): void {
    this.quiet = 0;
    this.awake = awakeTicks;
    if (this.isResting) this.endRest();
  }

  /** Call it before a heartbeat, or the answer to one. */
  heartbeat(): void {
    if (this.isResting) this.countPassed();
  }

  stop(): void {
    this.stopTimer();
  }

  private startTimer(): () => void {
    return this.deps.clock.every(this.options.intervalMs, () => {
      this.deps.tick();
      const isQuiet = ++this.quiet >= quietTicks && this.deps.mayRest();
      if (this.awake > 0) this.awake--;
      else if (isQuiet || this.deps.hearsLeader()) this.rest();
    });
  }

  private rest(): void {
    this.stopTimer();
    this.isResting = true;
    this.countedMs = this.deps.clock.monotonicMs();
    this.stopTimer = this.deps.clock.every(this.restTicks * this.options.intervalMs, () => {
      this.countPassed();
      if (this.isResting && !this.deps.mayRest()) this.endRest();
    });
  }

  private endRest(): void {
    this.isResting = false;
    this.stopTimer();
    this.stopTimer = this.startTimer();
    this.countPassed();
  }

  private countPassed(): void {
    const nowMs = this.deps.clock.monotonicMs();
    const passed = Math.round((nowMs - this.countedMs) / this.options.intervalMs);
    if (passed === 0) return;
    this.countedMs = nowMs;
    for (let count = Math.min(passed, this.restTicks); count > 0; count--) this.deps.tick();
  }
}
