/**
 * Gain: an idle member holds 2 MB of garbage, not 16 MB, and frees it without a long pause.
 *
 * Undocumented: at the end of a young-generation collection V8 checks whether it should start marking. With the flag
 * `--stress-incremental-marking` it always does, so we set that flag for a moment. Without it, V8 starts only if memory has
 * grown since the last collection, which is not so when a cache has dropped old blocks.
 */
import { constants, type PerformanceEntry, PerformanceObserver } from "node:perf_hooks";
import { setFlagsFromString } from "node:v8";
import { runInNewContext } from "node:vm";

export interface GarbageCollector {
  /** Frees the young generation's garbage, and the buffers that it refers to, within a millisecond. Compiled code stays. */
  collectYoung(): void;
  /**
   * Starts a collection of all garbage. V8 then works in small steps and finishes within some ten milliseconds. It also discards the
   * code that it has compiled for classes without a live object, such as those of requests.
   */
  collectAll(): void;
}

export function garbageCollector(): GarbageCollector {
  const collect = exposedCollector();
  const young = { type: "minor" } as const;
  return {
    collectYoung() {
      // Another thread frees dead buffers, and the second collection waits for it. It also leaves the young generation empty.
      collect(young);
      collect(young);
    },
    collectAll() {
      setFlagsFromString("--stress-incremental-marking");
      // Only one call is safe: once V8 is marking, it answers a further one by finishing the whole collection in one pause.
      collect(young);
      setFlagsFromString("--no-stress-incremental-marking");
    },
  };
}

/**
 * Returns V8's `gc`. Without options it frees all garbage before it returns, which pauses the process.
 * That is for exact figures: a collection in steps keeps whatever was allocated while it ran.
 *
 * V8 ends a process after four collections in close succession that leave 80 % of the heap in use. Near the limit its own follow that
 * closely, within half a second: before memory can be confirmed as full and given up. So from now on only a full heap ends the process.
 */
export function exposedCollector(): (options?: { readonly type: "minor" }) => void {
  setFlagsFromString("--no-detect-ineffective-gcs-near-heap-limit");
  setFlagsFromString("--expose-gc");
  return runInNewContext("gc");
}

const collectors: { now?: ReturnType<typeof exposedCollector>; inSteps?: GarbageCollector } = {};

/** Pauses the process. Afterwards only live memory is counted. */
export function collectNow(): void {
  collectors.now ??= exposedCollector();
  collectors.now();
  // Another thread frees dead buffers. The next collection waits for it.
  collectors.now({ type: "minor" });
}

/** Collects garbage without a long pause. The garbage that is made meanwhile stays, so a finalizer cannot tell when the collection has ended. */
export function collectInSteps(done: () => void): void {
  collectors.inSteps ??= garbageCollector();
  new PerformanceObserver((list, observer) => {
    const collections = list.getEntries() as readonly (PerformanceEntry & { detail?: { kind: number } })[];
    if (!collections.some(({ detail }) => detail?.kind === constants.NODE_PERFORMANCE_GC_MAJOR)) return;
    observer.disconnect();
    done();
  }).observe({ type: "gc" });
  collectors.inSteps.collectAll();
}
