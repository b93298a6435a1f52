/** Timeouts for everything that a scenario awaits. */

/** Rejects with `what` in the message if the promise takes longer than `timeoutMs`. */
export async function within<Value>(
  timeoutMs: number,
  what: string,
  promise: Promise<Value>,
): Promise<Value> {
  const late = Promise.withResolvers<never>();
  using _timer = setTimeout(() => late.reject(new Error(`${what}: not within ${timeoutMs} ms`)), timeoutMs);
  return await Promise.race([promise, late.promise]);
}

/** Timeout for `count` operations on a busy machine. The first minute covers elections and restarts. */
export function patienceMs(count: number): number {
  return 60_000 + 20 * count;
}
