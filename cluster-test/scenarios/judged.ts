/** A check that has found no violation passes only if it had something to judge, in each of its parts. */
import type { Missing } from "../../test/support/processes/server-binary.js";

/** For each part of a check: how many cases it has judged, or why it could not run on this host. */
export type Judged = Readonly<Record<string, number | Missing>>;

/** The report of a scenario that is a release check. */
export interface JudgedReport {
  readonly judged: Judged;
}

/** Throws if there is no part, or a part has judged nothing or was left out. */
export function requireJudged(judged: Judged): void {
  const gaps = Object.entries(judged).flatMap(([part, count]) => {
    if (typeof count !== "number") return [`${part}: left out, because ${count.missing}`];
    return count > 0 ? [] : [`${part}: nothing was judged`];
  });
  if (Object.keys(judged).length === 0) gaps.push("nothing was judged");
  if (gaps.length > 0)
    throw new Error(`the check is incomplete:\n${gaps.join("\n")}\njudged: ${JSON.stringify(judged)}`);
}

/** The sum of several runs. A part counts only as far as each run has judged it, so one empty run is not hidden by the others. */
export function judgedByAll(runs: readonly Judged[]): Judged {
  const sums: Record<string, number | Missing> = {};
  for (const [part, count] of runs.flatMap((run) => Object.entries(run))) {
    const sum = sums[part];
    if (sum === undefined) sums[part] = count;
    else if (typeof sum === "number" && sum > 0)
      sums[part] = typeof count === "number" && count > 0 ? sum + count : count;
  }
  return sums;
}
