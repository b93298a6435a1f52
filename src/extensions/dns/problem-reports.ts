/** Passes on problems, but only some in each minute: a program may write one damaged record after the other. */
import type { Clock } from "../../core/ports/clock.js";
import { dnsLimits } from "./limits.js";

export interface Problem {
  readonly text: string;
  /** The key of the record; undefined if the problem concerns no record. */
  readonly key: string | undefined;
}

const minuteMs = 60_000;

export class ProblemReports {
  /** The number of problems in the current minute; 0 if no minute has begun. */
  private count = 0;

  constructor(
    private readonly clock: Pick<Clock, "after">,
    private readonly send: (problem: Problem) => void,
  ) {}

  add(problem: Problem): void {
    if (this.count === 0) this.clock.after(minuteMs, () => this.endMinute());
    this.count++;
    if (this.count <= dnsLimits.problemsLoggedMax) this.send(problem);
  }

  private endMinute(): void {
    const more = this.count - dnsLimits.problemsLoggedMax;
    if (more > 0) this.send({ text: `${more} more problems in the last minute`, key: undefined });
    this.count = 0;
  }
}
