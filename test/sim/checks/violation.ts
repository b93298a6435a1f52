/** A check of the simulator failed. `check` is its name. The text says what was wrong. */
export class Violation extends Error {
  override readonly name = "Violation";
  constructor(
    readonly check: string,
    text: string,
  ) {
    super(`${check}: ${text}`);
  }
}

/** An error that no check has thrown is a bug, too. */
export function violationOf(error: unknown): Violation {
  if (error instanceof Violation) return error;
  return new Violation("simulation", error instanceof Error ? (error.stack ?? error.message) : String(error));
}

/** Thrown from a failpoint where a process crashes, to leave the running code. */
export class SimulatedCrash extends Error {
  override readonly name = "SimulatedCrash";
}

/** An error of the simulated disk. The process must stop after it. */
export class DiskFailure extends Error {
  override readonly name = "DiskFailure";
}
