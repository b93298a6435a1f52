/**
 * Guards work on a disk that may hang. Each hung call keeps a thread of the pool, which DNS and password hashing need too. So a task runs
 * once at a time, however often it is asked for.
 */

import { setTimeout } from "../timers.js";
import { InOrder } from "./in-order.js";

/** A connection or request waits this long for a certificate file or the size of a disk. */
const fileWaitMsMax = 500;

/** The result of the function is that of a run which began after the call. Calls during a run share the next one. */
export function oneAtATime<Result>(task: () => Promise<Result>): () => Promise<Result> {
  const runs = new InOrder();
  let next: Promise<Result> | undefined;
  return () => {
    next ??= runs.run(() => {
      next = undefined;
      return task();
    });
    return next;
  };
}

/**
 * The same for a read that a request waits for. If it takes longer than fileWaitMsMax, callers get `fallback()`: at once from then
 * on, until the disk answers.
 */
export function readOrElse<Result>(
  read: () => Promise<Result>,
  fallback: () => Result,
): () => Promise<Result> {
  let hangs = false;
  return oneAtATime(async () => {
    if (hangs) return fallback();
    const reading = read();
    await new Promise<void>((resolve) => {
      hangs = true;
      const late = setTimeout(resolve, fileWaitMsMax).unref();
      const end = (): void => {
        hangs = false;
        clearTimeout(late);
        resolve();
      };
      reading.then(end, end);
    });
    return hangs ? fallback() : reading;
  });
}
