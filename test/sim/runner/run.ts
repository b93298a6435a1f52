/** What a run of each simulator has: virtual time, a trace, and the violation that ends it. */
import { Dice } from "../../support/dice.js";
import { testMemory } from "../../support/fakes/test-memory.js";
import { Coverage } from "../checks/coverage.js";
import { SimulatedCrash, type Violation, violationOf } from "../checks/violation.js";
import { type Owner, outsidePromises, Scheduler } from "../scheduler.js";
import { makeLimitsSmall } from "../small-limits.js";
import { Trace } from "../trace.js";
import type { Outcome, RunOptions } from "./simulator.js";

// What uses memory that it has given back then finds wrong bytes at once.
testMemory.pool.overwritesFree = true;

/** A report has this many lines of the trace, unless the run is verbose. */
export const linesReported = 120;

export class Run<Options extends RunOptions> {
  readonly scheduler = new Scheduler((owner) => this.afterEvent(owner));
  readonly coverage = new Coverage();
  readonly trace: Trace;
  violation: Violation | undefined;

  constructor(readonly options: Options) {
    this.trace = new Trace({ verbose: options.verbose, now: () => this.scheduler.nowUs });
  }

  /** Ends the run. Only the first error counts. */
  readonly violated = (error: unknown): void => {
    if (this.violation !== undefined) return;
    this.violation = violationOf(error);
    this.trace.event(`VIOLATION ${this.violation.message}`);
  };

  readonly isOver = (): boolean => this.violation !== undefined;

  /** Runs events until `reached` is true or this much time has passed. Returns `reached`. */
  until(reached: () => boolean, withinUs: number): boolean {
    this.scheduler.run(this.scheduler.nowUs + withinUs, () => this.isOver() || reached());
    return reached();
  }

  /** Calls `act` with small limits. Each error is a violation. */
  supervise(act: () => void): void {
    const restoreLimits = makeLimitsSmall(Dice.of(this.options.seed, "steps"));
    this.catchAll(act);
    restoreLimits();
  }

  outcome(answered: Outcome["answered"]): Outcome {
    const { violation, trace, scheduler } = this;
    return {
      violations: violation === undefined ? [] : [{ check: violation.check, message: violation.message }],
      traceHash: trace.hash,
      lines: trace.last(trace.verbose ? Number.POSITIVE_INFINITY : linesReported),
      coverage: this.coverage.counts,
      simulatedMs: scheduler.nowUs / 1_000,
      events: scheduler.count,
      answered,
    };
  }

  /** Also catches what goes wrong in a promise that nobody waits for. */
  protected catchAll(act: () => void): void {
    const onRejection = (error: unknown): void => {
      if (!(error instanceof SimulatedCrash)) this.violated(error);
    };
    process.on("unhandledRejection", onRejection);
    try {
      act();
    } catch (error) {
      this.violated(error);
    } finally {
      process.off("unhandledRejection", onRejection);
    }
  }

  protected afterEvent(_owner: Owner | undefined): void {
    this.trace.note(this.scheduler.nowUs, 0);
  }
}

/** `change` plants bugs or replaces limits for this run, and returns the functions that undo it. Only one run may be active at a time. */
export function runChanged<Result>(change: () => (() => void)[], run: () => Result): Promise<Result> {
  return outsidePromises(() => {
    const undos = change();
    try {
      return run();
    } finally {
      for (const undo of undos) undo();
    }
  });
}
