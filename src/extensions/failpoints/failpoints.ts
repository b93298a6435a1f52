/**
 * Sets failpoints by name: from GOFAIL_FAILPOINTS at start, and over HTTP while the process runs. The code that reaches a
 * failpoint finds its action in etcd/failpoint.ts.
 */
import { writeSync } from "node:fs";
import {
  type FailpointName,
  failpointNames,
  failpoints,
  type SleepHandler,
} from "../../base/etcd/failpoint.js";
import { pause } from "../../base/timers.js";
import { type FailpointStep, parseFailpointTerms } from "./failpoint-terms.js";

/** The effects that a failpoint can have on the process. Tests replace them. */
export interface FailpointEffects {
  /** Ends the process like a crash: nothing is flushed or closed. */
  crash(message: string): never;
  /** Blocks the thread, and so the whole member. */
  block(durationMs: number): void;
  /** Resolves after `durationMs`. For failpoints that wait without blocking the thread. */
  pause(durationMs: number): Promise<void>;
  print(line: string): void;
  /** A uniform number in [0, 1). */
  random(): number;
}

export const processEffects: FailpointEffects = {
  crash(message: string): never {
    writeSync(2, `panic: ${message}\n`);
    // process.exit would let running writes finish. A crash does not.
    process.kill(process.pid, "SIGKILL");
    throw new Error("the process survived SIGKILL");
  },
  block(durationMs: number): void {
    Atomics.wait(new Int32Array(new SharedArrayBuffer(4)), 0, 0, durationMs);
  },
  pause,
  print(line: string): void {
    writeSync(1, `${line}\n`);
  },
  random: Math.random,
};

type FailpointFailure = "does not exist" | "is disabled" | "could not parse terms";

/** A failpoint could not be set, read or cleared. The texts are those of gofail. */
export class FailpointError extends Error {
  override readonly name = "FailpointError";
  constructor(readonly failure: FailpointFailure) {
    super(failure === "could not parse terms" ? `failpoint: ${failure}` : `failpoint: failpoint ${failure}`);
  }
}

interface ActiveFailpoint {
  readonly text: string;
  /** How often one of its steps ran. */
  count: number;
}

export class FailpointSwitchboard {
  private readonly active = new Map<FailpointName, ActiveFailpoint>();

  constructor(private readonly effects: FailpointEffects) {}

  /** Throws FailpointError. */
  enable(name: string, text: string): void {
    const known = knownName(name);
    const steps = parseFailpointTerms(text);
    if (steps === undefined) throw new FailpointError("could not parse terms");
    const state: ActiveFailpoint = { text, count: 0 };
    const remaining = steps.map(remainingCounts);
    this.active.set(known, state);
    failpoints[known] = (onSleep) => {
      const at = steps.findIndex((step, index) => this.holds(step, remaining[index]!));
      if (at < 0) return undefined;
      state.count++;
      return this.run(known, steps[at]!, onSleep);
    };
  }

  /** Throws FailpointError. */
  disable(name: string): void {
    const known = knownName(name);
    if (!this.active.delete(known)) throw new FailpointError("is disabled");
    failpoints[known] = undefined;
  }

  /** The term of a failpoint and how often it ran. Throws FailpointError. */
  status(name: string): { readonly text: string; readonly count: number } {
    const state = this.active.get(knownName(name));
    if (state === undefined) throw new FailpointError("is disabled");
    return state;
  }

  /** Every failpoint as "name=term", sorted by name. The term is empty if the failpoint is not set. */
  list(): readonly string[] {
    return [...failpointNames].sort().map((name) => `${name}=${this.active.get(name)?.text ?? ""}`);
  }

  private holds(step: FailpointStep, remaining: number[]): boolean {
    return step.conditions.every((condition, index) => {
      if (condition.kind === "probability") return this.effects.random() <= condition.fraction;
      return remaining[index]!-- > 0;
    });
  }

  private run(
    name: FailpointName,
    step: FailpointStep,
    onSleep: SleepHandler | undefined,
  ): string | undefined {
    const { action } = step;
    switch (action.kind) {
      case "off":
        return undefined;
      case "panic":
        return this.effects.crash(`failpoint panic: ${action.message ?? name}`);
      case "sleep":
        if (onSleep === undefined) this.effects.block(action.durationMs);
        else onSleep(this.effects.pause(action.durationMs));
        return undefined;
      case "return":
        return action.value;
      case "print":
        this.effects.print(`failpoint print: ${name}`);
        return undefined;
    }
  }
}

function remainingCounts(step: FailpointStep): number[] {
  return step.conditions.map((condition) => (condition.kind === "count" ? condition.times : 0));
}

function knownName(name: string): FailpointName {
  if (!(failpointNames as readonly string[]).includes(name)) throw new FailpointError("does not exist");
  return name as FailpointName;
}

/** Parses "name=term;name=term", from GOFAIL_FAILPOINTS or a PUT to /failpoints. Returns undefined if it is invalid. */
export function splitFailpointList(text: string): ReadonlyMap<string, string> | undefined {
  const terms = new Map<string, string>();
  for (const item of text.split(";")) {
    if (item === "") continue;
    const parts = item.split("=");
    if (parts.length !== 2) return undefined;
    terms.set(parts[0]!, parts[1]!);
  }
  return terms;
}
