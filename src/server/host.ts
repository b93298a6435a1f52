/**
 * What a member gets from its process. In a process of its own, it may use signals and keep the process alive. A
 * program that embeds members handles its own signals, and may end while members run.
 */
import type { Clock } from "../core/ports/clock.js";
import type { DataGuard } from "../memory/data-guard.js";
import type { Memory } from "../memory/memory.js";
import type { ConnectPeer } from "../net/peer/lane.js";

export interface Host {
  readonly clock: Clock;
  /** The members of one process share it. */
  readonly memory: Memory;
  /** Refuses data before it fills the memory. Undefined in a test. */
  readonly dataGuard: DataGuard | undefined;
  /** False: the open ports and connections of the member do not keep the process alive. */
  readonly holdsProcess: boolean;
  /** Ends waits of a member that is still starting. */
  readonly stopSignal: AbortSignal;
  /** Called after each turn of the member. */
  readonly turned: () => void;
  /** Wraps the function that connects to other members, so that tests can cut connections. */
  readonly reach: (connect: ConnectPeer) => ConnectPeer;
}
