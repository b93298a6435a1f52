/** The timers of Node.js in virtual time. */

interface VirtualTimer {
  unref(): VirtualTimer;
  ref(): VirtualTimer;
}

/** Returns the global functions by their names, and the timers that run. `after` schedules an event. */
export function virtualTimers(after: (delayUs: number, fire: () => void) => void) {
  const running = new Set<VirtualTimer>();
  const start = (fire: () => void, delayMs: number | undefined, repeats: boolean): VirtualTimer => {
    const timer: VirtualTimer = { unref: () => timer, ref: () => timer };
    const next = (): void => {
      // As in Node.js, each timer needs at least a millisecond.
      after(Math.max(1, delayMs ?? 0) * 1_000, () => {
        if (!running.has(timer)) return;
        if (!repeats) running.delete(timer);
        fire();
        if (repeats) next();
      });
    };
    running.add(timer);
    next();
    return timer;
  };
  const clear = (timer: VirtualTimer | undefined): void => {
    if (timer !== undefined) running.delete(timer);
  };
  return {
    running,
    setTimeout: (fire: () => void, delayMs?: number) => start(fire, delayMs, false),
    setInterval: (fire: () => void, delayMs?: number) => start(fire, delayMs, true),
    clearTimeout: clear,
    clearInterval: clear,
  };
}
