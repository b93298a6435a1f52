/**
 * Patient writers measure the capacity of a cluster, and then an open loop offers a multiple of it. A bystander and lease holders go on
 * meanwhile. It is the flood of cluster-test/scenarios/overload in virtual time.
 */

import { Dice } from "../../support/dice.js";
import { Violation } from "../checks/violation.js";
import { connectAll, holdLease, type Write, Writer, type WriterOptions } from "./clients.js";
import { Cluster, simulateScaled } from "./cluster.js";
import { type OverloadOptions, usualFlood } from "./options.js";
import type { OverloadResult } from "./targets.js";

const secondUs = 1e6;
const deadlineMs = 2_000;
const startSeconds = 4;
const capacitySeconds = 4;
const lightPerSecond = 20;
const slowUs = 500_000;

/** Rejects if a member fails, a refused write took effect, or a confirmed one did not. Only one simulation may run at a time. */
export function simulateOverload(given: Partial<OverloadOptions> = {}): Promise<OverloadResult> {
  const options = { ...usualFlood, ...given };
  return simulateScaled(options.scale, () => new Flood(options).run());
}

class Flood {
  private readonly cluster: Cluster;
  private readonly writers: Writer[] = [];
  private leasesLost = 0;

  constructor(private readonly options: OverloadOptions) {
    this.cluster = new Cluster(options);
  }

  run(): OverloadResult {
    const { options, cluster } = this;
    const { scheduler, members } = cluster;
    const dice = Dice.of(options.seed, "clients");
    this.pass(startSeconds);
    const termBefore = cluster.term;
    this.holdLeases(dice);
    this.pass(1);

    const targets = options.at === "all" ? members : [members.find(({ role }) => role === options.at)!];
    const connections = connectAll("10.0.0.1", options.connections, targets, scheduler);
    const heavy = { connections, valueBytes: options.valueBytes, timeoutMs: deadlineMs };
    const patient = this.writer({ ...heavy, name: "patient" });
    patient.closedLoop(options.patientWriters, capacitySeconds * secondUs);
    const beganUs = this.pass(capacitySeconds);
    const capacity = patient.rate("confirmed", beganUs - (capacitySeconds - 1) * secondUs, beganUs);
    // The last patient writes must not meet the flood.
    this.pass(deadlineMs / 1_000);

    cluster.trace.event("the flood begins");
    const [floodUs, afterUs] = [options.floodSeconds * secondUs, options.afterSeconds * secondUs];
    const flood = this.writer({
      ...heavy,
      name: "flood",
      timeoutMs: options.deadlineMs,
    });
    flood.openLoop(options.times * capacity, floodUs, dice);
    const light = { valueBytes: 5, timeoutMs: deadlineMs };
    const bystander = this.writer({
      ...light,
      name: "bystander",
      connections: connectAll("10.0.0.2", members.length, members, scheduler),
    });
    bystander.openLoop(lightPerSecond, floodUs + afterUs, dice);
    const endedUs = this.pass(options.floodSeconds);

    cluster.trace.event("the flood ends");
    const calmed = this.writer({ ...light, name: "calmed", connections });
    calmed.openLoop(lightPerSecond, afterUs, dice);
    this.pass(options.afterSeconds + deadlineMs / 1_000);

    const tookUs = (write: Write): number => write.endedUs - write.startedUs;
    const latenciesUs = bystander.writes.map(tookUs).sort((a, b) => a - b);
    const troubled = [...bystander.writes, ...calmed.writes].filter(
      (write) => write.outcome !== "confirmed" || tookUs(write) > slowUs + 4_000 * options.linkDelayMs,
    );
    const goodput = flood.rate("confirmed", endedUs - floodUs / 2, endedUs);
    return {
      ...{ capacity, goodputPercent: Math.round((100 * goodput) / (Math.min(1, options.times) * capacity)) },
      refused: flood.writes.filter(({ outcome }) => outcome === "refused").length,
      failed: flood.failed,
      ...{ patientFailed: patient.failed, bystanderFailed: bystander.failed, leasesLost: this.leasesLost },
      bystanderP99Ms: Math.round(latenciesUs[Math.floor(0.99 * latenciesUs.length)]! / 1_000),
      ...{ elections: cluster.term - termBefore, degraded: cluster.degraded },
      outageMs: Math.round(Math.max(0, ...troubled.map(({ startedUs }) => startedUs - endedUs)) / 1_000),
      ...{ wasted: this.checkEffects(), lines: cluster.trace.last(1_000) },
    };
  }

  private writer(options: WriterOptions): Writer {
    this.writers.push(new Writer(options, this.cluster.scheduler));
    return this.writers.at(-1)!;
  }

  private holdLeases(dice: Dice): void {
    const { scheduler, members } = this.cluster;
    for (const [at, connection] of connectAll(
      "10.0.0.3",
      this.options.leaseHolders,
      members,
      scheduler,
    ).entries()) {
      const hold = () => holdLease(BigInt(at + 1), connection, scheduler).then(() => this.leasesLost++);
      scheduler.after(dice.below(secondUs), undefined, hold);
    }
  }

  /** Runs the simulation, and returns the time afterwards. */
  private pass(seconds: number): number {
    const { cluster } = this;
    const { scheduler } = cluster;
    for (let left = seconds; left > 0; left--) {
      const fromUs = scheduler.nowUs;
      cluster.runUntil(fromUs + secondUs);
      if (this.writers.length === 0) continue;
      const counts = (["confirmed", "refused", "late"] as const).map(
        (outcome) =>
          `${this.writers.reduce((sum, writer) => sum + writer.rate(outcome, fromUs, scheduler.nowUs), 0)} ${outcome}`,
      );
      cluster.trace.event(`${counts.join(", ")} | ${cluster.describe()}`);
    }
    return scheduler.nowUs;
  }

  /** Returns the number of writes that took effect without a confirmation. */
  private checkEffects(): number {
    const cores = this.cluster.members.map(({ running }) => running!.core);
    const { mvcc } = cores.sort((a, b) => b.applied - a.applied)[0]!.state;
    let wasted = 0;
    for (const { key, outcome } of this.writers.flatMap(({ writes }) => writes)) {
      const exists = mvcc.index.get(key, mvcc.revision) !== undefined;
      if (outcome === (exists ? "refused" : "confirmed"))
        throw new Violation("effects", `${key} was ${outcome}, but ${exists ? "exists" : "is missing"}`);
      if (exists && outcome !== "confirmed") wasted++;
    }
    return wasted;
  }
}
