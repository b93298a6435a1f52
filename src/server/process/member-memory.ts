/** What connects a member to its memory: the sizes of its data, the metrics of what clients hold, and the measurements that apply causes. */
import type { MetricRegistry } from "../../base/etcd/metrics.js";
import type { MemberCore } from "../../core/member/core.js";
import type { RevisionStore } from "../../core/ports/revision-store.js";
import type { MemoryBudget } from "../../memory/budget.js";
import { MemoryUse } from "../../memory/budget.js";
import type { DataSizes } from "../../memory/data-guard.js";
import { Pressure } from "../../memory/gauge.js";
import type { MemoryPort } from "../../memory/port.js";

/** A lease with its countdown and its record. */
const leaseBytes = 400;
/** A snapshot holds the names of all users and roles at once: to sort them, and in its leaf and branch pages. */
const snapshotNameCopies = 3;
/** A tombstone takes up to 12 bytes in the key index, and 20 in the columns of the pending revisions. */
const tombstoneBytes = 32;
/** A key with a lease is also listed on the heap while it is deleted. */
const listedKeyBytes = 48;

export function dataSizes(core: Pick<MemberCore, "state">, store: RevisionStore): DataSizes {
  const { mvcc, auth } = core.state;
  return {
    keys: mvcc.index.live,
    keyBytes: mvcc.pageBytes,
    deletionBytes: tombstoneBytes * mvcc.index.live + listedKeyBytes * mvcc.leased.count,
    recordBytes: recordBytes(core) + snapshotNameCopies * auth.nameCharacters,
    storedBytes: store.sizeInUseBytes + store.pendingBytes,
    cachedBytes: store.cachedBytes,
  };
}

/** Estimates the memory of leases, users and roles. */
function recordBytes({ state }: Pick<MemberCore, "state">): number {
  return state.leases.count * leaseBytes + state.auth.memoryBytes;
}

/**
 * Returns a function to call after each turn that applies entries. What a member applies leaves garbage of several times its bytes, however short the requests
 * were, and a follower has no requests. So it brings the next measurement nearer.
 */
export function appliedNotes(core: Pick<MemberCore, "state">, memory: MemoryPort): () => void {
  let bytesBefore = 0;
  return () => {
    const { pendingBytes } = core.state.records;
    if (pendingBytes > bytesBefore) memory.noteGarbage(pendingBytes - bytesBefore);
    bytesBefore = pendingBytes;
  };
}

const usesByLabel = {
  requests: [MemoryUse.Requests, MemoryUse.Streams, MemoryUse.Connections],
  answers: [MemoryUse.Answers],
  sorts: [MemoryUse.Reads],
  watches: [MemoryUse.Watches],
};

export function showMemory(
  registry: MetricRegistry,
  core: Pick<MemberCore, "state">,
  budget: MemoryBudget,
): void {
  const { gauge, bytesByUse } = budget;
  const storedBytes = (): number => recordBytes(core);
  registry.gauge("quorate_client_memory_budget_bytes").follow(() => {
    gauge.measure();
    return Math.round(budget.usedBytes + storedBytes() + gauge.bytesBelow(Pressure.Full));
  });
  for (const [label, uses] of Object.entries(usesByLabel))
    registry
      .gauge("quorate_client_memory_used_bytes", label)
      .follow(() => uses.reduce((sum: number, use) => sum + bytesByUse[use]!, 0));
  registry.gauge("quorate_client_memory_used_bytes", "stored").follow(storedBytes);
  registry.follow("quorate_client_memory_refusals_total", () => budget.refusals);
  registry.follow("quorate_client_memory_evictions_total", () => budget.evictions);
}
