/**
 * The machines that were refused. They are only shown: a free slot goes to the machine that asks next, as in airlock. Zincati asks only every
 * few minutes, and a slot that is kept for one machine would stay unused until then.
 */
import { rebootLimits } from "../limits.js";
import { type Change, groupChange, joined, type Write } from "./change.js";
import { type Group, heldSinceMs, type Waiter, waitingKey } from "./group.js";

/** A machine that waits is written down again only after this time, because each write goes through the log. */
const recordedMs = 5 * 60_000;
/** A machine that has not asked for this long does not wait any more. Zincati asks every 5 minutes. */
const forgottenMs = 60 * 60_000;

/** Machines that were refused and still ask. */
export function currentWaiters({ waiters }: Group, nowMs: number): readonly Waiter[] {
  return waiters.filter(({ askedMs }) => nowMs - askedMs < forgottenMs);
}

/** Writes down that a machine waits, unless that is known. */
export function noteWait(group: Group, id: string, nowMs: number): readonly Write[] {
  const own = group.waiters.find((waiter) => waiter.id === id);
  const isKnown = own !== undefined && nowMs - own.askedMs >= 0 && nowMs - own.askedMs < recordedMs;
  const isForgotten = own !== undefined && nowMs - own.askedMs >= forgottenMs;
  const hasRoom = own !== undefined || group.waiters.length < rebootLimits.waitersMax;
  const firstMs = own === undefined || isForgotten ? nowMs : Math.min(own.sinceMs, nowMs);
  const waiter: Waiter = { id, sinceMs: firstMs, askedMs: nowMs };
  return isKnown || !hasRoom ? [] : [{ key: waitingKey(group.name, id), value: JSON.stringify(waiter) }];
}

/** The writes after a refused request: the machine's wait, and corrections of outdated data. */
export function refused(group: Group, id: string, nowMs: number): Change | undefined {
  const { semaphore, storedSlots, record } = group;
  const isOutdated =
    storedSlots !== semaphore.slots ||
    record.returnedMs > nowMs ||
    semaphore.holders.some((holder) => heldSinceMs(group, holder) === undefined);
  const others = { ...group, waiters: group.waiters.filter((other) => other.id !== id) };
  const writes = [...noteWait(group, id, nowMs), ...forget(others, nowMs, undefined)];
  if (isOutdated) return joined(groupChange(group, semaphore, {}, nowMs), { writes });
  return writes.length === 0 ? undefined : { unchanged: [], writes };
}

/** Deletes the waits of machines that no longer ask, and that of `served`. */
export function forget(group: Group, nowMs: number, served: string | undefined): readonly Write[] {
  const current = new Set(currentWaiters(group, nowMs));
  const own = group.waiters.filter(({ id }) => id === served);
  const old = group.waiters.filter((waiter) => waiter.id !== served && !current.has(waiter));
  return [...own, ...old]
    .slice(0, rebootLimits.forgottenMax)
    .map((waiter) => ({ key: waitingKey(group.name, waiter.id), value: undefined }));
}
