/** What the parts of a member see of their event loop (loop.ts), and what that needs of its process. */
import type { Origin } from "./client.js";

/** Each is a total since the start of the process. A reader takes the difference over the time that it cares about. */
export interface LoopReadings {
  /** CPU time of all threads. Costs a system call. */
  cpuMs(): number;
  /** Time in which the loop's thread was ready and had no CPU; 0 where the system does not tell. Costs a system call. */
  cpuWaitMs(): number;
  /** Time in which the loop had nothing to do. */
  idleMs(): number;
  /** The number of turns so far. */
  turnCount(): number;
}

/** Node.js is one source (process-loop.ts), and the simulator another. */
export interface LoopSource extends LoopReadings {
  /** The length of a slice, normally `loopFigures.sliceMs`. It is 0 where code takes no time, so that events can come between any two steps. */
  readonly sliceMs: number;
  /** Monotonic, and includes the time that the running code has taken. */
  nowMs(): number;
  /** Resolves after the events that are ready now. */
  nextTurn(): Promise<void>;
  /** Resolves after the shortest time that the thread can sleep: a millisecond. Other events are handled meanwhile. */
  rest(): Promise<void>;
  /** Resolves after the work that the running code has deferred, and before any other event. */
  settled(): Promise<void>;
}

export interface LoopPort {
  readonly readings: LoopReadings;
  /**
   * All long work awaits this after each step, however short. It resolves at once until the slice of that work is used up, and then in
   * a later turn, in the order of the clients. Work of the member itself has no `origin`.
   */
  readonly nextStep: (origin?: Origin) => Promise<void>;
  /** A stream awaits this after many keep-alives, and a connection after sending much. They share the time of a turn with lists. */
  nextShare(origin: Origin | undefined): Promise<void>;
  /** Call it in each turn that appends or applies entries. The member's long work gives way while the log has entries to apply. */
  noteWrites(areInFlight: boolean): void;
  /** True while clients ask for more than the turns have time for. */
  readonly isOverloaded: boolean;
  readonly handshakes: {
    /** How long the oldest new connection has waited for its TLS handshake; 0 unless it waits behind clients that keep their connections. */
    backlogMs(): number;
  };
}
