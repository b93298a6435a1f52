/** If this fails, a member with millions of leases loses some, or exits with "Map maximum size exceeded", also at each start. */
import { deepStrictEqual as same } from "node:assert";
import { afterEach, expect, test, vi } from "vitest";
import { LargeMap } from "../../src/base/collections/large-map.js";
import { MetricRegistry } from "../../src/base/etcd/metrics.js";
import { seededRandom } from "../../src/base/prng.js";
import { leaseMetrics } from "../../src/core/lease/lease-metrics.js";
import { LeaseTable } from "../../src/core/lease/lease-table.js";
import { StateTable } from "../../src/storage/leveldb/state-table.js";
import { changeLimits, restoreLimits } from "../support/vitest/changed-limits.js";

afterEach(() => restoreLimits());

test("it has the entries of a map while its parts fill and empty", () => {
  changeLimits({ mapEntriesMax: 3 });
  const random = seededRandom(1);
  const [large, model] = [new LargeMap<number, number[]>(), new Map<number, number[]>()];
  for (let step = 1; step < 500; step++) {
    const key = random.below(15);
    same([large.get(key), large.has(key), large.size], [model.get(key), model.has(key), model.size]);
    if (random.below(3) === 0) same(large.delete(key), model.delete(key));
    else for (const map of [large, model]) map.set(key, [step]);
    if (step % 200 === 0) for (const map of [large, model]) map.clear();
    for (const list of ["keys", "values", "entries"] as const)
      same([...large[list]()].sort(), [...model[list]()].sort());
  }
});

test("leases and their records fill no map beyond the limit, also at a start", () => {
  changeLimits({ mapEntriesMax: 3 });
  const state = new StateTable();
  const records = {
    getState: (key: string) => state.get(key),
    listState: (prefix: string) => state.list(prefix),
    setState: (key: string, value: Uint8Array | undefined) => state.load(key, value!, 0),
  };
  const deps = { records, metrics: leaseMetrics(new MetricRegistry()) };
  const leases = new LeaseTable(deps);
  const set = vi.spyOn(Map.prototype, "set");
  for (let id = 1n; id <= 10n; id++) leases.grant(id, 60);
  const restarted = new LeaseTable(deps);
  const sizes = set.mock.contexts.map((map) => (map as Map<unknown, unknown>).size);
  set.mockRestore();
  expect(Math.max(...sizes)).toBe(3);
  expect(restarted.count).toBe(10);
});
