/** Timeouts for everything that a scenario awaits. */

/** Rejects with `what` in the message if the promise takes longer than `timeoutMs`. */
export async function within<Value>(
  timeoutMs: number,
  what: string,
  promise: Promise<Value>,
): Promise<Value> {
  let timer: ReturnType<typeof setTimeout> | undefined;
  const late = new Promise<never>((_, reject) => {
    timer = setTimeout(() => reject(new Error(`${what}: not within ${timeoutMs} ms`)), timeoutMs);
  });
  try {
    return await Promise.race([promise, late]);
  } finally {
    clearTimeout(timer);
  }
}

/** Timeout for `count` operations on a busy machine. The first minute covers elections and restarts. */
export function patienceMs(count: number): number {
  return 60_000 + 20 * count;
}
