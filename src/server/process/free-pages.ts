/**
 * Returns the free pages of glibc's malloc to the system. By itself it returns only the end of its heap, so one small allocation there
 * keeps all buffers of a burst resident. V8's heap cannot use them, and the container would count as full until a restart.
 *
 * Node.js has no call for this, so it goes through the optional package `koffi`. Loading it takes 1.5 MB and up to 30 ms.
 * The allocators of other systems lack `malloc_trim`.
 */
import { createRequire } from "node:module";

interface Koffi {
  load(library: string): { func(declaration: string): (keptBytes: number) => number };
}

/** Undefined without glibc or the package. The function takes about 0.2 ms for each megabyte that it returns. */
export function loadTrim(): (() => void) | undefined {
  try {
    const koffi = createRequire(import.meta.filename)("koffi") as Koffi;
    const trim = koffi.load("libc.so.6").func("int malloc_trim(size_t)");
    return () => trim(0);
  } catch {
    return undefined;
  }
}
