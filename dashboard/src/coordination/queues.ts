/**
 * Finds locks and elections. Each candidate has a key `<name>/<its lease in hex>`; the oldest one holds the lock or leads. So do
 * the locks and elections of all clients of etcd.
 */

import { prefixEnd, readableText, shownKey, utf8 } from "../api/bytes.js";
import { GatewayError } from "../api/gateway.js";
import { inBatches } from "../api/in-batches.js";
import { type Pair, range } from "../api/store.js";
import { loadLeases } from "./leases.js";

export interface Candidate {
  /** Hex. */
  readonly lease: string;
  /** What a candidate of an election proclaims; empty for a lock. */
  readonly value: string;
}

export interface Queue {
  readonly name: string;
  readonly holders: readonly Candidate[];
  readonly waiting: readonly Candidate[];
  /** How many may hold it at once. */
  readonly slots: number;
}

interface FoundQueues {
  readonly queues: readonly Queue[];
  /** The number of all leases, including those that were not searched. */
  readonly leaseCount: number;
}

const slash = 0x2f;
/** Semaphores of machines that reboot one after the other: those of FleetLock, and of Flatcar's locksmith. */
const rebootPrefixes = ["com.coreos.airlock/", "coreos.com/updateengine/rebootlock/"];

/** Searches the keys of at most `leasesMax` leases, with a call for each. Errors: GatewayError. */
export async function loadQueues(leasesMax: number, signal: AbortSignal): Promise<FoundQueues> {
  const { leases, count: leaseCount } = await loadLeases(leasesMax, signal);
  const names = new Map<string, Uint8Array>();
  for (const { id, keys } of leases) {
    const hex = BigInt(id).toString(16);
    for (const key of keys) {
      const at = key.lastIndexOf(slash);
      if (at > 0 && readableText(key.slice(at + 1)) === hex)
        names.set(shownKey(key.slice(0, at)), key.slice(0, at + 1));
    }
  }
  const queues = await inBatches([...names], async ([name, prefix]) => {
    const { pairs } = await range(prefix, { end: prefixEnd(prefix), signal });
    const [holder, ...waiting] = pairs.toSorted((a, b) =>
      Number(BigInt(a.createRevision) - BigInt(b.createRevision)),
    );
    return {
      name,
      slots: 1,
      holders: holder === undefined ? [] : [candidateOf(holder)],
      waiting: waiting.map(candidateOf),
    };
  });
  return { queues, leaseCount };
}

/** Reboot slots by group. Empty if this user may not see them. */
export async function loadReboots(signal: AbortSignal): Promise<readonly Queue[]> {
  const found = await Promise.all(
    rebootPrefixes.map(async (prefix) => {
      try {
        return (await range(utf8(prefix), { end: prefixEnd(utf8(prefix)), signal })).pairs;
      } catch (error) {
        if (error instanceof GatewayError) return [];
        throw error;
      }
    }),
  );
  const pairs = found.flat();
  return pairs
    .filter(({ key }) => shownKey(key).endsWith("/semaphore"))
    .map((pair) => rebootQueue(pair, pairs));
}

function rebootQueue(semaphore: Pair, pairs: readonly Pair[]): Queue {
  const key = shownKey(semaphore.key);
  const group = /groups\/([^/]+)\//.exec(key)?.[1] ?? "";
  let content: {
    readonly total_slots?: number;
    readonly max?: number;
    readonly holders?: readonly string[] | null;
  } = {};
  try {
    content = JSON.parse(readableText(semaphore.value) ?? "");
  } catch {}
  const waitingPrefix = `com.coreos.airlock/groups/${group}/quorate/waiting/`;
  const waiting = key.startsWith("com.coreos")
    ? pairs.map((pair) => shownKey(pair.key)).filter((name) => name.startsWith(waitingPrefix))
    : [];
  return {
    name: `Reboots${group && ` of ${group}`}${key.startsWith("coreos.com") ? " (locksmith)" : ""}`,
    slots: content.total_slots ?? content.max ?? 1,
    holders: (content.holders ?? []).map((id) => ({ lease: "", value: String(id) })),
    waiting: waiting.map((name) => ({ lease: "", value: name.slice(waitingPrefix.length) })),
  };
}

function candidateOf({ lease, value }: Pair): Candidate {
  return { lease: BigInt(lease).toString(16), value: readableText(value) ?? `${value.length} bytes` };
}
