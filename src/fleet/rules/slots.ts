/**
 * Decides which machine gets a slot, and when it is told to reboot. Each function looks at a group and returns what to write, on the condition
 * that the group has not changed meanwhile. If it has, the caller reads and asks again (../lock.ts). reboot.ts has the steps of a reboot.
 */
import { assert } from "../../base/assert.js";
import { rebootLimits } from "../limits.js";
import { type Change, event, groupChange, joined } from "./change.js";
import type { Group, RebootEvent } from "./group.js";
import { type Instance, isHealthy, isWorking } from "./instances.js";
import { lastGrantKey, mayRunMember } from "./quorum.js";
import {
  type DrainState,
  drainKey,
  drainOf,
  type Guard,
  type Reboot,
  rebootKey,
  remember,
} from "./reboot.js";
import {
  expiredHolders,
  holderRefusals,
  isIgnored,
  type Refusal,
  rebootOf,
  refusalsOf,
  type SlotContext,
} from "./refusals.js";
import { cancelReboot, endFinished, forgetReboots } from "./returns.js";
import { type Pair, withHolder, withoutHolder } from "./semaphore.js";
import { forget, noteWait, refused } from "./waiters.js";

export interface Plan {
  /** Undefined if nothing has to be written. */
  readonly change: Change | undefined;
  /** Without a refusal or a next step, the machine may reboot. */
  readonly refusal?: Refusal;
  /** "drain": wait until the machine's instances have left discovery, and then call `endDrain`. */
  readonly next?: "ask again" | "drain";
  /** Machines whose slots are taken away, because they are overdue. */
  readonly expired?: readonly string[];
}

/** A machine wants to reboot. It may ask again at any time, also with its slot. */
export function takeSlot(
  group: Group,
  id: string,
  around: SlotContext,
  ignores: readonly Guard[] = [],
): Plan {
  const finished = endFinished(group, around);
  if (finished !== undefined) return { change: finished, next: "ask again" };
  if (group.semaphore.holders.includes(id)) return askWithSlot(group, id, around, ignores);
  const { nowMs, voters, pairs } = around;
  const refusals = refusalsOf(group, id, around);
  const refusal = refusals.find((one) => !isIgnored(one, ignores));
  if (refusal !== undefined) return { change: refused(group, id, nowMs), refusal };

  const expired = expiredHolders(group, around);
  const semaphore = withHolder(expired.reduce(withoutHolder, group.semaphore), id);
  assert(semaphore.holders.length <= semaphore.slots, "a grant leaves no more holders than slots");
  const events = [...expired.map((old) => event(nowMs, "expired", old)), granted(id, refusals, nowMs)];
  const own = instancesOf(id, around);
  const step = own.length === 0 ? undefined : nextStep(group, newReboot(id, nowMs, ignores), own, around);
  const change = joined(
    groupChange(group, semaphore, { events }, nowMs),
    { writes: forget(group, nowMs, id) },
    forgetReboots(group, expired),
    step !== undefined || mayRunMember(id, voters, pairs) ? afterLastGrant(id, around) : {},
    step?.change ?? {},
  );
  return { ...step, change, expired };
}

/** The drain `waitedFor` is over. A member or an instance may have failed meanwhile, and then the machine's instances return. */
export function endDrain(group: Group, id: string, waitedFor: Pair | undefined, around: SlotContext): Plan {
  const reboot = rebootOf(group, id);
  const drain = drainOf(id, around.pairs);
  if (reboot === undefined || drain === undefined || drain.modRevision !== waitedFor?.modRevision)
    return { change: undefined, next: "ask again" };
  const { nowMs } = around;
  const refusals = holderRefusals(group, id, around);
  const refusal = refusals.find((one) => !isIgnored(one, reboot.ignores));
  if (refusal !== undefined) {
    const writes = reboot.phase === "taken" ? noteWait(group, id, nowMs) : [];
    return { change: joined(cancelReboot(group, id, refusal.text, around) ?? {}, { writes }), refusal };
  }
  const isOnRecord = group.record.events.findLast(({ subject }) => subject === id)?.note !== undefined;
  const events = refusals.length === 0 || isOnRecord ? [] : [granted(id, refusals, nowMs)];
  const step = tell(group, remember(reboot, instancesOf(id, around)), around);
  return { change: joined(groupChange(group, group.semaphore, { events }, nowMs), step) };
}

