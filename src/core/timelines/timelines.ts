/**
 * Timelines. A revision alone does not identify a state: after a restore or a failover, two clusters can disagree about everything above
 * some revision. So a store's history is a list of timelines, each with a random id, and a position is a timeline and a revision.
 * Whatever keeps a revision for later (a standby, a backup, a client's cache) asks `locate` whether that position is still in the history.
 *
 * Example: a primary writes revisions 2 to 9 on timeline a. Its standby has 7 when it is promoted, and starts timeline b at 1,000,007.
 *
 *   a: 2 ── 7 ── 8 ── 9          (a, 7) and (b, 1,000,008) are in the standby's history.
 *           └── b: 1,000,007 ──  (a, 9) has diverged from it; their last common revision is 7.
 *
 * A failover, a switchover, a restore and --force-new-cluster each start a timeline. The list is stored with the replication role
 * (core/timelines/record.ts). Each timeline gets its id through the log (timeline-start.ts, member/cluster/timelines.ts).
 *
 * Caveat: a copy of a data directory includes its timeline. Copying one back is a restore that nothing here can see.
 */
import { assert } from "../../base/assert.js";
import type { EpochMs, Revision } from "../../base/brand.js";
import type { StoreHistory } from "../../gen/quorate.js";
import { type Gap, Gaps } from "../mvcc/gaps.js";

/** A timeline as it is stored and sent. The protobuf name is public, so it stays. */
export type Timeline = StoreHistory;

export interface Position {
  /** The id of a timeline. */
  readonly timeline: string;
  readonly revision: Revision;
}

/** Where a store comes from, and how far it is. */
export interface History {
  /** Oldest first. Empty until the first timeline has an id. */
  readonly timelines: readonly Timeline[];
  readonly revision: Revision;
}

export interface Location {
  /** "ahead": the position is on a timeline of the store, which has not reached it yet. A lagging standby answers so. */
  readonly verdict: "included" | "ahead" | "diverged";
  /** The last revision that the store shares with the position; 0 if it does not know the timeline. */
  readonly commonRevision: Revision;
}

/** Answers: is `position` part of this history? */
export function locate({ timeline, revision }: Position, history: History): Location {
  const found = history.timelines.find(({ id }) => id === timeline);
  if (found === undefined) return { verdict: "diverged", commonRevision: 0 };
  const gap = gapsIn(history.timelines).find(({ last, next }) => last < revision && revision < next);
  const shared = Math.min(revision, endOf(found), gap?.last ?? revision);
  const commonRevision = Math.min(shared, history.revision);
  if (shared < revision) return { verdict: "diverged", commonRevision };
  return { verdict: commonRevision < revision ? "ahead" : "included", commonRevision };
}

/** The newest position of a history. Its timeline is "" until that has an id. */
export function positionOf({ timelines, revision }: History): Position {
  return { timeline: timelines.at(-1)?.id ?? "", revision };
}

/** The newest position of `own` that also lies on the timelines of another store. Undefined if the stores are unrelated. */
export function commonPosition(own: History, others: readonly Timeline[]): Position | undefined {
  for (const timeline of own.timelines.toReversed()) {
    const other = others.find(({ id }) => id === timeline.id);
    if (other !== undefined)
      return { timeline: timeline.id, revision: Math.min(own.revision, endOf(timeline), endOf(other)) };
  }
  return undefined;
}

/** Infinity for the current timeline. */
export function endOf({ lastRevision }: Timeline): Revision {
  return lastRevision === 0n ? Number.POSITIVE_INFINITY : Number(lastRevision);
}

/** The store's revision before the first write of a timeline. */
export function startOf(timelines: readonly Timeline[], at: number): Revision {
  return Number(timelines[at]!.firstRevision || (timelines[at - 1]?.lastRevision ?? 0n));
}

/** The timelines that a store has begun. In the middle of a resync, a standby also lists the later ones of its primary. */
export function reachedTimelines({ timelines, revision }: History): readonly Timeline[] {
  return timelines.filter((_, at) => startOf(timelines, at) <= revision);
}

/** The revisions that the timelines skip, in ascending order. */
export function gapsIn(timelines: readonly Timeline[]): Gap[] {
  return timelines.flatMap(({ firstRevision }, at) =>
    firstRevision === 0n
      ? []
      : { last: Number(timelines[at - 1]?.lastRevision ?? 0n), next: Number(firstRevision) },
  );
}

/** The first write after `common`, and the number of writes from there to the end of the history. Gaps do not count. */
export function writesAfter(
  common: Revision,
  { timelines, revision }: History,
): { readonly first: Revision; readonly count: number } {
  const gaps = gapsIn(timelines);
  const beforeFirst = gaps.reduce((before, { last, next }) => (last === before ? next : before), common);
  return { first: beforeFirst + 1, count: new Gaps(gaps).writesBetween(common, revision) };
}

/** `firstRevision`: 0 if it continues right after the timeline before. */
export function newTimeline(id: string, firstRevision: Revision = 0): Timeline {
  return { id, lastRevision: 0n, endedMs: 0n, firstRevision: BigInt(firstRevision) };
}

/**
 * Ends the current timeline at the history's revision, and starts `next`. That replaces a restored timeline which has not begun
 * (timeline-start.ts). `endedMs`: of the last write; 0 if it is unknown.
 */
export function branch({ timelines, revision }: History, next: Timeline, endedMs: EpochMs): Timeline[] {
  assert(next.firstRevision === 0n || next.firstRevision > revision, "a timeline starts above its parent");
  if (timelines.at(-1)?.usedRevision !== undefined) return [...timelines.slice(0, -1), next];
  const ended = timelines
    .slice(-1)
    .map((last) => ({ ...last, lastRevision: BigInt(revision), endedMs: BigInt(endedMs) }));
  return [...timelines.slice(0, -1), ...ended, next];
}

/** False until the cluster has drawn a random id for its current timeline. */
export function isNamed(timelines: readonly Timeline[]): boolean {
  const current = timelines.at(-1);
  return current !== undefined && current.isProvisional !== true;
}

const unknownPrefix = "before-";

/** Stands for the timeline of a snapshot that had no id. `restoredId`: that of the timeline which its restore starts. */
export function unknownTimeline(restoredId: string): Timeline {
  return newTimeline(unknownPrefix + restoredId);
}

/** True if the restore of such a snapshot has started the current timeline. */
export function isRestoredWithoutId(timelines: readonly Timeline[]): boolean {
  return timelines.at(-2)?.id.startsWith(unknownPrefix) === true;
}

/** Gives the current timeline its id. */
export function nameCurrentTimeline(timelines: readonly Timeline[], id: string): Timeline[] {
  assert(!isNamed(timelines), "a timeline is named once");
  return [...timelines.slice(0, -1), newTimeline(id, Number(timelines.at(-1)?.firstRevision ?? 0n))];
}

/**
 * Identifies the point where the current timeline left its parent; "" for a first timeline. Unlike the id, it does not change when the
 * timeline is named. So it tells whether a store has started a timeline between two of its states.
 */
export function branchPointOf(timelines: readonly Timeline[]): string {
  const parent = timelines.at(-2);
  return parent === undefined ? "" : `${parent.id} ${parent.lastRevision} ${timelines.at(-1)!.firstRevision}`;
}
