/**
 * Returns the free pages of glibc's malloc to the system. By itself it returns only the end of its heap, so one small allocation there
 * keeps all buffers of a burst resident. V8's heap cannot use them, and the container would count as full until a restart.
 *
 * Node.js has no call for this, so it goes through the optional package `koffi`. That takes 1.5 MB and 30 ms, and is loaded only when
 * memory is short. The allocators of other systems lack `malloc_trim`.
 */
import { createRequire } from "node:module";

interface Koffi {
  load(library: string): { func(declaration: string): (keptBytes: number) => number };
}

let trim: ((keptBytes: number) => unknown) | undefined;

/** Takes about 0.2 ms for each megabyte that it returns. No effect without glibc or the package. */
export function returnFreePages(): void {
  trim ??= loadTrim() ?? (() => {});
  trim(0);
}

export function loadTrim(): typeof trim {
  try {
    const koffi = createRequire(import.meta.filename)("koffi") as Koffi;
    return koffi.load("libc.so.6").func("int malloc_trim(size_t)");
  } catch {
    return undefined;
  }
}
