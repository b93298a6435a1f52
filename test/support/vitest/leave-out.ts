import { test } from "vitest";

const isCi = (): boolean => process.env.CI === "true";

/**
 * Registers tests that cannot run on this machine. They are skipped, and the reason is in their titles and in one line
 * of output. In continuous integration (CI=true) they fail instead, because no test may be skipped there.
 */
export function leaveOut(titles: readonly string[], reason: string): void {
  for (const title of titles) {
    const fullTitle = `${title} (left out: ${reason})`;
    if (isCi()) {
      test(fullTitle, () => {
        throw new Error(reason);
      });
    } else {
      test.skip(fullTitle, () => undefined);
    }
  }
  console.warn(`left out ${titles.length} tests: ${reason}`);
}

/** The condition for `skipIf` and `skip`: true if there is a reason why a test cannot run on this host. In CI it throws instead. */
export function isLeftOut(reason: string | undefined): boolean {
  if (reason === undefined) return false;
  if (isCi()) throw new Error(`no test may be skipped in CI: ${reason}`);
  console.warn(`left out: ${reason}`);
  return true;
}

/** Tries whether this host can do something. */
export function succeeds(attempt: () => unknown): boolean {
  try {
    attempt();
    return true;
  } catch {
    return false;
  }
}
