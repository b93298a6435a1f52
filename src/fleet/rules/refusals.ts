/** The reasons why a machine gets no slot. */
import { formatDurationMs } from "../../base/go/values.js";
import { rebootLimits } from "../limits.js";
import { type Group, heldSinceMs } from "./group.js";
import type { Instance } from "./instances.js";
import { type QuorumRefusal, quorumRefusal, type Voter } from "./quorum.js";
import { type Guard, labelOf, type Reboot } from "./reboot.js";
import type { Pair, Semaphore } from "./semaphore.js";
import { type ServiceRefusal, serviceRefusals } from "./services.js";
import { currentWaiters } from "./waiters.js";
import { isWindowOpen } from "./windows.js";

export interface Refusal {
  readonly reason: "full" | "pause" | "window" | QuorumRefusal["reason"] | ServiceRefusal["reason"];
  /** The reason for people to read, with the machines that are in the way. */
  readonly text: string;
  /** The output of a check. A caller of FleetLock has no login, and does not get it. */
  readonly detail?: string | undefined;
}

export interface SlotContext {
  readonly nowMs: number;
  /** At least the semaphores and reboots of all groups, and the keys below `quorumPrefix`. They were read before the instances. */
  readonly pairs: readonly Pair[];
  readonly voters: readonly Voter[];
  /** All instances, or the sample of ../survey.ts. */
  readonly instances: readonly Instance[];
  /** How long a machine has certainly held its slot, by a clock that does not jump. Only this age can cost a machine its slot. */
  readonly heldForMs: (id: string) => number;
}

const guards: Readonly<Record<Refusal["reason"], Guard | undefined>> = {
  full: undefined,
  pause: "times",
  window: "times",
  quorum: "quorum",
  unknown: "quorum",
  minimum: "services",
  recovery: "services",
};

export function isIgnored({ reason }: Refusal, ignores: readonly Guard[]): boolean {
  return ignores.some((guard) => guard === guards[reason]);
}

/** All reasons why a machine without a slot would not get one now. */
export function refusalsOf(group: Group, id: string, around: SlotContext): readonly Refusal[] {
  return [...groupRefusals(group, id, around), ...harmsOf(id, around, expiredHolders(group, around))];
}

/** The reasons that the group alone gives. */
export function groupRefusals(
  group: Group,
  id: string,
  around: Pick<SlotContext, "nowMs" | "heldForMs">,
): readonly Refusal[] {
  const { semaphore, settings } = group;
  const { nowMs } = around;
  const refusals: Refusal[] = [];
  if (isFull(semaphore) && expiredHolders(group, around).length === 0)
    refusals.push({ reason: "full", text: fullText(group, id, nowMs) });
  const pauseMs = pauseLeftMs(group, nowMs);
  if (pauseMs > 0) {
    const text = `a machine has just come back, and the pause lasts ${roundedDuration(pauseMs)} more`;
    refusals.push({ reason: "pause", text });
  }
  if (!isWindowOpen(settings.windows, settings.timeZone, nowMs)) {
    const text = `machines reboot only at these times: ${settings.windows.join(", ")} (${settings.timeZone})`;
    refusals.push({ reason: "window", text });
  }
  return refusals;
}

/**
 * The reasons why a machine that has a slot must not reboot now. It has passed the rule against spreading a bad update, and would otherwise give up
 * whenever another machine has just returned. One that is back asks for a new reboot, so a closed window and a group without slots stop it.
 */
export function holderRefusals(group: Group, id: string, around: SlotContext): readonly Refusal[] {
  const { semaphore } = group;
  const window = groupRefusals(group, id, around).filter(({ reason }) => reason === "window");
  // No slots are a window that never opens, so the same override applies.
  const frozen =
    semaphore.slots === 0 ? [{ reason: "window", text: fullText(group, id, around.nowMs) } as const] : [];
  const closed = rebootOf(group, id)?.phase === "back" ? [...frozen, ...window] : [];
  return [...closed, ...harmsOf(id, around, []).filter(({ reason }) => reason !== "recovery")];
}

/** What the reboot would do to the store and to the services. `expired`: the holders that lose their slots if `id` gets one. */
function harmsOf(id: string, around: SlotContext, expired: readonly string[]): readonly Refusal[] {
  const { voters, pairs, instances } = around;
  const quorum = quorumRefusal(id, voters, pairs, expired);
  return [...(quorum === undefined ? [] : [quorum]), ...serviceRefusals(id, instances, pairs)];
}

/** The holders whose slots make room for one more machine; none if that is not enough. */
export function expiredHolders(
  group: Group,
  { heldForMs }: Pick<SlotContext, "heldForMs">,
): readonly string[] {
  const { semaphore, settings } = group;
  if (!settings.freeOverdue || !isFull(semaphore)) return [];
  const needed = semaphore.holders.length - semaphore.slots + 1;
  // If a machine with a broken service lost its slot, a bad update would go on to the next one.
  const expired = semaphore.holders.filter(
    (id) => !rebootOf(group, id)?.isRecovering && heldForMs(id) > settings.overdueMs,
  );
  return expired.length < needed ? [] : expired.slice(0, needed);
}

/** Machines that have not come back within the time that the group allows, by the wall clock. */
export function overdueHolders(group: Group, nowMs: number): readonly string[] {
  return group.semaphore.holders.filter((id) => {
    const reboot = rebootOf(group, id);
    // A second reboot has its own time.
    const sinceMs = reboot?.isRecovering ? reboot.sinceMs : heldSinceMs(group, id);
    return reboot?.phase !== "back" && nowMs - (sinceMs ?? nowMs) > group.settings.overdueMs;
  });
}

/** Undefined if the machine holds no slot, or has no services. */
export function rebootOf({ semaphore, reboots }: Group, id: string): Reboot | undefined {
  return semaphore.holders.includes(id) ? reboots.find(({ machine }) => machine === id) : undefined;
}

/** Formats a duration to the second in Go's format, which the flags accept: "1h2m3s". */
export function roundedDuration(ms: number): string {
  return formatDurationMs(Math.max(0, Math.round(ms / 1_000)) * 1_000);
}

function isFull({ slots, holders }: Semaphore): boolean {
  return holders.length >= slots;
}

/** A time in the future comes from a clock that was wrong. It must not stop reboots for longer than one pause. */
function pauseLeftMs({ record, settings }: Group, nowMs: number): number {
  if (record.returnedMs === 0) return 0;
  return Math.min(settings.pauseMs, record.returnedMs + settings.pauseMs - nowMs);
}

function fullText(group: Group, id: string, nowMs: number): string {
  const { slots, holders } = group.semaphore;
  if (slots === 0) return "the group has no slots";
  const shown = holders.slice(0, rebootLimits.namesShown).map((holder) => {
    const reboot = rebootOf(group, holder);
    const name = reboot === undefined ? holder : labelOf(reboot);
    const heldMs = heldSinceMs(group, holder);
    const state = reboot?.phase === "back" ? ", not healthy again yet" : "";
    return heldMs === undefined ? name : `${name} (for ${roundedDuration(nowMs - heldMs)}${state})`;
  });
  const more = holders.length > shown.length ? ` and ${holders.length - shown.length} more` : "";
  const others = currentWaiters(group, nowMs).filter((waiter) => waiter.id !== id).length;
  const waiting = others === 0 ? "" : `; other machines that wait: ${others}`;
  return `all ${slots} semaphore slots currently locked, by ${shown.join(", ")}${more}${waiting}`;
}
