/**
 * Keep-alives that the leader has taken, until their answers leave. One waits in its lease's countdown: for the end of the lease if it
 * came too late, and otherwise until the log has taken a checkpoint back (lease-countdowns.ts).
 */
import { assert } from "../../base/assert.js";
import { limits } from "../../base/limits.js";
import type { Countdown, RenewalTicket } from "./lease.js";
import type { RenewalOutcome } from "./renewal.js";

export interface RenewalAnswer {
  readonly ticket: RenewalTicket;
  readonly outcome: RenewalOutcome;
}

const noAnswers: readonly RenewalAnswer[] = [];

export class WaitingKeepAlives {
  /** The few countdowns with a keep-alive that waits. */
  private readonly waitedFor = new Set<Countdown>();
  private answers: RenewalAnswer[] = [];

  waitForEnd(countdown: Countdown, ticket: RenewalTicket): void {
    this.waitedFor.add(countdown);
    countdown.late = [...(countdown.late ?? []).slice(1 - limits.lateKeepAlivesMax), ticket];
  }

  waitForClearing(countdown: Countdown, ticket: RenewalTicket): void {
    assert(countdown.clearing !== undefined, "a keep-alive that came in time waits only for a checkpoint");
    this.waitedFor.add(countdown);
    countdown.clearing.push(ticket);
  }

  /** The lease ran out before its checkpoint was taken back. Those that waited for that now wait for its end. */
  missClearing(countdown: Countdown): void {
    countdown.late = [...(countdown.late ?? []), ...(countdown.clearing ?? [])];
    countdown.clearing = undefined;
  }

  answer(ticket: RenewalTicket, outcome: RenewalOutcome): void {
    this.answers.push({ ticket, outcome });
  }

  answerClearing(countdown: Countdown, outcome: RenewalOutcome): void {
    for (const ticket of countdown.clearing ?? []) this.answer(ticket, outcome);
    countdown.clearing = undefined;
    if (countdown.late === undefined) this.waitedFor.delete(countdown);
  }

  /** Answers all that wait for this countdown. */
  answerAll(countdown: Countdown, outcome: RenewalOutcome): void {
    for (const ticket of countdown.late ?? []) this.answer(ticket, outcome);
    countdown.late = undefined;
    this.answerClearing(countdown, outcome);
  }

  /** Answers those of every countdown. */
  answerEvery(outcome: RenewalOutcome): void {
    for (const countdown of this.waitedFor) this.answerAll(countdown, outcome);
  }

  takeAnswers(): readonly RenewalAnswer[] {
    if (this.answers.length === 0) return noAnswers;
    const { answers } = this;
    this.answers = [];
    return answers;
  }
}
