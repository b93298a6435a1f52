/**
 * A group of machines as the store has it. Airlock's semaphore says who holds a slot, and it alone decides. What airlock does not
 * know lies beside it, in keys that airlock ignores:
 *
 *     com.coreos.airlock/groups/<group>/v1/semaphore           airlock's
 *     com.coreos.airlock/groups/<group>/quorate/settings       pause, windows and so on, and the slots if a command set them
 *     com.coreos.airlock/groups/<group>/quorate/record         since when each slot is held, and what happened last
 *     com.coreos.airlock/groups/<group>/quorate/waiting/<id>   a machine that was refused and may ask again
 *     com.coreos.airlock/groups/<group>/quorate/reboots/<id>   the services of a machine that holds a slot (reboot.ts)
 */

import { rebootLimits } from "../limits.js";
import { parseReboot, type Reboot, rebootsPrefix } from "./reboot.js";
import {
  airlockFolder,
  airlockKey,
  escapeQuery,
  groupOfKey,
  type Pair,
  parseAirlock,
  parseObject,
  RebootDataError,
  type Semaphore,
} from "./semaphore.js";
import { isTimeZone, windowProblem } from "./windows.js";

export interface GroupSettings {
  /** The number of slots; undefined to use the semaphore's. */
  readonly slots: number | undefined;
  /** Time after a machine came back, in which no other one gets a slot. */
  readonly pauseMs: number;
  /** Time between the end of a machine's instances in discovery and its reboot, in which readers notice that. */
  readonly drainMs: number;
  /** See windows.ts. Empty: any time. */
  readonly windows: readonly string[];
  /** A name like "Europe/Berlin". */
  readonly timeZone: string;
  /** A machine that holds its slot for longer is reported. */
  readonly overdueMs: number;
  /** Take the slot of such a machine when another one needs it. */
  readonly freeOverdue: boolean;
}

export const defaultSettings: GroupSettings = {
  slots: undefined,
  pauseMs: 0,
  // Resolvers cache an entry with the default TTL for this long.
  drainMs: 10_000,
  windows: [],
  timeZone: "UTC",
  overdueMs: 3_600_000,
  freeOverdue: false,
};

/** "taken", "returned": by the machine or in its name. "freed": by a person. "expired": by its age. "slots": a new number of slots. */
export type RebootEventKind = "taken" | "returned" | "freed" | "expired" | "slots";

export interface RebootEvent {
  readonly atMs: number;
  readonly kind: RebootEventKind;
  /** The machine, or the number of slots. */
  readonly subject: string;
  /** What happened, if the kind alone would mislead: a rule was overridden, or a slot came back unused. */
  readonly note?: string;
}

export interface GroupRecord {
  /** The time when each machine was first seen with its slot. */
  readonly heldSinceMs: Readonly<Record<string, number>>;
  /** When the last slot was given back; 0 for never. */
  readonly returnedMs: number;
  /** The newest last; at most `rebootLimits.eventsMax`. */
  readonly events: readonly RebootEvent[];
}

const emptyRecord: GroupRecord = { heldSinceMs: {}, returnedMs: 0, events: [] };

export interface Waiter {
  readonly id: string;
  readonly sinceMs: number;
  /** The time of its last recorded request (see `recordedMs` in slots.ts). */
  readonly askedMs: number;
}

export interface Group {
  readonly name: string;
  /** The semaphore, with the number of slots that the group should have now. */
  readonly semaphore: Semaphore;
  /** Slots in airlock's key; undefined if there is no key yet. */
  readonly storedSlots: number | undefined;
  readonly settings: GroupSettings;
  readonly record: GroupRecord;
  /** The waiting machines, the longest wait first. */
  readonly waiters: readonly Waiter[];
  /** Those of machines with services. One outlives its slot if a program that knows no services has freed that. */
  readonly reboots: readonly Reboot[];
  /** The revisions at which airlock's key and the record last changed; 0 for a key that does not exist. */
  readonly semaphoreRevision: number;
  readonly recordRevision: number;
}

/** The group that machines belong to if they name no other. It always exists, as in airlock. */
export const defaultGroup = "default";
const defaultSlots = 1;

export const settingsKey = (group: string): string => `${airlockFolder(group)}quorate/settings`;
export const recordKey = (group: string): string => `${airlockFolder(group)}quorate/record`;
const waitingPrefix = (group: string): string => `${airlockFolder(group)}quorate/waiting/`;
export const waitingKey = (group: string, id: string): string => waitingPrefix(group) + escapeQuery(id);

const keysLike = (inGroup: string): RegExp =>
  new RegExp(`^com\\.coreos\\.airlock/(?:quorate/|groups/[^/]*/(?:v1/semaphore${inGroup})$)`, "s");

/** Patterns for the keys that a reader needs. Each includes the keys of quorum.ts, and the drains. */
export const keysOf = {
  holders: keysLike("|quorate/reboots/.*"),
  withoutWaiters: keysLike("|quorate/(?:settings|record|reboots/.*)"),
  everything: keysLike("|quorate/(?:settings|record|reboots/.*|waiting/.*)"),
} as const;

/**
 * Returns the group, or undefined if neither the store nor the flags know it. `flagSlots` are the slots of a group that is not
 * in the store yet. Errors: RebootDataError.
 */
