/**
 * What one site may do to another without an operator. Only a promotion ranks two related histories, because an operator has chosen that
 * site. A restore and --force-new-cluster are repairs, and choose nothing.
 *
 * Example: a primary is on timeline a when its standby is promoted to b. The primary is revived by force, which starts x. (a, b)
 * supersedes both (a) and (a, x), and neither of those supersedes the other. `standby promote --force` at the old primary starts r, and
 * (a, x, r) supersedes (a, b).
 *
 * The time of a promotion is part of its timeline's id. Members of all releases store an id as it is, and would drop a new field.
 */
import type { EpochMs } from "../../base/brand.js";
import { continues, relationOf } from "./identity.js";
import { type History, reachedTimelines, startOf, type Timeline } from "./timelines.js";

/** The id of a timeline that a promotion starts. It counts as later than `afterMs`, whatever the clock says. */
export function promotionId(random: string, nowMs: EpochMs, afterMs: EpochMs): string {
  return `${random}-${Math.max(Math.round(nowMs), afterMs + 1)}`;
}

/** The id of a timeline that no promotion starts. */
export function unpromotedId(random: string): string {
  return `${random}-0`;
}

/** The time of the latest promotion in a history; 0 if there was none. */
export function lastPromotionMs(timelines: readonly Timeline[]): EpochMs {
  return timelines.reduce((latest, _, at) => Math.max(latest, promotionMs(timelines, at)), 0);
}

/** The history of a site that may still write, and whose revision is unknown or outdated. */
export function openEndedHistory(timelines: readonly Timeline[]): History {
  return { timelines, revision: Number.MAX_SAFE_INTEGER };
}

export function areRelated(one: readonly Timeline[], other: readonly Timeline[]): boolean {
  return relationOf(openEndedHistory(one), openEndedHistory(other)) !== "unrelated";
}

/** True if both are related, and `one` has the later promotion. */
export function supersedes(one: readonly Timeline[], other: readonly Timeline[]): boolean {
  return (
    areRelated(one, other) && lastPromotionMs(one) > lastPromotionMs(other) && !mayHaveResumed(other, one)
  );
}

/** True if `own` loses no write when `other` replaces it. */
export function hasAllWrites(other: History, own: History): boolean {
  return continues(relationOf(other, upToLastWrite(own)));
}

/** The history without the newest timelines on which nothing was written. */
function upToLastWrite(history: History): History {
  const timelines = reachedTimelines(history);
  const { revision } = history;
  const parent = timelines.at(-2);
  if (parent === undefined || revision > startOf(timelines, timelines.length - 1))
    return { timelines, revision };
  return upToLastWrite({ timelines: timelines.slice(0, -1), revision: Number(parent.lastRevision) });
}

/** True if the history `one` includes the current timeline of `other`. */
export function descendsFrom(one: readonly Timeline[], other: readonly Timeline[]): boolean {
  return one.some(({ id }) => id === other.at(-1)?.id);
}

/**
 * True if the order is unknown, because `one` may have been resumed after `other` left it. Release 0.2 stored a `standby resume` like a
 * repair. A promotion by a later release counts as later than that.
 */
function mayHaveResumed(one: readonly Timeline[], other: readonly Timeline[]): boolean {
  const common = one.findLastIndex(({ id }, at) => id === other[at]?.id);
  const isUndated = ({ id, isProvisional }: Timeline, at: number): boolean =>
    at > common && !isProvisional && /^[0-9a-f]{16}$/.test(id) && promotionMs(one, at) === 0;
  return one.some(isUndated) && !other.some(({ id }, at) => at > common && timeIn(id));
}

/** True if a restore or --force-new-cluster has started the current timeline. */
export function isRepaired(timelines: readonly Timeline[]): boolean {
  return timelines.length > 1 && promotionMs(timelines, timelines.length - 1) === 0;
}

/** True for a repaired store without a write since. It loses nothing if it gives up its timeline. */
export function isFreshlyRepaired({ timelines, revision }: History): boolean {
  return isRepaired(timelines) && revision <= startOf(timelines, timelines.length - 1);
}

/** 0 if no promotion has started the timeline. Of a promotion by 0.2 or earlier, only the time of the standby's data is known. */
function promotionMs(timelines: readonly Timeline[], at: number): EpochMs {
  return timeIn(timelines[at]!.id) ?? Number(timelines[at - 1]?.endedMs ?? 0n);
}

/** Undefined for an id of 0.2 or earlier. */
function timeIn(id: string): EpochMs | undefined {
  const digits = /^[0-9a-f]{16}-(\d{1,15})$/.exec(id)?.[1];
  return digits === undefined ? undefined : Number(digits);
}
