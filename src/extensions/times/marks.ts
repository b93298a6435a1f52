/**
 * When revisions were written, as far as one member knows. Each mark covers the revisions after the mark before it.
 *
 *   { revision: 7, latestMs: 1000 }                      1 to 7 were written by 1000, and perhaps long before
 *   { revision: 9, earliestMs: 5000, latestMs: 6000 }    8 and 9 were written between 5000 and 6000
 *
 * Both times are bounds, and whatever changes a mark only widens them.
 */
import type { Revision } from "../../base/brand.js";
import { timeLimits } from "./limits.js";

export interface Mark {
  readonly revision: Revision;
  readonly earliestMs: number | undefined;
  readonly latestMs: number;
}

/** Appends a mark. If there are then too many, it joins the two neighbours that are closest for their age. */
export function addMark(marks: Mark[], mark: Mark): void {
  marks.push(mark);
  if (marks.length <= timeLimits.marksMax) return;
  let best = { at: 1, loss: Number.POSITIVE_INFINITY };
  for (let at = 1; at < marks.length - 1; at++) {
    const { latestMs } = marks[at + 1]!;
    const loss = (latestMs - marks[at - 1]!.latestMs) / (mark.latestMs - latestMs);
    if (loss < best.loss) best = { at, loss };
  }
  marks.splice(best.at, 2, { ...marks[best.at + 1]!, earliestMs: marks[best.at]!.earliestMs });
}

/** Forgets the revisions after `revision`. */
export function cutMarks(marks: Mark[], revision: Revision): void {
  let cut: Mark | undefined;
  while ((marks.at(-1)?.revision ?? 0) > revision) cut = marks.pop();
  if (cut !== undefined && (marks.at(-1)?.revision ?? 0) < revision) marks.push({ ...cut, revision });
}

/** Adds `earliestByMs` and `latestByMs` to the bounds of a mark. */
export function shifted(mark: Mark, earliestByMs: number, latestByMs = earliestByMs): Mark {
  const { revision, earliestMs, latestMs } = mark;
  return {
    revision,
    earliestMs: earliestMs === undefined ? undefined : Math.floor(earliestMs + earliestByMs),
    latestMs: Math.ceil(latestMs + latestByMs),
  };
}
