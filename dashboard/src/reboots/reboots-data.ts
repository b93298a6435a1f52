/** Groups of machines that reboot one after the other, by the rules of `quorate reboot`. */
import { lagsOnFullDisk } from "../../../src/diagnosis/trouble-problems.js";
import { changeStore, type RebootStore } from "../../../src/extensions/reboots/reboot-store.js";
import { changeSettings, deleteGroup } from "../../../src/extensions/reboots/rules/change-settings.js";
import {
  type Group,
  type GroupSettings,
  type Pair,
  readGroup,
  readGroups,
} from "../../../src/extensions/reboots/rules/group.js";
import { machinesPrefix } from "../../../src/extensions/reboots/rules/quorum.js";
import { airlockFolder, airlockPrefix } from "../../../src/extensions/reboots/rules/semaphore.js";
import { returnSlot, type SlotContext } from "../../../src/extensions/reboots/rules/slots.js";
import { type MachineStatus, machinesOf } from "../../../src/extensions/reboots/rules/status.js";
import { prefixEnd, readableText, toBase64, utf8 } from "../api/bytes.js";
import { loadCluster } from "../api/cluster.js";
import { call } from "../api/gateway.js";
import { range, remove } from "../api/store.js";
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

const store: RebootStore = {
  async read(prefix) {
    const key = utf8(prefix);
    const { pairs } = await range(key, { end: prefixEnd(key) });
    return pairs.map((pair) => ({
      key: readableText(pair.key) ?? "",
      value: readableText(pair.value) ?? "",
      modRevision: Number(pair.modRevision),
    }));
  },
  async commit({ unchanged, writes }) {
    const { succeeded = false } = await call<{ succeeded?: boolean }>("kv/txn", {
      compare: unchanged.map(({ key, modRevision }) => ({
        key: toBase64(utf8(key)),
        target: "MOD",
        result: "EQUAL",
        mod_revision: modRevision,
      })),
      success: writes.map(({ key, value }) =>
        value === undefined
          ? { requestDeleteRange: { key: toBase64(utf8(key)) } }
          : { requestPut: { key: toBase64(utf8(key)), value: toBase64(utf8(value)) } },
      ),
    });
    return succeeded;
  },
};

/** Errors: GatewayError. */
export async function loadReboots(signal: AbortSignal): Promise<Reboots> {
  const pairs = await store.read(airlockPrefix);
  const { groups, problems } = readGroups(pairs);
  const around = { ...(await surroundings(pairs, signal)), pairs };
  return { groups: groups.map((group) => ({ group, machines: machinesOf(group, around) })), problems };
}

async function surroundings(
  pairs: readonly Pair[],
  signal: AbortSignal,
): Promise<Omit<SlotContext, "pairs">> {
  const knowsMachines = pairs.some(({ key }) => key.startsWith(machinesPrefix));
  const voters = knowsMachines ? votersOf(await loadCluster(signal)) : [];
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

/** Errors: ConflictError, GatewayError. */
export async function freeSlot(name: string, machine: string): Promise<void> {
  await changeStore(store, airlockPrefix, (pairs) => {
    const group = readGroup(name, pairs, undefined);
    return group === undefined ? { change: undefined } : returnSlot(group, machine, "freed", Date.now());
  });
}

/** Creates the group if there is none. Errors: ConflictError, GatewayError. */
export async function setGroup(name: string, settings: GroupSettings): Promise<void> {
  await changeStore(store, airlockPrefix, (pairs) => {
    const group = readGroup(name, pairs, undefined) ?? readGroup(name, pairs, settings.slots ?? 1)!;
    return { change: changeSettings(group, settings, pairs, Date.now()) };
  });
}

/** Errors: Error if machines hold slots; ConflictError, GatewayError. */
export async function removeGroup(name: string): Promise<void> {
  await changeStore(store, airlockPrefix, (pairs) => {
    const group = readGroup(name, pairs, undefined);
    if (group !== undefined && group.semaphore.holders.length > 0) throw new Error("machines hold slots");
    return { change: group && deleteGroup(group) };
  });
  await remove(utf8(airlockFolder(name)), { prefix: true });
}
