/** A client's keep-alive, and what became of it. Plain values, as there may be hundreds of thousands in a second. */
import type { LeaseId } from "../../base/brand.js";
import type { RenewalTicket } from "./lease.js";

/** A keep-alive that cannot be answered at once. */
export interface Renewal {
  readonly ticket: RenewalTicket;
  readonly lease: LeaseId;
  /** When it reached this member, on the monotonic clock. */
  readonly arrivedMs: number;
  /** Its caller waits until then, on the monotonic clock. */
  readonly untilMs: number;
}

/** The lease was kept: it lives this many seconds from now. Never 0. */
export type KeptSeconds = number;

/** "gone": there is no such lease, or no longer. "notLeader": this member does not lead; ask the one that does. */
export type RenewalOutcome = KeptSeconds | "gone" | "notLeader";
