/** The transactions that change a group. */
import { rebootLimits } from "../limits.js";
import {
  type Group,
  type GroupRecord,
  heldSinceMs,
  type RebootEvent,
  type RebootEventKind,
  recordKey,
} from "./group.js";
import { shortened } from "./instances.js";
import { airlockKey, airlockValue, type Semaphore } from "./semaphore.js";

/** Writes that happen together, if the keys of `unchanged` still have these revisions (0: do not exist). */
export interface Change {
  readonly unchanged: readonly { readonly key: string; readonly modRevision: number }[];
  readonly writes: readonly Write[];
}

export interface Write {
  readonly key: string;
  /** Undefined deletes the key. */
  readonly value: string | undefined;
  /** Gives the key a lease of its own. */
  readonly ttlSeconds?: number;
}

export function joined(...parts: readonly Partial<Change>[]): Change {
  return {
    unchanged: parts.flatMap(({ unchanged = [] }) => unchanged),
    writes: parts.flatMap(({ writes = [] }) => writes),
  };
}

/** A person changes the number of slots. Machines that hold one keep it. */
export function changeSlots(group: Group, slots: number, nowMs: number): Change {
  const events = [event(nowMs, "slots", String(slots))];
  return groupChange(group, { ...group.semaphore, slots }, { events }, nowMs);
}

/**
 * Writes the semaphore and the record. `events` are those to add. Each change of a group's reboots includes this, so its two conditions
 * stand for the whole group.
 */
export function groupChange(
  group: Group,
  semaphore: Semaphore,
  { events = [], returnedMs = group.record.returnedMs }: Partial<GroupRecord>,
  nowMs: number,
): Change {
  const semaphoreKey = airlockKey(group.name);
  const newRecord: GroupRecord = {
    heldSinceMs: Object.fromEntries(
      semaphore.holders.map((id) => [id, Math.min(heldSinceMs(group, id) ?? nowMs, nowMs)]),
    ),
    returnedMs: Math.min(returnedMs, nowMs),
    events: [...group.record.events, ...events].slice(-rebootLimits.eventsMax),
  };
  return {
    unchanged: [
      { key: semaphoreKey, modRevision: group.semaphoreRevision },
      { key: recordKey(group.name), modRevision: group.recordRevision },
    ],
    writes: [
      { key: semaphoreKey, value: airlockValue(semaphore) },
      { key: recordKey(group.name), value: JSON.stringify(newRecord) },
    ],
  };
}

export function event(atMs: number, kind: RebootEventKind, subject: string, note?: string): RebootEvent {
  return { atMs, kind, subject, ...(note !== undefined && { note: shortened(note) }) };
}