export function readGroup(
  name: string,
  pairs: readonly Pair[],
  flagSlots: number | undefined,
): Group | undefined {
  const find = (key: string): Pair | undefined => pairs.find((pair) => pair.key === key);
  const stored = find(airlockKey(name));
  const semaphore = stored === undefined ? undefined : parseAirlock(stored.key, stored.value);
  const settings = parseSettings(find(settingsKey(name)));
  const known = settings.slots ?? semaphore?.slots ?? flagSlots;
  if (known === undefined && name !== defaultGroup) return undefined;
  const record = find(recordKey(name));
  const waiting = waitingPrefix(name);
  const rebooting = rebootsPrefix(name);
  return {
    name,
    semaphore: { slots: known ?? defaultSlots, holders: semaphore?.holders ?? [] },
    storedSlots: semaphore?.slots,
    settings,
    record: parseRecord(record),
    waiters: pairs
      .filter(({ key }) => key.startsWith(waiting))
      .flatMap(parseWaiter)
      .sort((a, b) => a.sinceMs - b.sinceMs || (a.id < b.id ? -1 : 1)),
    reboots: pairs.filter(({ key }) => key.startsWith(rebooting)).map(parseReboot),
    semaphoreRevision: stored?.modRevision ?? 0,
    recordRevision: record?.modRevision ?? 0,
  };
}

/**
 * Returns when the machine was first seen with the slot that it holds. Undefined if another program gave it the slot, and nobody
 * has asked since then.
 */
export function heldSinceMs({ semaphore, record }: Group, id: string): number | undefined {
  // An id can be the name of an inherited property, like "constructor".
  const isKnown = semaphore.holders.includes(id) && Object.hasOwn(record.heldSinceMs, id);
  return isKnown ? record.heldSinceMs[id] : undefined;
}

/** Returns all groups in the order of their names, and the reasons why others cannot be read. */
export function readGroups(pairs: readonly Pair[]): {
  readonly groups: readonly Group[];
  readonly problems: readonly string[];
} {
  const stored = pairs.map(({ key }) => groupOfKey(key)).filter((known) => known?.kind === "airlock");
  // The folder of a group has three parts.
  const byFolder = Map.groupBy(pairs, ({ key }) => `${key.split("/", 3).join("/")}/`);
  const groups: Group[] = [];
  const problems: string[] = [];
  for (const name of stored.map((known) => known!.group).sort()) {
    try {
      groups.push(readGroup(name, byFolder.get(airlockFolder(name)) ?? [], undefined)!);
    } catch (error) {
      if (!(error instanceof RebootDataError)) throw error;
      problems.push(error.message);
    }
  }
  return { groups, problems };
}

/** Returns the reason why these settings are invalid, or undefined. */
export function settingsProblem(settings: GroupSettings): string | undefined {
  const { slots, pauseMs, drainMs, windows, timeZone, overdueMs } = settings;
  if (slots !== undefined && (!Number.isSafeInteger(slots) || slots < 0))
    return "the number of slots must be 0 or more";
  if (!(pauseMs >= 0)) return "the pause must not be negative";
  if (!(Number.isFinite(drainMs) && drainMs >= 0)) return "the time to drain must not be negative";
  if (!(overdueMs > 0)) return "the age at which a machine is overdue must be positive";
  if (!isTimeZone(timeZone)) return `there is no time zone ${JSON.stringify(timeZone)}`;
  return windows.map(windowProblem).find((problem) => problem !== undefined);
}

function parseSettings(pair: Pair | undefined): GroupSettings {
  if (pair === undefined) return defaultSettings;
  const fields = parseObject(pair.key, pair.value);
  const known = Object.keys(defaultSettings).filter((name) => fields[name] !== undefined);
  const settings = { ...defaultSettings, ...Object.fromEntries(known.map((name) => [name, fields[name]])) };
  const hasTypes =
    typeof settings.timeZone === "string" &&
    typeof settings.freeOverdue === "boolean" &&
    isTexts(settings.windows);
  const problem = hasTypes ? settingsProblem(settings) : "a setting has the wrong type";
  if (problem !== undefined) throw new RebootDataError(`${pair.key}: ${problem}`);
  return settings;
}

/** A damaged record counts as empty. It only says when things happened, and the next change replaces it. */
function parseRecord(pair: Pair | undefined): GroupRecord {
  const { heldSinceMs, returnedMs, events } = fieldsOf(pair);
  const isValid =
    typeof heldSinceMs === "object" &&
    heldSinceMs !== null &&
    Object.values(heldSinceMs).every(Number.isFinite) &&
    Number.isFinite(returnedMs) &&
    Array.isArray(events) &&
    events.every((event: unknown) => typeof event === "object" && event !== null);
  if (!isValid) return emptyRecord;
  return { heldSinceMs, returnedMs, events: events.slice(-rebootLimits.eventsMax) } as GroupRecord;
}

function parseWaiter(pair: Pair): readonly Waiter[] {
  const { id, sinceMs, askedMs } = fieldsOf(pair);
  const isValid = typeof id === "string" && Number.isFinite(sinceMs) && Number.isFinite(askedMs);
  return isValid ? [{ id, sinceMs, askedMs } as Waiter] : [];
}

function fieldsOf(pair: Pair | undefined): Readonly<Record<string, unknown>> {
  try {
    return pair === undefined ? {} : parseObject(pair.key, pair.value);
  } catch {
    return {};
  }
}

function isTexts(value: unknown): value is readonly string[] {
  return Array.isArray(value) && value.every((text) => typeof text === "string");
}
