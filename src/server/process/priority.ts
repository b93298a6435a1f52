import { getPriority, setPriority } from "node:os";
import { threadIds } from "../../base/async/thread-pool.js";

/** A nice value: a thread at -5 gets three times the CPU time of one at 0. */
const raisedPriority = -5;

/**
 * Raises the priority of this process. A member answers in one thread, and beside programs that compute, this thread would wait for a
 * CPU with every message, because it uses more time than its share; etcd spreads the same work over many threads. The threads
 * that hash passwords need it too: it halves the time of a login on a busy host.
 * Nothing changes without the right to do so, or if the process was started with another priority (`nice`).
 */
export function raisePriority(): void {
  if (getPriority() !== 0) return;
  // Linux has a priority for each thread. Those that start later begin with that of this thread.
  // 0 needs no /proc: it is this thread on Linux, and the whole process elsewhere.
  for (const thread of [0, ...threadIds()]) {
    try {
      setPriority(thread, raisedPriority);
    } catch {
      // The thread has ended, or the member has neither root nor CAP_SYS_NICE and runs as it was started.
    }
  }
}
