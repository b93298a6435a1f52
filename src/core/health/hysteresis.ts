/**
 * Turns a condition that flickers into a state that lasts. A score rises by one in each step with the condition and falls by one in
 * each step without it.
 *
 * Example with `enterSteps` 3 and `exitSteps` 2 (x: the condition holds): `x x . x x . x . .` scores 1 2 1 2 3 2 3 2 0. The state
 * is active from the fifth step to the eighth.
 */
import { assert } from "../../base/assert.js";

export class Hysteresis {
  isActive = false;
  private score = 0;
  private calmSteps = 0;

  constructor(
    /** The score at which the state begins. */
    private readonly enterSteps: number,
    /** Steps in a row without the condition after which it ends. */
    private readonly exitSteps: number,
  ) {
    assert(enterSteps > 0, "a state begins only in a step with its condition");
    assert(exitSteps > 0, "a state ends only in a step without its condition");
  }

  /** True if the condition holds now, and the score has reached `score`. */
  hasLasted(score: number): boolean {
    return this.calmSteps === 0 && this.score >= score;
  }

  step(holds: boolean): void {
    this.score = Math.max(0, this.score + (holds ? 1 : -1));
    this.calmSteps = holds ? 0 : this.calmSteps + 1;
    if (holds && this.score >= this.enterSteps) this.isActive = true;
    else if (this.isActive && this.calmSteps >= this.exitSteps) {
      this.isActive = false;
      this.score = 0;
    }
  }
}
