/**
 * Calls that a process makes from time to time, as looks at caches, disks and connections. They share one timer, so that an
 * idle process wakes up twice a second for all of them: to wake up costs more than most of these calls.
 */
import { setInterval, type Timer } from "../timers.js";

/** The timer fires this often. */
export const sharedIntervalMs = 500;
/** A process that has not run for longer was frozen: the timer has missed a call. */
export const freezeMs = 2 * sharedIntervalMs;

interface Task {
  readonly every: number;
  readonly run: () => void;
  left: number;
}

const tasks = new Set<Task>();
let timer: Timer | undefined;

/**
 * Calls `run` every `intervalMs` until the returned function is called. Multiples of `sharedIntervalMs` share the timer, and
 * their first call comes up to that much early; any other interval has its own timer. No timer keeps the process alive.
 */
export function sharedInterval(intervalMs: number, run: () => void): () => void {
  const every = intervalMs / sharedIntervalMs;
  if (!Number.isInteger(every)) {
    const own = setInterval(run, intervalMs).unref();
    return () => clearInterval(own);
  }
  const task = { every, run, left: every };
  tasks.add(task);
  timer ??= setInterval(runDue, sharedIntervalMs).unref();
  return () => {
    tasks.delete(task);
    if (tasks.size > 0) return;
    clearInterval(timer);
    timer = undefined;
  };
}

function runDue(): void {
  for (const task of tasks) {
    if (--task.left > 0) continue;
    task.left = task.every;
    task.run();
  }
}
