/** The ways in which a member can be degraded: it runs and accepts connections, but is clearly worse off than a quorum of the others. */

/** The worst first. A member that has several reports the first. */
export const degradations = ["cutOff", "lagging", "starved", "stalledDisk", "slowDisk"] as const;

/**
 * - cutOff: it hears neither a leader nor a quorum.
 * - lagging: it has applied so much less than the leader has committed that linearizable reads would wait, or it is about to,
 *   because its memory for entries that wait for the disk runs out.
 * - starved: its event loop gets too little CPU time.
 * - stalledDisk: a write to its log does not end.
 * - slowDisk: writes to its log take much longer than at the others.
 */
export type Degradation = (typeof degradations)[number];

/**
 * True if a member with this degradation should answer calls itself. Nobody waits for the disk of a minority, and a forwarded
 * call would wait for the CPU of a starved member just as long.
 */
export function servesDespite(degradation: Degradation | undefined): boolean {
  return degradation !== "cutOff" && degradation !== "lagging";
}
