/**
 * When revisions were written. Each member reports bounds for their ages (extensions/times/), so its clock need not agree with ours. All
 * times here are on the clock of this host.
 *
 * A member that was down, lagging or rebuilt has late upper bounds, and one whose clock was set while it was down may have early ones. So
 * the second earliest bound counts, unless only one member has any.
 */
import type { EpochMs } from "../../base/brand.js";
import { durationText } from "../../base/text/quantities.js";
import type { RevisionMark } from "../../gen/quorate.js";

/** A revision was written between these times. */
export interface RevisionTime {
  /** Undefined if no member knows it: the revision may be much older than `latestMs`. */
  readonly earliestMs: EpochMs | undefined;
  readonly latestMs: EpochMs;
}

/** The time of the revisions after the mark before, up to `revision`. */
export interface TimeMark extends RevisionTime {
  readonly revision: bigint;
  /** `latestMs` may be too early by this much, if the member's clock was set forward while it was down. */
  readonly unmeasuredMs?: number;
}

/** Members look once a second, and are late under load. */
const exactWithinMs = 2_000;

export class RevisionTimes {
  /** `members`: the marks of each member that has answered, oldest first. `problem`: why none has. */
  constructor(
    private readonly members: readonly (readonly TimeMark[])[],
    private readonly problem = "",
  ) {}

  /** Undefined if no member has the revision. */
  timeOf(revision: bigint): RevisionTime | undefined {
    const marks = this.members.flatMap((own) => own.find((mark) => mark.revision >= revision) ?? []);
    const latestMs = agreed(marks.map((mark) => mark.latestMs).sort((a, b) => a - b));
    if (latestMs === undefined) return undefined;
    const earliest = marks.flatMap((mark) => mark.earliestMs ?? []).filter((ms) => ms <= latestMs);
    return { earliestMs: earliest.length === 0 ? undefined : Math.min(...earliest), latestMs };
  }

  /** The newest revision that certainly existed at `timeMs`. Later ones may be younger. Undefined if the times do not reach back so far. */
  revisionAt(timeMs: EpochMs): bigint | undefined {
    const revisions = this.members.map(
      (own) => own.findLast((mark) => mark.latestMs <= timeMs)?.revision ?? 0n,
    );
    return agreed(revisions.sort((a, b) => Number(b - a))) || undefined;
  }

  /** The times without what only wall clocks show. A lone member has nobody to contradict its clock, and members on one host share theirs. */
  measured(): RevisionTimes {
    const members = this.members.map((own) =>
      own.map(({ unmeasuredMs = 0, ...mark }) => ({ ...mark, latestMs: mark.latestMs + unmeasuredMs })),
    );
    return new RevisionTimes(members, this.problem);
  }

  /** Says why `revisionAt` has no answer. */
  reachText(nowMs: EpochMs): string {
    const startMs = agreed(this.members.map((own) => own[0]!.latestMs).sort((a, b) => a - b));
    if (startMs === undefined) return this.problem;
    return `the members know the times of only the last ${durationText(nowMs - startMs)}`;
  }
}

function agreed<Bound>(boldestFirst: readonly Bound[]): Bound | undefined {
  return boldestFirst[1] ?? boldestFirst[0];
}

export function timeMarkOf(
  { revision, ageMsMin, ageMsMax, unmeasuredMs }: RevisionMark,
  nowMs: EpochMs,
): TimeMark {
  const earliestMs = ageMsMax === undefined ? undefined : nowMs - Number(ageMsMax);
  return { revision, earliestMs, latestMs: nowMs - Number(ageMsMin), unmeasuredMs: Number(unmeasuredMs) };
}

export function isRough({ earliestMs, latestMs }: RevisionTime): boolean {
  return earliestMs === undefined || latestMs - earliestMs > exactWithinMs;
}
