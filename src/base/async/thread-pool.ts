/** The thread pool of Node.js. A process has one, whose size is fixed by its first job. Node.js does not report that size. */
import { access, readdirSync } from "node:fs";
import { limits } from "../limits.js";
import { readOptionalFile } from "../optional-file.js";

/** These three are libuv's. It names its threads since 1.50. */
const defaultThreads = 4;
const threadsMax = 1_024;
const threadName = "libuv-worker";

/** The rest is for the log's sync, passwords and DNS. */
const readsPart = 3 / 4;

let measured: number | undefined;

export function poolThreads(): number {
  if (measured === undefined) {
    // Any job starts all threads.
    access("/", () => {});
    measured = poolThreadsOf(process.env.UV_THREADPOOL_SIZE, threadIds().map(nameOf));
  }
  return measured;
}

/** The reads of values that all members of this process together may have in the pool. */
export function poolReadsMax(): number {
  return Math.max(1, Math.floor(readsPart * poolThreads()));
}

/** True if the pool cannot take all reads that one member has under way. */
export function isPoolSmall(): boolean {
  return poolReadsMax() < limits.readsAtOnceMax;
}

/**
 * A program may set the variable when the pool runs already, so it is checked against `names`: those of all threads of the process, if the
 * system lists them. They give only an upper bound, because a thread inherits the name of the one that starts it.
 */
export function poolThreadsOf(variable: string | undefined, names: readonly string[]): number {
  const given = variable === undefined ? defaultThreads : Number.parseInt(variable, 10) || 1;
  const requested = given < 0 ? threadsMax : Math.min(given, threadsMax);
  const named = names.filter((name) => name === threadName).length;
  if (named > 0) return Math.min(requested, named);
  return names.length === 0 || names.length > requested ? requested : defaultThreads;
}

/** The ids of all threads of this process. Empty without /proc. */
export function threadIds(): readonly number[] {
  try {
    return readdirSync("/proc/self/task").map(Number);
  } catch {
    return [];
  }
}

/** Empty if the thread has exited. */
function nameOf(thread: number): string {
  return readOptionalFile(`/proc/self/task/${thread}/comm`)?.trimEnd() ?? "";
}
