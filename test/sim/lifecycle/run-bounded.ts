/** Ends a run that would never end, in any of three ways: events without a pause, one endless event, or an endless wait. */
import { runInNewContext } from "node:vm";
import { Violation } from "../checks/violation.js";
import type { Scheduler } from "../scheduler.js";

/** Several times what the busiest second has. A process that only yields its turn makes 33,000 events in one. */
const sliceEvents = 25_000;
const sliceUsMin = 1e6;
const runUsMax = 3_600e6;

/** `sliceMsMax` is real time, of which a slice needs some seconds, and minutes on an overloaded host. Throws Violation. */
export function runBounded(scheduler: Scheduler, isOver: () => boolean, sliceMsMax = 600_000): void {
  while (!isOver()) {
    const { count, nowUs } = scheduler;
    const run = () => scheduler.run(runUsMax, () => isOver() || scheduler.count >= count + sliceEvents);
    try {
      runInNewContext("run()", { run }, { timeout: sliceMsMax });
    } catch (error) {
      if ((error as NodeJS.ErrnoException).code !== "ERR_SCRIPT_EXECUTION_TIMEOUT") throw error;
      // The timeout has skipped the scheduler's cleanup.
      scheduler.run(runUsMax, () => true);
      throw new Violation("spin", "an event does not end");
    }
    if (isOver()) return;
    if (scheduler.nowUs >= runUsMax) throw new Violation("spin", "the run has not ended after an hour");
    if (scheduler.nowUs - nowUs < sliceUsMin)
      throw new Violation("spin", `${sliceEvents} events in a second`);
  }
}
