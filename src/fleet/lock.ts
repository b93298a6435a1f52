/** Carries out what the rules decide: it reads, waits and writes. FleetLock, the commands and the recipe all come here. */
import { rebootLimits } from "./limits.js";
import { changeStore, type RebootStore } from "./reboot-store.js";
import type { Change } from "./rules/change.js";
import type { Group } from "./rules/group.js";
import { isHealthy } from "./rules/instances.js";
import type { Voter } from "./rules/quorum.js";
import { drainOf, type Guard, type Shortfall, shortfallsOf } from "./rules/reboot.js";
import { groupRefusals, isIgnored, type Refusal, rebootOf, type SlotContext } from "./rules/refusals.js";
import { cancelReboot, endFinished, freeSlot, type ReturnContext, reportBack } from "./rules/returns.js";
import { airlockPrefix, type Pair } from "./rules/semaphore.js";
import { endDrain, type Plan, takeSlot } from "./rules/slots.js";
import { distinct, instancesAfter, instancesFor, instancesOf } from "./survey.js";

/** One group, as a member or a client sees it. */
export interface GroupSite {
  readonly store: RebootStore;
  /** Reads the group from its keys. It throws if there is none. */
  group(pairs: readonly Pair[]): Group;
  nowMs(): number;
}

export interface LockSite extends GroupSite {
  /** Their states matter only if the machine may run a member. */
  voters(machine: string, pairs: readonly Pair[]): Promise<readonly Voter[]>;
  readonly heldForMs: SlotContext["heldForMs"];
  /** It throws to end the request. */
  pause(ms: number): Promise<void>;
}

export interface SlotRequest {
  readonly machine: string;
  readonly ignores: readonly Guard[];
  /** Called before each attempt to get a slot. It throws if the machine waits for no answer any more. */
  readonly checkAsked?: () => void;
  /** Called with each plan that was carried out. */
  readonly onPlan?: (plan: Plan) => void;
}

/**
 * Resolves with undefined when the machine may reboot: it has a slot, and is drained. Errors of all functions here: RebootDataError,
 * ConflictError, and those of the site.
 */
export async function requestSlot(site: LockSite, request: SlotRequest): Promise<Refusal | undefined> {
  const { machine, ignores, checkAsked, onPlan } = request;
  const step = async (decide: (group: Group, around: SlotContext) => Plan): Promise<Plan> => {
    const plan = await decideOnce(site, request, decide);
    onPlan?.(plan);
    return plan;
  };
  for (let looks = 0; ;) {
    let plan = await step((group, around) => {
      checkAsked?.();
      return takeSlot(group, machine, around, ignores);
    });
    if (plan.next === "drain") {
      const drain = await awaitDrain(site, machine);
      plan = await step((group, around) => endDrain(group, machine, drain, around));
    }
    // The first request in a cluster creates its group, and members record their machines at their next look. The second is for a late member.
    if (plan.refusal?.reason === "unknown" && looks++ < 2) await site.pause(rebootLimits.lookMs);
    else if (plan.next === undefined) return plan.refusal;
  }
}

export interface Return {
  /** False if the machine had no slot. */
  readonly wasHolder: boolean;
  /** It keeps its slot until these are gone. */
  readonly shortfalls: readonly Shortfall[];
}

/** A machine reports that it has started. */
export function returnSlot(site: GroupSite, machine: string): Promise<Return> {
  return endReboot(site, machine, (group, around) => reportBack(group, machine, around));
}

/** A person ends a machine's reboot. The result has the shortfalls that this has overridden. */
export function takeSlotAway(site: GroupSite, machine: string): Promise<Return> {
  return endReboot(site, machine, (group, { nowMs }, [first]) =>
    freeSlot(group, machine, "freed", nowMs, first && `was unlocked by a person, although ${first.text}`),
  );
}

function endReboot(
  site: GroupSite,
  machine: string,
  decide: (group: Group, around: ReturnContext, shortfalls: readonly Shortfall[]) => Change | undefined,
): Promise<Return> {
  return changeStore(site.store, airlockPrefix, async (pairs) => {
    const group = site.group(pairs);
    const reboot = rebootOf(group, machine);
    const isTold = reboot !== undefined && reboot.phase !== "taken";
    const instances = isTold ? await instancesOf(site.store, reboot) : [];
    const shortfalls = isTold ? shortfallsOf(reboot, instances) : [];
    const change = decide(group, { nowMs: site.nowMs(), pairs, instances }, shortfalls);
    return { change, wasHolder: group.semaphore.holders.includes(machine), shortfalls };
  });
}

/** A machine no longer waits for the end of its drain. If it has been told to reboot meanwhile, it may act on that. */
export async function cancelRequest(site: GroupSite, machine: string): Promise<void> {
  await changeStore(site.store, airlockPrefix, (pairs) => {
    if (drainOf(machine, pairs)?.value !== "draining") return { change: undefined };
    const around = { nowMs: site.nowMs(), pairs };
    return { change: cancelReboot(site.group(pairs), machine, "its request was canceled", around) };
  });
}

/** Frees the slots of the reboots that are over. */
export async function endReboots(site: GroupSite): Promise<void> {
  const plan = async (pairs: readonly Pair[]) => ({ change: await nextEnd(site, site.group(pairs), pairs) });
  while ((await changeStore(site.store, airlockPrefix, plan)).change !== undefined);
}

/** What `endReboots` would write first. */
export async function nextEnd(
  site: Pick<GroupSite, "store" | "nowMs">,
  group: Group,
  pairs: readonly Pair[],
): Promise<Change | undefined> {
  const instances = await instancesAfter(site.store, group.reboots);
  return endFinished(group, { nowMs: site.nowMs(), pairs, instances });
}

/** Most requests of a fleet meet a full group. They read nothing about the machine, and ask no member. */
function decideOnce(
  site: LockSite,
  { machine, ignores }: SlotRequest,
  decide: (group: Group, around: SlotContext) => Plan,
): Promise<Plan> {
  // A conflict does not repeat the calls to the members, which take long if one is down.
  let voters: readonly Voter[] | undefined;
  return changeStore(site.store, airlockPrefix, async (pairs) => {
    const group = site.group(pairs);
    const around = { nowMs: site.nowMs(), heldForMs: site.heldForMs, pairs };
    const returned = await instancesAfter(site.store, group.reboots);
    const isRefused =
      !group.semaphore.holders.includes(machine) &&
      groupRefusals(group, machine, around).some((refusal) => !isIgnored(refusal, ignores));
    if (isRefused) return decide(group, { ...around, voters: [], instances: returned });
    voters ??= await site.voters(machine, pairs);
    const instances = distinct([...returned, ...(await instancesFor(site.store, machine, pairs))]);
    return decide(group, { ...around, voters, instances });
  });
}

/** Waits until the machine's instances have left discovery, or their registrars had their time, and then for the readers. Returns the drain. */
async function awaitDrain(site: LockSite, machine: string): Promise<Pair | undefined> {
  const { registrarMsMax, drainLookMs } = rebootLimits;
  const pairs = await site.store.read(airlockPrefix);
  const group = site.group(pairs);
  const reboot = rebootOf(group, machine);
  const drain = drainOf(machine, pairs);
  if (reboot === undefined || drain?.value !== "draining") return undefined;
  for (let waitedMs = 0; waitedMs < registrarMsMax; waitedMs += drainLookMs) {
    if (!(await instancesOf(site.store, reboot)).some(isHealthy)) break;
    await site.pause(drainLookMs);
  }
  await site.pause(group.settings.drainMs);
  return drain;
}
