/**
 * Gain: a member is fast after some dozen requests. V8 optimises a function when it has run for a while, which takes an hour at a few
 * requests a second. Only the quick compiler, Maglev, begins earlier. TurboFan would take more CPU time than its code saves at such a load.
 *
 * Undocumented: V8 reads this threshold each time that it starts to count for a function, so it can change while a program runs.
 * As an argument of Node.js it would also apply to the start, and V8 would reject the code cache of the bundle.
 */
import { setFlagsFromString } from "node:v8";

/** V8's default is 400. */
const maglevCalls = 30;

export function optimizeEarly(): void {
  setFlagsFromString(`--invocation-count-for-maglev=${maglevCalls}`);
}
