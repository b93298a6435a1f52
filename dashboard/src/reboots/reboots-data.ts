/** Groups of machines that reboot one after the other, by the rules of `quorate reboot`. */
import { lagsOnFullDisk } from "../../../src/base/quorum.js";
import { clusterStore } from "../../../src/client/recipes/reboots/cluster-store.js";
import { takeSlotAway } from "../../../src/fleet/lock.js";
import { changeStore } from "../../../src/fleet/reboot-store.js";
import { changeSettings, deleteGroup } from "../../../src/fleet/rules/change-settings.js";
import { type Group, type GroupSettings, readGroup, readGroups } from "../../../src/fleet/rules/group.js";
import type { SlotContext } from "../../../src/fleet/rules/refusals.js";
import { airlockFolder, airlockPrefix } from "../../../src/fleet/rules/semaphore.js";
import { hasWaiters, type MachineStatus, machinesOf } from "../../../src/fleet/rules/status.js";
import { currentWaiters } from "../../../src/fleet/rules/waiters.js";
import { allInstances } from "../../../src/fleet/survey.js";
import { client } from "../api/client.js";
import { loadCluster } from "../api/cluster.js";
import { nameOf, votersOf } from "../members/member-text.js";

export interface GroupView {
  readonly group: Group;
  readonly machines: readonly MachineStatus[];
}

interface Reboots {
  readonly groups: readonly GroupView[];
  /** Groups that cannot be read. */
  readonly problems: readonly string[];
}

const store = clusterStore(client);

/** Errors: QuorateClientError. */
export async function loadReboots(signal: AbortSignal): Promise<Reboots> {
  const reader = clusterStore(client, { signal });
  const pairs = await reader.read(airlockPrefix);
  const { groups, problems } = readGroups(pairs);
  // A large fleet has megabytes of records. They are needed only to describe a machine.
  const isIdle = groups.every(
    (group) => group.semaphore.holders.length + currentWaiters(group, Date.now()).length === 0,
  );
  const instances = isIdle ? [] : await allInstances(reader);
  const around = { ...(await surroundings(groups, signal)), pairs, instances };
  return { groups: groups.map((group) => ({ group, machines: machinesOf(group, around) })), problems };
}

async function surroundings(
  groups: readonly Group[],
  signal: AbortSignal,
): Promise<Omit<SlotContext, "pairs" | "instances">> {
  const voters = hasWaiters(groups) ? votersOf(await loadCluster(signal)) : [];
  return {
    nowMs: Date.now(),
    voters: voters.map((member) => ({
      id: BigInt(member.id).toString(16),
      name: nameOf(member),
      isUp: member.status !== undefined && !lagsOnFullDisk(member.status),
      brokenLinks: [...(member.brokenLinks?.keys() ?? [])].map((id) => BigInt(id).toString(16)),
    })),
    // The page sees the machines only for a moment, so it takes no slot away.
    heldForMs: () => 0,
  };
}

/** Errors: ConflictError, QuorateClientError. */
export async function freeSlot(name: string, machine: string): Promise<void> {
  // A group that was deleted meanwhile has no holders.
  await takeSlotAway({ store, group: (pairs) => readGroup(name, pairs, 0)!, nowMs: Date.now }, machine);
}

/** Errors: Error if the group exists; ConflictError, QuorateClientError. */
export async function addGroup(name: string, settings: GroupSettings): Promise<void> {
  await changeStore(store, airlockPrefix, (pairs) => {
    const group = readGroup(name, pairs, settings.slots ?? 1)!;
    if (group.storedSlots !== undefined)
      throw new Error(`The group ${name} exists. Change it with "Rules…".`);
    return { change: changeSettings(group, settings, pairs, Date.now()) };
  });
}

/** Replaces the rules of `shown`. Errors: Error if it has changed since it was loaded; ConflictError, QuorateClientError. */
export async function changeGroup(shown: Group, settings: GroupSettings): Promise<void> {
  const rulesOf = (group: Group): string => JSON.stringify([group.settings, group.storedSlots]);
  await changeStore(store, airlockPrefix, (pairs) => {
    const group = readGroup(shown.name, pairs, undefined);
    if (group === undefined || rulesOf(group) !== rulesOf(shown))
      throw new Error("Somebody has changed or deleted this group meanwhile. Close this dialog to see it.");
    return { change: changeSettings(group, settings, pairs, Date.now()) };
  });
}

/** Errors: Error if machines hold slots; ConflictError, QuorateClientError. */
export async function removeGroup(name: string): Promise<void> {
  await changeStore(store, airlockPrefix, (pairs) => {
    const group = readGroup(name, pairs, undefined);
    if (group !== undefined && group.semaphore.holders.length > 0)
      throw new Error("Machines hold slots of this group.");
    return { change: group && deleteGroup(group) };
  });
  await client.kv.delete(airlockFolder(name), { prefix: true });
}
