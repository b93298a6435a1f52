/** Waits for work that may hang, but only so long. */

interface Timers {
  /** Returns a function that cancels it. */
  after(delayMs: number, fire: () => void): () => void;
}

/** Resolves when `work` has ended, or after `ms`; the work then continues. */
export async function atMost(ms: number, work: Promise<unknown>, clock: Timers): Promise<void> {
  const late = Promise.withResolvers<void>();
  const cancel = clock.after(ms, late.resolve);
  try {
    await Promise.race([work, late.promise]);
  } finally {
    cancel();
  }
}
