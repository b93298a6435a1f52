import { test } from "vitest";
import { isLongRun } from "./runs.js";

/** A test that only a long run has, because a test in CI covers its kind. A short run does not register it: CI fails on skipped tests. */
export function longTest(title: string, run: () => unknown): void {
  if (isLongRun) test(title, run);
}
