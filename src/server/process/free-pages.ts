/**
 * Returns the free pages of glibc's malloc to the system. By itself it returns only the end of its heap, so one small allocation there
 * keeps all buffers of a burst resident. V8's heap cannot use them, and the container would count as full until a restart.
 *
 * Node.js has no call for this, so it goes through the optional package `ffi-rs`. Its binary is loaded directly, for the reasons in
 * native-crc32c.ts. The allocators of other systems lack `malloc_trim`.
 */
import { existsSync, readFileSync } from "node:fs";
import { createRequire } from "node:module";
import { isMainThread } from "node:worker_threads";

interface ForeignCalls {
  readonly DataType: { readonly I32: number; readonly U64: number };
  open(options: { readonly library: string; readonly path: string }): void;
  load(call: object): unknown;
}

const library = "libc.so.6";

/** False without /proc too. */
export function hasGlibc(): boolean {
  const mappings = "/proc/self/maps";
  return existsSync(mappings) && /\/libc(?:\.so\.6|-2\.\d+\.so)/.test(readFileSync(mappings, "latin1"));
}

let loaded: (() => void) | undefined;

/** No effect before `loadTrim`. Takes about 0.2 ms for each megabyte that it returns. */
export function returnFreePages(): void {
  loaded?.();
}

/** Throws without glibc or the package. */
export function loadTrim(): void {
  // The package does not promise that threads can share its table of libraries.
  if (!isMainThread) throw new Error("the member runs in a worker thread");
  const fromPackage = createRequire(createRequire(import.meta.filename).resolve("ffi-rs"));
  const { DataType, open, load } = fromPackage(`@yuuang/ffi-rs-linux-${process.arch}-gnu`) as ForeignCalls;
  open({ library, path: library });
  const signature = { library, funcName: "malloc_trim", retType: DataType.I32, paramsType: [DataType.U64] };
  const trim = (): void => void load({ ...signature, paramsValue: [0], freeResultMemory: false });
  // A later version of the package must prove that it takes this call.
  trim();
  loaded = trim;
}
