/** The event loop of this thread. All members, servers and connections on it share this object. */
import { openSync, readSync } from "node:fs";
import * as perfHooks from "node:perf_hooks";
import timers from "node:timers";
import { loopFigures } from "./figures.js";
import { Loop } from "./loop.js";

/** Taken before a test can replace them: a fake timer that never fires would stop all long work of the process, also after that test. */
const { setImmediate, setTimeout } = timers;
const { nextTick } = process;

export const processLoop = new Loop({
  sliceMs: loopFigures.sliceMs,
  nowMs: () => performance.now(),
  nextTurn: () => new Promise((resolve) => setImmediate(resolve)),
  rest: () => new Promise((resolve) => setTimeout(resolve, 1)),
  settled: () => new Promise((resolve) => nextTick(resolve)),
  cpuMs: () => {
    const { user, system } = process.cpuUsage();
    return (user + system) / 1_000;
  },
  cpuWaitMs: cpuWaitReader(),
  idleMs: () => perfHooks.performance.nodeTiming.idleTime,
  turnCount: () => perfHooks.performance.nodeTiming.uvMetricsInfo.loopCount,
});

/** Reads the statistics of Linux' scheduler, in 5 µs. The first reading opens the file, which stays bound to this thread. */
function cpuWaitReader(): () => number {
  let file: number | "absent" | undefined;
  const text = Buffer.alloc(64);
  return () => {
    try {
      file ??= openSync("/proc/thread-self/schedstat", "r");
    } catch {
      file = "absent";
    }
    if (file === "absent") return 0;
    // "<time on a CPU> <time waited for one> <number of turns>", in nanoseconds.
    const length = readSync(file, text, 0, text.length, 0);
    return Number(text.toString("latin1", 0, length).split(" ")[1]) / 1e6;
  };
}