/** Its answer was lost, its reboot was postponed, or it reboots once more. Its instances may be in discovery again. */
function askWithSlot(group: Group, id: string, around: SlotContext, ignores: readonly Guard[]): Plan {
  const { nowMs, pairs } = around;
  const own = instancesOf(id, around);
  const known = rebootOf(group, id);
  if (known === undefined && own.length === 0) return { change: undefined };
  // Whoever gave the slot without a record has told the machine too.
  const old: Reboot = known ?? { ...newReboot(id, nowMs, []), phase: "told" };
  const reboot = { ...old, ignores: [...new Set([...old.ignores, ...ignores])] };
  const step = nextStep(group, reboot, own, around);
  const harms = holderRefusals(group, id, around);
  const refusal = harms.find((one) => !isIgnored(one, reboot.ignores));
  if (refusal !== undefined) return { change: cancelReboot(group, id, refusal.text, around), refusal };
  const overridden = harms.filter((one) => !isIgnored(one, old.ignores));
  // Two requests share one drain.
  if (step.next === "drain" && drainOf(id, pairs)?.value === "draining" && known && overridden.length === 0)
    return { change: undefined, next: "drain" };
  const events = overridden.length === 0 ? [] : [granted(id, overridden, nowMs)];
  return {
    ...step,
    change: joined(
      groupChange(group, group.semaphore, { events }, nowMs),
      afterLastGrant(id, around),
      step.change,
    ),
  };
}

/** Begins a drain, or tells the machine at once if no reader can know of its instances. */
function nextStep(
  group: Group,
  reboot: Reboot,
  own: readonly Instance[],
  around: SlotContext,
): Pick<Plan, "next"> & { readonly change: Change } {
  const known = remember(reboot, own);
  const isDrained = drainOf(reboot.machine, around.pairs)?.value === "rebooting" && !own.some(isHealthy);
  if (isDrained || !own.some(isWorking)) return { change: tell(group, known, around) };
  const drainMsMax = rebootLimits.registrarMsMax + group.settings.drainMs;
  return { next: "drain", change: writeReboot(group, known, "draining", drainMsMax, around) };
}

function tell(group: Group, reboot: Reboot, around: SlotContext): Change {
  return writeReboot(group, { ...reboot, phase: "told", sinceMs: around.nowMs }, "rebooting", 0, around);
}

/** The drain lasts for `stepMs`, and for the time that the machine then has to go down. */
function writeReboot(
  { name, settings }: Group,
  reboot: Reboot,
  state: DrainState,
  stepMs: number,
  { pairs }: SlotContext,
): Change {
  const key = drainKey(reboot.machine);
  const ttlSeconds = Math.ceil((stepMs + Math.min(rebootLimits.returnMs, settings.overdueMs)) / 1_000);
  return {
    unchanged: [{ key, modRevision: drainOf(reboot.machine, pairs)?.modRevision ?? 0 }],
    writes: [
      { key: rebootKey(name, reboot.machine), value: JSON.stringify(reboot) },
      { key, value: state, ttlSeconds },
    ],
  };
}

/** Orders the grants of all groups, so that no two count on each other's machine. */
function afterLastGrant(id: string, { pairs, nowMs }: SlotContext): Change {
  const modRevision = pairs.find(({ key }) => key === lastGrantKey)?.modRevision ?? 0;
  return {
    unchanged: [{ key: lastGrantKey, modRevision }],
    writes: [{ key: lastGrantKey, value: JSON.stringify({ id, atMs: nowMs }) }],
  };
}

function newReboot(machine: string, sinceMs: number, ignores: readonly Guard[]): Reboot {
  return {
    machine,
    hostName: "",
    phase: "taken",
    isRecovering: false,
    sinceMs,
    services: [],
    revision: 0,
    ignores,
  };
}

function instancesOf(id: string, { instances }: SlotContext): readonly Instance[] {
  return instances.filter(({ machine }) => machine === id);
}

function granted(id: string, overridden: readonly Refusal[], nowMs: number): RebootEvent {
  const reasons = overridden.map(({ text }) => text).join("; ");
  return event(
    nowMs,
    "taken",
    id,
    reasons === "" ? undefined : `got a slot by an override, although ${reasons}`,
  );
}
