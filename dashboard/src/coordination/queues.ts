/**
 * Finds locks and elections. Each candidate has a key `<name>/<its lease in hex>`; the oldest one holds the lock or leads. So do
 * the locks and elections of all clients of etcd.
 */

import {
  airlockFolder,
  groupOfKey,
  groupsPrefix,
  locksmithPrefix,
  parseAirlock,
  parseLocksmith,
  RebootDataError,
} from "../../../src/fleet/rules/semaphore.js";
import { prefixEnd, readableText, shownKey, utf8 } from "../api/bytes.js";
import { inBatches } from "../api/in-batches.js";
import type { Rights } from "../api/rights.js";
import { get, type Pair, range, writeIfSame } from "../api/store.js";
import { loadLeases } from "./leases.js";

export interface Candidate {
  /** What a candidate of an election proclaims, or the id of a machine; empty for a lock. */
  readonly value: string;
  /** Its key in the queue. A machine has none. */
  readonly pair?: Pair;
}

export interface Queue {
  readonly name: string;
  readonly holders: readonly Candidate[];
  readonly waiting: readonly Candidate[];
  /** How many may hold it at once. */
  readonly slots: number;
  /** Why its holders are unknown. */
  readonly problem?: string;
}

interface FoundQueues {
  readonly queues: readonly Queue[];
  /** The number of all leases, including those that were not searched. */
  readonly leaseCount: number;
}

const slash = 0x2f;

/** Searches the keys of at most `leasesMax` leases, with a call for each. Errors: QuorateClientError. */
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
    const pairs = await range(prefix, { prefix: true, signal });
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

/** Loads the semaphores of FleetLock and of Flatcar's locksmith, as far as this user may read them. Errors: QuorateClientError. */
export async function loadReboots({ mayRead }: Rights, signal: AbortSignal): Promise<readonly Queue[]> {
  const prefixes = [groupsPrefix, locksmithPrefix].map(utf8).filter((key) => mayRead(key, prefixEnd(key)));
  const found = await Promise.all(prefixes.map((key) => range(key, { prefix: true, signal })));
  const pairs = found.flat();
  const keys = pairs.map(({ key }) => shownKey(key));
  return pairs.flatMap((pair) => rebootQueue(pair, keys) ?? []);
}

/** Returns undefined if `pair` is no semaphore. The waiting machines are among `keys`. */
function rebootQueue(pair: Pair, keys: readonly string[]): Queue | undefined {
  const key = shownKey(pair.key);
  const { kind, group } = groupOfKey(key) ?? {};
  if (group === undefined) return undefined;
  const isAirlock = kind === "airlock";
  const name = `Reboots${group && ` of ${group}`}${isAirlock ? "" : " (locksmith)"}`;
  const waitingPrefix = `${airlockFolder(group)}quorate/waiting/`;
  const waiting = keys
    .filter((other) => isAirlock && other.startsWith(waitingPrefix))
    .map((other) => ({ value: other.slice(waitingPrefix.length) }));
  try {
    const { slots, holders } = (isAirlock ? parseAirlock : parseLocksmith)(
      key,
      readableText(pair.value) ?? "",
    );
    return { name, slots, holders: holders.map((value) => ({ value })), waiting };
  } catch (error) {
    if (!(error instanceof RebootDataError)) throw error;
    return { name, slots: 1, holders: [], waiting, problem: error.message };
  }
}

function candidateOf(pair: Pair): Candidate {
  return { pair, value: readableText(pair.value) ?? `${pair.value.length} bytes` };
}

/** Deletes the key of this holder. Errors: Error if it has left the queue since it was shown; QuorateClientError. */
export async function release({ key, createRevision }: Pair): Promise<void> {
  // A leader may have proclaimed another value.
  const now = await get(key);
  if (now?.createRevision !== createRevision || !(await writeIfSame([now], [{ key }])))
    throw new Error("The holder has changed meanwhile. Nothing was released.");
}
