/** The machines of a reboot group that reboot or wait, and what holds each one back. */
import { type Group, heldSinceMs } from "./group.js";
import { machineId } from "./quorum.js";
import { detailed, drainOf, shortfallsOf } from "./reboot.js";
import {
  holderRefusals,
  isIgnored,
  overdueHolders,
  rebootOf,
  refusalsOf,
  type SlotContext,
} from "./refusals.js";
import { currentWaiters } from "./waiters.js";

export interface MachineStatus {
  readonly machine: string;
  /** The host name that its services have given, or the name of its member. */
  readonly host?: string;
  /** "drains": its instances leave discovery. "recovers": it is back, and its services are not healthy yet. */
  readonly state: "drains" | "reboots" | "recovers" | "overdue" | "waits";
  /** Undefined if another program gave the slot, and nobody has asked since then. */
  readonly sinceMs: number | undefined;
  /** What it waits for. "": nothing any more. */
  readonly reason?: string;
}

/** `machinesOf` needs the voters only to say why machines wait, which one with services may do also with its slot. */
export function hasWaiters(groups: readonly Group[]): boolean {
  return groups.some(({ waiters, reboots }) => waiters.length > 0 || reboots.length > 0);
}

/** `around` must have all instances. */
export function machinesOf(group: Group, around: SlotContext): readonly MachineStatus[] {
  const hosts = new Map([
    ...around.voters.map((voter) => [machineId(voter, around.pairs), voter.name] as const),
    ...[...group.reboots, ...around.instances].map(({ machine, hostName }) => [machine, hostName] as const),
  ]);
  const named = (machine: string) => {
    const host = hosts.get(machine);
    return host ? { machine, host } : { machine };
  };
  const holders = group.semaphore.holders.map((id) => ({ ...named(id), ...holderStatus(group, id, around) }));
  const waiters = currentWaiters(group, around.nowMs).map(({ id, sinceMs }): MachineStatus => {
    return {
      ...named(id),
      state: "waits",
      sinceMs,
      reason: refusalsOf(group, id, around).map(detailed)[0] ?? "",
    };
  });
  return [...holders, ...waiters];
}

function holderStatus(group: Group, id: string, around: SlotContext): Omit<MachineStatus, "machine"> {
  const reboot = rebootOf(group, id);
  const sinceMs = heldSinceMs(group, id);
  const drain = drainOf(id, around.pairs);
  if (reboot !== undefined && drain?.value === "draining") return { state: "drains", sinceMs };
  if (reboot?.phase === "back") {
    const reasons = shortfallsOf(reboot, around.instances).map(detailed);
    const [refusal] = reasons.length === 0 ? [] : holderRefusals(group, id, around);
    if (refusal !== undefined) reasons.push(`it cannot reboot again now: ${detailed(refusal)}`);
    return { state: "recovers", sinceMs: reboot.sinceMs, reason: reasons.join("; ") };
  }
  const state = overdueHolders(group, around.nowMs).includes(id) ? "overdue" : "reboots";
  const refusals = reboot?.phase === "refused" ? holderRefusals(group, id, around) : [];
  const refusal = refusals.find((one) => !isIgnored(one, reboot!.ignores));
  return { state, sinceMs, ...(refusal && { reason: detailed(refusal) }) };
}
