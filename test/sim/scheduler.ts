/**
 * Virtual time: a heap of events that run one after the other on one thread. All microtasks that an event starts run
 * before the next event. The order of everything is therefore given by the order of events, and this by the seed.
 *
 * While the scheduler runs, `setImmediate` uses virtual time, because the driver of a member ends its turns with it.
 */
import { nextTurn } from "../../src/base/async/next-turn.js";
import { processLoop } from "../../src/loop/process-loop.js";

/** The process whose code an event runs. It may be dead or paused when the event is due. */
export interface Owner {
  readonly alive: boolean;
  /** No event of this owner runs before this time. */
  readonly pausedUntilUs: number;
  /** Its events wait here while it is busy. Undefined: its work takes no time. */
  readonly cpu?: { enqueue(action: () => void): void } | undefined;
}

interface ScheduledEvent {
  timeUs: number;
  sequence: number;
  readonly owner: Owner | undefined;
  readonly action: () => void;
  /** The event was due while its owner was paused, and waits for the end of the pause. */
  readonly isHeld: boolean;
}

/** Virtual time between a call of `setImmediate` and its callback. */
const turnDelayUs = 30;

const realSetImmediate = globalThis.setImmediate;
const realNextStep = processLoop.nextStep;
/** Runs all waiting microtasks. Node.js calls this function after each callback. It has no public name. */
const drainMicrotasks = (process as unknown as { _tickCallback(): void })._tickCallback;

export class Scheduler {
  nowUs = 0;
  /** Number of events run so far. */
  count = 0;
  /** The owner of the running event. */
  current: Owner | undefined;
  private readonly heap: ScheduledEvent[] = [];
  private sequence = 0;

  /** `afterEvent` is called after each event and its microtasks. */
  constructor(private readonly afterEvent: (owner: Owner | undefined) => void) {}

  after(delayUs: number, owner: Owner | undefined, action: () => void): void {
    this.pushNew(this.nowUs + Math.max(0, delayUs), owner, action, false);
  }

  /** Runs `action` as `owner`: now, or after its pause. Does nothing if `owner` is dead. */
  as(owner: Owner, action: () => void): void {
    if (!owner.alive) return;
    if (owner.pausedUntilUs > this.nowUs) this.pushNew(owner.pausedUntilUs, owner, action, true);
    else this.dispatch(owner, action);
  }

  /** Call this when the pause of `owner` ends early. Its waiting events run now, in the order in which they were due. */
  wake(owner: Owner): void {
    const isHeld = (event: ScheduledEvent): boolean => event.isHeld && event.owner === owner;
    const held = this.heap.filter(isHeld).sort((a, b) => (isBefore(a, b) ? -1 : 1));
    const others = this.heap.filter((event) => !isHeld(event));
    this.heap.length = 0;
    for (const event of others) this.push(event);
    for (const { action } of held) this.after(0, owner, action);
  }

  /** Resolves after `delayUs`, or never if `owner` dies before. */
  sleep(delayUs: number, owner: Owner): Promise<void> {
    return new Promise((resolve) => this.after(delayUs, owner, resolve));
  }

  /** Runs events until `limitUs`, or until `isOver` returns true. */
  run(limitUs: number, isOver: () => boolean): void {
    globalThis.setImmediate = ((action: () => void) => {
      this.after(turnDelayUs, this.current, action);
    }) as unknown as typeof setImmediate;
    // The services pause through the loop of the real process, which has the real timers and the real clock.
    Object.assign(processLoop, { nextStep: nextTurn });
    try {
      while (!isOver()) {
        const next = this.heap[0];
        if (next === undefined || next.timeUs > limitUs) {
          this.nowUs = limitUs;
          return;
        }
        this.pop();
        this.runEvent(next);
      }
    } finally {
      globalThis.setImmediate = realSetImmediate;
      Object.assign(processLoop, { nextStep: realNextStep });
    }
  }

  private runEvent(event: ScheduledEvent): void {
    const { owner } = event;
    this.nowUs = event.timeUs;
    if (owner !== undefined) {
      if (!owner.alive) return;
      if (owner.pausedUntilUs > event.timeUs) {
        this.pushNew(owner.pausedUntilUs, owner, event.action, true);
        return;
      }
    }
    this.count++;
    this.dispatch(owner, event.action);
  }

  private dispatch(owner: Owner | undefined, action: () => void): void {
    if (owner?.cpu === undefined) this.runAs(owner, action);
    else owner.cpu.enqueue(action);
  }

  /** Runs `action` now, whatever the state of `owner` is. */
  runAs(owner: Owner | undefined, action: () => void): void {
    this.current = owner;
    action();
    drainMicrotasks();
    this.afterEvent(owner);
    this.current = undefined;
  }

  private pushNew(timeUs: number, owner: Owner | undefined, action: () => void, isHeld: boolean): void {
    this.push({ timeUs, sequence: this.sequence++, owner, action, isHeld });
  }

  private push(event: ScheduledEvent): void {
    const { heap } = this;
    let at = heap.length;
    heap.push(event);
    while (at > 0) {
      const parent = (at - 1) >>> 1;
      const above = heap[parent]!;
      if (isBefore(above, event)) break;
      heap[at] = above;
      at = parent;
    }
    heap[at] = event;
  }

  private pop(): void {
    const { heap } = this;
    const last = heap.pop()!;
    if (heap.length === 0) return;
    let at = 0;
    for (;;) {
      let child = 2 * at + 1;
      if (child >= heap.length) break;
      if (child + 1 < heap.length && isBefore(heap[child + 1]!, heap[child]!)) child++;
      if (isBefore(last, heap[child]!)) break;
      heap[at] = heap[child]!;
      at = child;
    }
    heap[at] = last;
  }
}

function isBefore(a: ScheduledEvent, b: ScheduledEvent): boolean {
  return a.timeUs < b.timeUs || (a.timeUs === b.timeUs && a.sequence < b.sequence);
}

/** Calls `run` from a macrotask, because microtasks cannot be drained from inside a promise. */
export function outsidePromises<Result>(run: () => Result): Promise<Result> {
  return new Promise((resolve, reject) => {
    realSetImmediate(() => {
      try {
        resolve(run());
      } catch (error) {
        reject(error);
      }
    });
  });
}
