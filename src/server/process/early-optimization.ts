/**
 * Lets V8 optimise early while the member has time for it. Under full load, functions soon run often enough anyway, and the compiler
 * would take CPU time from the requests. So it would on a machine that others keep busy: in the first two seconds, a member answered
 * 150 requests with early optimisation, and 330 without (load average 25 on two cores).
 */

import type { Thresholds } from "../../base/runtime/early-optimizer.js";
import type { Samples } from "../../loop/samples.js";

/**
 * A member that uses more of one core than this, or waits for one, is busy. Three members that share two cores do not get much more
 * each.
 */
const busyShare = 0.35;

/** Calls `optimize` when the load changes, until the returned function is called. */
export function startEarlyOptimization(
  optimize: (thresholds: Thresholds) => void,
  samples: Samples,
): () => void {
  let current: Thresholds = "usual";
  return samples.watch(({ cpuPart, cpuWaitPart }) => {
    const wanted = cpuPart + cpuWaitPart > busyShare ? "usual" : "early";
    if (wanted === current) return;
    current = wanted;
    optimize(current);
  });
}
