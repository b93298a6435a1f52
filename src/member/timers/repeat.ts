/** Repeats a task of a member by the clock. */
import type { Clock } from "../../core/ports/clock.js";

export interface RepeatedTask {
  /** Looks at once, unless a look is under way. Never rejects. */
  readonly now: () => Promise<void>;
  /** A look that is under way finds `isStopped` true, and its error is ignored. */
  readonly stop: () => void;
}

/**
 * Runs `look` every `intervalMs`, but never twice at once: while one is under way, the next ones are left out. An error reaches
 * `fail`.
 */
export function repeat(
  intervalMs: number,
  look: (isStopped: () => boolean) => unknown,
  { clock, fail }: { readonly clock: Pick<Clock, "every">; readonly fail: (error: unknown) => void },
): RepeatedTask {
  let isBusy = false;
  let stopped = false;
  const now = async (): Promise<void> => {
    if (isBusy || stopped) return;
    isBusy = true;
    try {
      await look(() => stopped);
    } catch (error) {
      if (!stopped) fail(error);
    } finally {
      isBusy = false;
    }
  };
  const cancel = clock.every(intervalMs, () => void now());
  const stop = (): void => {
    stopped = true;
    cancel();
  };
  return { now, stop };
}
