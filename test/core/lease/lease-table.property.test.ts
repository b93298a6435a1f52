/**
 * Compares a leader's table with a model that holds, for each lease, the earliest time at which it may end. The log
 * applies each entry at once, or refuses it. If this fails, a client loses a lease that it keeps alive, or keys stay
 * forever.
 */
import * as fc from "fast-check";
import { expect, test } from "vitest";
import { MetricRegistry } from "../../../src/base/etcd/metrics.js";
import { leaseMetrics } from "../../../src/core/lease/lease-metrics.js";
import { LeaseTable } from "../../../src/core/lease/lease-table.js";
import type { RenewalOutcome } from "../../../src/core/lease/renewal.js";
import { runs } from "../../support/vitest/runs.js";
import { MemoryRecords } from "./core-cluster.js";

const extendMs = 1_000;
const ids = fc.integer({ min: 1, max: 6 });

const step = fc.oneof(
  {
    weight: 3,
    arbitrary: fc.record({
      kind: fc.constant("grant" as const),
      id: ids,
      ttl: fc.integer({ min: 1, max: 20 }),
    }),
  },
  { weight: 4, arbitrary: fc.record({ kind: fc.constant("renew" as const), id: ids }) },
  { weight: 1, arbitrary: fc.record({ kind: fc.constant("revoke" as const), id: ids }) },
  {
    weight: 8,
    arbitrary: fc.record({ kind: fc.constant("tick" as const), ms: fc.integer({ min: 1, max: 3_000 }) }),
  },
  { weight: 1, arbitrary: fc.record({ kind: fc.constant("nextLeader" as const) }) },
  { weight: 1, arbitrary: fc.record({ kind: fc.constant("logRefuses" as const) }) },
);

interface Expected {
  readonly ttl: number;
  /** The lease must not end before this time. */
  notBeforeMs: number;
}

class Run {
  readonly records = new MemoryRecords();
  readonly expected = new Map<number, Expected>();
  readonly pending = new Map<number, number>();
  table = this.open();
  nowMs = 5_000;
  private nextTicket = 1;

  open(): LeaseTable {
    const table = new LeaseTable({ records: this.records, metrics: leaseMetrics(new MetricRegistry()) });
    table.countdowns.promote(table.all(), extendMs);
    return table;
  }

  grant(id: number, ttl: number): void {
    if (this.expected.has(id)) {
      expect(() => this.table.grant(BigInt(id), ttl)).toThrow("LeaseExist");
      return;
    }
    this.table.grant(BigInt(id), ttl);
    this.expected.set(id, { ttl, notBeforeMs: this.nowMs + ttl * 1_000 });
  }

  renew(id: number): void {
    const ticket = this.nextTicket++;
    this.pending.set(ticket, id);
    this.table.countdowns.renew(this.table.find(BigInt(id)), ticket);
    this.work();
  }

  revoke(id: number): void {
    const lease = this.table.find(BigInt(id));
    if (lease !== undefined) this.table.remove(lease);
    this.expected.delete(id);
    this.work();
  }

  /** Writes the due checkpoints and revokes, as a leader does. `accepts`: whether the log takes the checkpoints. */
  work(accepts = true): void {
    const { countdowns } = this.table;
    const checkpoints = countdowns.takeCheckpoints();
    if (!accepts) countdowns.checkpointsFailed(checkpoints, (id) => this.table.find(id));
    else for (const { id, remainingSeconds } of checkpoints) this.table.checkpoint(id, remainingSeconds);
    for (const lease of countdowns.takeExpired(this.nowMs, 100)) {
      const { notBeforeMs } = this.expected.get(Number(lease.id))!;
      expect(this.nowMs).toBeGreaterThanOrEqual(notBeforeMs);
      this.table.remove(lease);
      this.expected.delete(Number(lease.id));
    }
    for (const { ticket, outcome } of countdowns.takeAnswers()) this.answered(ticket, outcome);
  }

  answered(ticket: number, outcome: RenewalOutcome): void {
    const id = this.pending.get(ticket)!;
    this.pending.delete(ticket);
    const lease = this.expected.get(id);
    if (outcome === "gone") expect(lease).toBeUndefined();
    else if (outcome !== "notLeader") {
      expect(outcome).toBe(lease!.ttl);
      lease!.notBeforeMs = this.nowMs + outcome * 1_000;
    }
  }

  nextLeader(): void {
    this.table.countdowns.demote();
    for (const { ticket, outcome } of this.table.countdowns.takeAnswers()) this.answered(ticket, outcome);
    expect(this.pending.size).toBe(0);
    expect(this.table.countdowns.leading).toBe(false);
    this.table = this.open();
  }
}

test("no lease ends early after changes of leader, every keep-alive is answered, and every expired lease ends", async () => {
  await fc.assert(
    fc.property(fc.array(step, { maxLength: 120 }), (steps) => {
      const run = new Run();
      run.table.countdowns.tick(run.nowMs);
      for (const action of steps) {
        if (action.kind === "grant") run.grant(action.id, action.ttl);
        else if (action.kind === "renew") run.renew(action.id);
        else if (action.kind === "revoke") run.revoke(action.id);
        else if (action.kind === "nextLeader") run.nextLeader();
        else if (action.kind === "tick") {
          run.nowMs += action.ms;
          run.table.countdowns.tick(run.nowMs);
          run.work();
        } else run.work(false);
      }
      expect(run.table.count).toBe(run.expected.size);
      // The first tick starts the countdowns of new leases. The second one is after the last deadline.
      run.table.countdowns.tick(run.nowMs);
      run.nowMs += 40_000;
      run.table.countdowns.tick(run.nowMs);
      run.work();
      expect(run.table.count).toBe(0);
      expect(run.pending.size).toBe(0);
      expect(run.records.listState("")).toEqual([]);
    }),
    { numRuns: runs(500) },
  );
});
