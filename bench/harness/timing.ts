/** The timing of operations under bench/micro, by the package `benchmark`. */
import { setFlagsFromString } from "node:v8";
import { runInNewContext } from "node:vm";
import Benchmark from "benchmark";

/** A figure that a case measures by itself. */
export interface Figure {
  readonly name: string;
  readonly value: number;
  readonly unit: string;
}

/** An operation that was repeated until its mean was known well enough. */
export interface Timing {
  readonly name: string;
  readonly perSecond: number;
  /** Half the width of the 95 % confidence interval of the mean, in percent of it. */
  readonly marginPercent: number;
}

/** Seconds for the samples of one operation. The package adds some tenths to find out how many calls make a sample. */
const secondsMax = 0.5;

function timingOf(name: string, { hz, stats }: Benchmark, each: number): Timing {
  return { name, perSecond: hz * each, marginPercent: stats.rme };
}

/**
 * Times `operation`, which does `each` of the things that `name` counts. It is called thousands of times, and must cost
 * the same each time. (`setup` of the package is not used: with it the package compiles the source text of the operation
 * again, which then does not see its own variables.)
 */
export function time(name: string, operation: () => void, each = 1): Timing {
  const bench = new Benchmark(operation, { maxTime: secondsMax }).run();
  if (bench.error !== undefined) throw bench.error;
  return timingOf(name, bench, each);
}

/** Like `time`, for an operation that ends when its promise does. The next call starts after that. */
export function timeAsync(name: string, operation: () => Promise<unknown>, each = 1): Promise<Timing> {
  return new Promise((resolve, reject) => {
    const bench = new Benchmark({
      defer: true,
      maxTime: secondsMax,
      fn: (deferred: Benchmark.Deferred) => {
        operation().then(() => deferred.resolve(), reject);
      },
    });
    bench.on("complete", () => {
      if (bench.error === undefined) resolve(timingOf(name, bench, each));
      else reject(bench.error);
    });
    bench.run({ async: true });
  });
}

/** Microseconds for each of `count` steps, for cases that change what they measure and so run a fixed number of steps. */
export function microsEach(count: number, step: (number: number) => void): number {
  const startMs = performance.now();
  for (let number = 0; number < count; number++) step(number);
  return ((performance.now() - startMs) * 1_000) / count;
}

let collect: (() => void) | undefined;

/** Bytes of living objects and buffers: a full garbage collection comes first. */
export function usedBytes(): number {
  if (collect === undefined) {
    setFlagsFromString("--expose-gc");
    collect = runInNewContext("gc") as () => void;
  }
  collect();
  const { heapUsed, external } = process.memoryUsage();
  return heapUsed + external;
}
