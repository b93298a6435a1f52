/**
 * Which of two related histories has replaced the other. The order is total, so of any number of primaries that meet, one
 * always continues. It depends on the timelines alone, so both sides come to the same result.
 *
 * 1. The latest promotion wins: an operator has chosen that site. A restore and --force-new-cluster are repairs, and choose nothing.
 * 2. Otherwise the history wins that left their common timeline first. So a repair of the other one changes no result.
 *
 * Example: a primary is on timeline a when its standby is promoted to b. The primary is revived by force, which starts x. (a, b) has
 * replaced both (a) and (a, x). If an operator then resumes the old primary, that starts r, and (a, x, r) replaces (a, b).
 *
 * The time of a promotion is part of its timeline's id. Members of all releases store an id as it is, and would drop a new field.
 */
import type { EpochMs } from "../../base/brand.js";
import { endOf, type History, type Timeline } from "./timelines.js";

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

/** Positive if `one` has replaced `other`, negative for the reverse. 0 if both are on the same timeline, or unrelated. */
export function compareTimelines(one: readonly Timeline[], other: readonly Timeline[]): number {
  const common = lastCommon(one, other);
  const [next, otherNext] = [one[common + 1], other[common + 1]];
  if (common === -1) return 0;
  if (next === undefined || otherNext === undefined) return one.length - other.length;
  return (
    lastPromotionMs(one) - lastPromotionMs(other) ||
    endOf(other[common]!) - endOf(one[common]!) ||
    Number(next.firstRevision - otherNext.firstRevision) ||
    (next.id > otherNext.id ? 1 : -1)
  );
}

/** True if the history `one` includes the current timeline of `other`. */
export function descendsFrom(one: readonly Timeline[], other: readonly Timeline[]): boolean {
  return one.some(({ id }) => id === other.at(-1)?.id);
}

/** True if `one` has left their common timeline no later than `other`, and has only been repaired since, like a copy for a test. */
export function isOlderCopy(one: readonly Timeline[], other: readonly Timeline[]): boolean {
  const common = lastCommon(one, other);
  if (common === -1 || endOf(one[common]!) > endOf(other[common]!)) return false;
  return one.every((_, at) => at <= common || promotionMs(one, at) === 0);
}

/**
 * True if the order is unknown, because `one` may have been resumed after `other` left it. Release 0.2 stored a `standby resume` like a
 * repair. A promotion by a later release counts as later than that.
 */
export function mayHaveResumed(one: readonly Timeline[], other: readonly Timeline[]): boolean {
  const common = lastCommon(one, other);
  const isUndated = ({ id, isProvisional }: Timeline, at: number): boolean =>
    at > common && !isProvisional && /^[0-9a-f]{16}$/.test(id) && promotionMs(one, at) === 0;
  return one.some(isUndated) && !other.some(({ id }, at) => at > common && timeIn(id));
}

/** -1 for unrelated histories. */
function lastCommon(one: readonly Timeline[], other: readonly Timeline[]): number {
  return one.findLastIndex(({ id }, at) => id === other[at]?.id);
}

/** True if a restore or --force-new-cluster has started the current timeline. */
export function isRepaired(timelines: readonly Timeline[]): boolean {
  return timelines.length > 1 && promotionMs(timelines, timelines.length - 1) === 0;
}

/** True for a repaired store without a write since. It loses nothing if it gives up its timeline. */
export function isFreshlyRepaired({ timelines, revision }: History): boolean {
  if (!isRepaired(timelines)) return false;
  return revision <= Number(timelines.at(-1)!.firstRevision || timelines.at(-2)!.lastRevision);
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
