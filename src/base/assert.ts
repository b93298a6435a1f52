/**
 * Assertions, which stay on in production. A failed assertion is a bug in quorate, and the process stops: continuing
 * with a broken invariant could damage more data. Never assert input: bad input is a `StoreError` (errors.ts).
 */
export class AssertionError extends Error {
  override readonly name = "AssertionError";
}

/** Throws `AssertionError` unless `condition` holds. The message states the invariant, not the symptom. */
export function assert(condition: boolean, invariant: string): asserts condition {
  if (!condition) throw new AssertionError(invariant);
}

/** Fails in the default case of an exhaustive switch. The type `never` lets the compiler prove that it cannot be reached. */
export function unreachable(value: never, what: string): never {
  throw new AssertionError(`unreachable ${what}: ${String(value)}`);
}
