/**
 * Gain: a start uses the code cache of the build (server/process/start-bundle.ts) with any limit for the heap, and saves 130 ms of
 * CPU time.
 *
 * Undocumented: V8 reads `--max-old-space-size` only at its start, but rejects a code cache if the flag now has another
 * value than when the cache was written. bin/limit-heap sets it to a different value on each machine.
 */
import { setFlagsFromString } from "node:v8";

/** Sets the flag back to its default. The heap keeps its limit. */
export function resetHeapLimitFlag(): void {
  setFlagsFromString("--max-old-space-size=0");
}
