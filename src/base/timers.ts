/**
 * The timers of all layers, also in browsers. They work as the global ones, but for any time: a global timer above 24 days fires at once,
 * again and again if it repeats. People choose such times for "never", and so do clients with their deadlines. `test/tidy.test.ts`
 * finds whoever uses the global ones.
 */
import { onAbort } from "./async/on-abort.js";

export type Timer = ReturnType<typeof globalThis.setTimeout>;

/** The longest time of a global timer. */
const partMsMax = 2 ** 31 - 1;

/** Calls `fire` once after `delayMs`. With `Infinity`, the timer only holds the process. */
export function setTimeout(fire: () => void, delayMs: number): Timer {
  if (!(delayMs > partMsMax)) return globalThis.setTimeout(fire, delayMs);
  const timer = setInterval(() => {
    clearTimeout(timer);
    fire();
  }, delayMs);
  return timer;
}

export function setInterval(fire: () => void, intervalMs: number): Timer {
  if (!(intervalMs > partMsMax)) return globalThis.setInterval(fire, intervalMs);
  const parts = Math.ceil(intervalMs / partMsMax);
  let left = parts;
  const fireLast = (): void => {
    if (--left > 0) return;
    left = parts;
    fire();
  };
  return globalThis.setInterval(fireLast, parts === Infinity ? partMsMax : intervalMs / parts);
}

/** Resolves after `delayMs`, or when `signal` is aborted. */
export function pause(delayMs: number, signal?: AbortSignal, holdsProcess = true): Promise<void> {
  return new Promise((resolve) => {
    let stopListening = (): void => {};
    const end = (): void => {
      clearTimeout(timer);
      stopListening();
      resolve();
    };
    const timer = setTimeout(end, delayMs);
    if (!holdsProcess) timer.unref();
    stopListening = onAbort(signal, end);
  });
}
