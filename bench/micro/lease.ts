/**
 * Leases in memory, without log and disk. Only keep-alives can be repeated at will. Grants, ticks, changes of leader and
 * ends change the leases that they measure, so they run a fixed number of times.
 */

import { bytesToLatin1 } from "../../src/base/bytes.js";
import { MetricRegistry } from "../../src/base/etcd/metrics.js";
import type { StateRecords } from "../../src/base/state-records.js";
import { leaseMetrics } from "../../src/core/lease/lease-metrics.js";
import { LeaseTable } from "../../src/core/lease/lease-table.js";
import { StateTable } from "../../src/storage/leveldb/state-table.js";
import { type Figure, microsEach, type Timing, time, usedBytes } from "../harness/timing.js";

const count = 100_000;
const ttlSeconds = 60;
const tickMs = 100;

interface Bench {
  readonly table: LeaseTable;
  readonly records: StateTable;
}

/** With the table of small records of the durable store, which is a part of the cost of a lease. */
function leader(): Bench {
  const records = new StateTable();
  const stateRecords: StateRecords = {
    getState: (key) => records.get(key),
    setState: (key, value) => records.set(key, value === undefined ? undefined : bytesToLatin1(value)),
    listState: (prefix) => records.list(prefix),
  };
  const table = new LeaseTable({ records: stateRecords, metrics: leaseMetrics(new MetricRegistry()) });
  table.countdowns.promote([], 0);
  table.countdowns.tick(0);
  return { table, records };
}

/** Ids like those that the server chooses: 63 bits, far apart. */
function idOf(number: number): bigint {
  return (BigInt(number) * 0x9e37_79b9_7f4a_7c15n) & 0x7fff_ffff_ffff_ffffn || 1n;
}

function grantAll({ table }: Bench): void {
  for (let at = 0; at < count; at++) {
    const id = idOf(at + 1);
    table.grant(id, ttlSeconds);
  }
}

export function run(): (Figure | Timing)[] {
  const bench = leader();
  const { table } = bench;
  const before = usedBytes();
  const grantUs = microsEach(1, () => grantAll(bench)) / count;
  const memory = (usedBytes() - before) / count;
  let nowMs = 0;
  const tick = (): void => {
    nowMs += tickMs;
    table.countdowns.tick(nowMs);
  };
  tick();
  const leases = [...table.all()];
  const keepAliveAll = (): void => {
    for (const [at, lease] of leases.entries()) table.countdowns.renew(lease, at + 1);
    table.countdowns.takeAnswers();
  };
  const keepAlive = time("keep-alive", keepAliveAll, count);
  tick();
  const idleUs = microsEach(100, () => {
    tick();
    table.countdowns.takeCheckpoints();
  });
  const demoteUs = microsEach(1, () => table.countdowns.demote());
  const promoteUs = microsEach(1, () => table.countdowns.promote(table.all(), 1_000));
  let longestTickUs = 0;
  for (let round = 0; round < 20; round++) longestTickUs = Math.max(longestTickUs, microsEach(1, tick));
  nowMs += 2 * ttlSeconds * 1_000;
  const expireAllUs = microsEach(1, () => {
    while (table.count > 0) {
      tick();
      for (let batch = table.countdowns.takeExpired(nowMs, 256); batch.length > 0;) {
        for (const lease of batch) {
          table.remove(lease);
        }
        batch = table.countdowns.takeExpired(nowMs, 256);
      }
    }
  });
  return [
    { name: "grant", value: grantUs, unit: "µs" },
    keepAlive,
    { name: `tick, ${count} leases of ${ttlSeconds} s kept alive`, value: idleUs, unit: "µs" },
    { name: `step down with ${count} leases`, value: demoteUs / 1_000, unit: "ms" },
    { name: `take over ${count} leases`, value: promoteUs / 1_000, unit: "ms" },
    { name: "the longest tick after it", value: longestTickUs / 1_000, unit: "ms" },
    { name: "end of a lease", value: expireAllUs / count, unit: "µs" },
    { name: "memory of a lease, at the leader", value: memory, unit: "bytes" },
  ];
}
