import { brandErrors } from "../error-brand.js";

/** An error of a recipe, other than a failed call. */
export class RecipeError extends Error {
  static {
    brandErrors(RecipeError, "RecipeError");
  }

  override readonly name = "RecipeError";
  constructor(
    readonly reason:
      | "session-lost"
      | "not-leader"
      | "no-leader"
      | "not-held"
      | "job-failed"
      | "bad-name"
      | "bad-address"
      | "bad-format"
      | "bad-data",
    message: string,
    override readonly cause?: unknown,
  ) {
    super(message);
  }
}

export function sessionLost(cause: unknown): RecipeError {
  return new RecipeError("session-lost", "the session was lost", cause);
}

/** The error for a deleted key. Its holder must treat it like a lost session, because others may have the lock. */
export function entryLost(): RecipeError {
  return new RecipeError("session-lost", "somebody deleted the key of this session", undefined);
}

/** Checks the name of a recipe, and the functions that it calls much later. Errors: `RecipeError` bad-name; `TypeError`. */
export function checkArguments(name: string, ...functions: readonly unknown[]): void {
  if (typeof name !== "string" || name === "")
    throw new RecipeError("bad-name", "the name must be a string that is not empty");
  for (const given of functions)
    if (typeof given !== "function") throw new TypeError(`${name} needs a function, and got ${typeof given}`);
}
