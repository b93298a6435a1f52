/** Waits by repeating a request. */
import { setTimeout as delay } from "node:timers/promises";

interface Patience {
  /** No attempt follows one that ends later. */
  readonly timeoutMs: number;
  readonly pauseMs: number;
}

type Found<Result> = Result | undefined | false;

/** Returns the first result of `look` that is neither false nor undefined. `failure` gives the message of a timeout. */
export async function poll<Result>(
  look: () => Found<Result> | Promise<Found<Result>>,
  { timeoutMs, pauseMs }: Patience,
  failure: () => string | Promise<string>,
): Promise<Result> {
  for (const endMs = performance.now() + timeoutMs; ; await delay(pauseMs)) {
    const found = await look();
    if (found !== undefined && found !== false) return found;
    if (performance.now() > endMs) throw new Error(await failure());
  }
}

/** Repeats `attempt` after the errors that `isPassing` accepts. Throws the last error after a timeout. */
export async function retried<Result>(
  attempt: () => Promise<Result>,
  { timeoutMs, pauseMs }: Patience,
  isPassing: (error: unknown) => boolean = () => true,
): Promise<Result> {
  for (const endMs = performance.now() + timeoutMs; ; await delay(pauseMs)) {
    try {
      return await attempt();
    } catch (error) {
      if (!isPassing(error) || performance.now() > endMs) throw error;
    }
  }
}
