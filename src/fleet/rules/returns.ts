/** Decides when a slot is free again. Each function returns what to write, or undefined if nothing changes. */
import { type Change, event, groupChange, joined } from "./change.js";
import { type Group, type GroupRecord, waitingKey } from "./group.js";
import { drainKey, drainOf, type Reboot, rebootKey, shortfallsOf } from "./reboot.js";
import { rebootOf, type SlotContext } from "./refusals.js";
import { withoutHolder } from "./semaphore.js";

export type ReturnContext = Pick<SlotContext, "nowMs" | "pairs" | "instances">;

/** A machine has started. If it has services, it keeps its slot until they are healthy again. */
export function reportBack(group: Group, id: string, around: ReturnContext): Change | undefined {
  const { nowMs, pairs, instances } = around;
  const reboot = rebootOf(group, id);
  if (reboot?.phase === "taken") return giveUp(group, id, "it has reported its start", nowMs);
  if (reboot === undefined || shortfallsOf(reboot, instances).length === 0)
    return freeSlot(group, id, "returned", nowMs);
  if (reboot.phase === "back" && drainOf(id, pairs) === undefined) return undefined;
  const sinceMs = reboot.phase === "back" ? reboot.sinceMs : nowMs;
  // An override was for one reboot.
  return withoutDrain(group, { ...reboot, phase: "back", isRecovering: true, sinceMs, ignores: [] }, nowMs);
}

/** Ends a machine's reboot, or its wait for one. "freed": a person does that, whatever its services do. */
export function freeSlot(
  group: Group,
  id: string,
  kind: "returned" | "freed",
  nowMs: number,
  note?: string,
): Change | undefined {
  const own = group.waiters.filter((waiter) => waiter.id === id);
  const writes = own.map(() => ({ key: waitingKey(group.name, id), value: undefined }));
  if (!group.semaphore.holders.includes(id)) return writes.length === 0 ? undefined : joined({ writes });
  return joined(release(group, id, { returnedMs: nowMs, events: [event(nowMs, kind, id, note)] }, nowMs), {
    writes,
  });
}

/** Lets the instances of a machine return. It keeps its slot if it has been told to reboot before, because it may act on that. */
export function cancelReboot(
  group: Group,
  id: string,
  why: string,
  { nowMs, pairs }: Omit<ReturnContext, "instances">,
): Change | undefined {
  const reboot = rebootOf(group, id);
  if (reboot?.phase === "taken") return giveUp(group, id, why, nowMs);
  if (reboot === undefined || (reboot.phase !== "told" && drainOf(id, pairs) === undefined)) return undefined;
  return withoutDrain(group, reboot.phase === "told" ? { ...reboot, phase: "refused" } : reboot, nowMs);
}

/** Ends one reboot that is over, although no machine will say so. Members call it regularly, and each request for a slot does first. */
export function endFinished(group: Group, { nowMs, pairs, instances }: ReturnContext): Change | undefined {
  for (const reboot of group.reboots) {
    const { machine, phase } = reboot;
    if (!group.semaphore.holders.includes(machine))
      return joined(groupChange(group, group.semaphore, {}, nowMs), forgetReboots(group, [machine]));
    if (phase === "taken" && drainOf(machine, pairs) === undefined)
      return giveUp(group, machine, "nobody waited for the end of its drain", nowMs);
    if (phase === "back" && shortfallsOf(reboot, instances).length === 0)
      return freeSlot(group, machine, "returned", nowMs);
  }
  return undefined;
}

/** Deletes the keys that these machines have beside their slots. */
export function forgetReboots({ name, reboots }: Group, machines: readonly string[]): Change {
  const ended = reboots.filter(({ machine }) => machines.includes(machine));
  const writes = ended.flatMap(({ machine }) => [
    { key: rebootKey(name, machine), value: undefined },
    endOfDrain(machine),
  ]);
  return joined({ writes });
}

/** The machine was never told to reboot, so no pause begins. */
function giveUp(group: Group, id: string, why: string, nowMs: number): Change {
  const events = [event(nowMs, "returned", id, `gave its slot back without a reboot: ${why}`)];
  return release(group, id, { events }, nowMs);
}

function release(group: Group, id: string, record: Partial<GroupRecord>, nowMs: number): Change {
  const semaphore = withoutHolder(group.semaphore, id);
  return joined(groupChange(group, semaphore, record, nowMs), forgetReboots(group, [id]));
}

function withoutDrain(group: Group, reboot: Reboot, nowMs: number): Change {
  const { machine } = reboot;
  const writes = [
    { key: rebootKey(group.name, machine), value: JSON.stringify(reboot) },
    endOfDrain(machine),
  ];
  return joined(groupChange(group, group.semaphore, {}, nowMs), { writes });
}

function endOfDrain(machine: string) {
  return { key: drainKey(machine), value: undefined };
}
