/**
 * Gain: the server's code cache has all functions, so that no request waits for the compiler.
 *
 * Undocumented: V8 compiles a function only at its first call, unless `--no-lazy` is set. It accepts a code cache only with the flags that
 * were set when the cache was written, so the flag is reset before that.
 */
import { setFlagsFromString } from "node:v8";

export function compileEagerly<Compiled>(compile: () => Compiled): Compiled {
  setFlagsFromString("--no-lazy");
  try {
    return compile();
  } finally {
    setFlagsFromString("--lazy");
  }
}
