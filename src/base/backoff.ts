/** Exponential backoff. It is pure, so callers add their own jitter. */

export interface Backoff {
  readonly firstMs: number;
  readonly msMax: number;
  /** Default: 2. */
  readonly factor?: number;
}

/** The pause before retry number `retry`, counted from 0. The count needs no limit. */
export function backoffMs({ firstMs, msMax, factor = 2 }: Backoff, retry: number): number {
  return Math.min(firstMs * factor ** retry, msMax);
}
