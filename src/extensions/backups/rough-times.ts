/**
 * Restores to a time where the times of writes are known only roughly (`Batch.earliestMs`).
 *
 *   revision 2 at 10:00:00   revision 52 until 10:00:30, rough   revision 53 at 10:00:31
 *
 * A restore to 10:00:20 gives revision 2, because it must have no later write. It says that those up to 52 may be missing.
 */
import type { EpochMs, Revision } from "../../base/brand.js";
import { storeEntryKind } from "../../core/timelines/store-entries.js";
import { archiveLimits } from "./limits.js";
import type { Batch } from "./storage/segment-format.js";

export interface RestorePoint {
  readonly revision: Revision;
  readonly timeMs: EpochMs;
}

/** Two restore points. At a time between them, the cluster may have had any revision from the first to the second. */
export interface RoughInterval {
  readonly from: RestorePoint;
  readonly to: RestorePoint;
}

export function pointAfter(point: RestorePoint, batch: Pick<Batch, "revision" | "timeMs">): RestorePoint {
  return { revision: batch.revision ?? point.revision, timeMs: Math.max(point.timeMs, batch.timeMs) };
}

/** The batches after `start` that were certainly written until `timeMs`. Calls `onRough` if further writes may have been. */
export async function* batchesUntil(
  timeMs: EpochMs,
  start: RestorePoint,
  batches: AsyncIterable<Batch>,
  onRough: (interval: RoughInterval) => void,
): AsyncGenerator<Batch> {
  let from = start;
  // These were all in the memory of one member.
  const doubtful: Batch[] = [];
  for await (const batch of batches) {
    if ((batch.earliestMs ?? batch.timeMs) > timeMs) break;
    doubtful.push(batch);
    if (batch.timeMs > timeMs) continue;
    // Another member may have known better: no entry is younger than one after it.
    for (const certain of doubtful.splice(0)) {
      const dated = { ...certain, timeMs: batch.timeMs };
      from = pointAfter(from, dated);
      yield dated;
    }
  }
  if (doubtful.some(({ entries }) => entries.some((entry) => storeEntryKind(entry) !== "other")))
    onRough({ from, to: doubtful.reduce(pointAfter, from) });
}

/** Finds the times that a log has twice: a clock was set back, or a member with a slower one took over. */
export class RepeatedTimes {
  readonly intervals: RoughInterval[] = [];
  /** Ascending, and `timeErrorMsMax` or more apart. */
  private readonly passed: RestorePoint[];
  private latest: RestorePoint;

  constructor(start: RestorePoint) {
    this.passed = [start];
    this.latest = start;
  }

  add(batch: Pick<Batch, "revision" | "timeMs" | "earliestMs">): void {
    const { intervals, passed, latest } = this;
    const { timeErrorMsMax } = archiveLimits;
    // A rough time may be late by any clock.
    if (batch.earliestMs !== undefined && batch.timeMs > latest.timeMs) return;
    const to = pointAfter(latest, batch);
    this.latest = to;
    if (to.timeMs - passed.at(-1)!.timeMs >= timeErrorMsMax) passed.push(to);
    if (latest.timeMs - batch.timeMs <= timeErrorMsMax) return;
    const open = intervals.at(-1);
    if (open?.to === latest && open.from.timeMs <= Math.max(batch.timeMs, passed[0]!.timeMs))
      intervals[intervals.length - 1] = { ...open, to };
    else intervals.push({ from: passed.findLast(({ timeMs }) => timeMs <= batch.timeMs) ?? passed[0]!, to });
  }

  around(timeMs: EpochMs): RoughInterval | undefined {
    return this.intervals.findLast(({ from, to }) => from.timeMs <= timeMs && timeMs < to.timeMs);
  }
}
