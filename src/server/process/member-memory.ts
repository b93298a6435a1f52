/** Connects a member to the memory budget of its process. */
import type { MetricRegistry } from "../../base/etcd/metrics.js";
import { limits } from "../../base/limits.js";
import { clientMemory, MemoryUse } from "../../base/memory-budget.js";
import type { MemberCore } from "../../core/member/core.js";

/**
 * Adds the metrics of the budget. Returns a function to call after each turn, which charges leases and users. Members that share a
 * process overwrite each other's figure; in one cluster it is the same.
 */
export function showMemory(registry: MetricRegistry, core: Pick<MemberCore, "state">): () => void {
  registry.gauge("quorate_client_memory_budget_bytes").set(clientMemory.limitBytes);
  for (const [name, use] of Object.entries(MemoryUse))
    registry
      .gauge("quorate_client_memory_used_bytes", name.toLowerCase())
      .follow(() => clientMemory.bytesOf(use));
  registry.gauge("quorate_client_memory_used_bytes", "stored").follow(() => clientMemory.storedBytes);
  registry.follow("quorate_client_memory_refusals_total", () => clientMemory.refusals);
  registry.follow("quorate_client_memory_evictions_total", () => clientMemory.evictions);
  return () => {
    const { leases, auth } = core.state;
    clientMemory.storedBytes = leases.count * limits.leaseBytes + auth.memoryBytes;
  };
}
