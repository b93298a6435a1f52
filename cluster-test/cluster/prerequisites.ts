/** A scenario is skipped where the host lacks what it needs. */
import { findProgram, type Missing } from "../../test/support/processes/server-binary.js";

/** Its message is the reason for the skip. */
export class CannotRun extends Error {}

/** Errors: CannotRun. */
export function required<Found extends object>(found: Found | Missing): Found {
  if ("missing" in found) throw new CannotRun(found.missing);
  return found;
}

/** Errors: CannotRun. */
export function skipIf(refusal: string | undefined): void {
  if (refusal !== undefined) throw new CannotRun(refusal);
}

/** Errors: CannotRun. */
export function requirePrograms(...names: readonly string[]): void {
  for (const name of names)
    if (findProgram(name) === undefined) throw new CannotRun(`${name} is not in PATH`);
}
