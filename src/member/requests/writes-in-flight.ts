/**
 * The writes of this member that are on their way through the log. They are bounded by a window that follows their delay
 * (core/admission/window.ts), and by memory. A write counts until it is applied, also if its caller has gone: it still costs as much.
 */
import { admissionFigures } from "../../core/admission/figures.js";
import type { Capacity } from "../../core/admission/queue.js";
import { firstWindow, nextWindow } from "../../core/admission/window.js";
import type { PartContext } from "../context.js";
import type { RaftOutput } from "../raft-output.js";
import type { Settings } from "../settings.js";
import type { Proposal } from "./proposal.js";

export class WritesInFlight implements Capacity<Proposal> {
  private count = 0;
  private bytes = 0;
  private window = firstWindow;
  private round = this.roundFrom(0);
  /** When a write was last applied. */
  appliedMs = Number.NEGATIVE_INFINITY;

  constructor(
    private readonly options: Settings<"admissionControl">,
    private readonly deps: PartContext<"core" | "driver" | "memory"> & {
      readonly output: Pick<RaftOutput, "syncsMs">;
    },
  ) {}

  get takesMs(): number {
    return this.window.delayMs;
  }

  room({ bytes, caller }: Proposal, isUrgent: boolean): "any" | "light" | "none" {
    if (this.count > 0 && this.bytes + bytes > this.deps.memory.shares.proposedBytesMax) return "none";
    // The member's own writes are few, or have their own window.
    const isExempt = !this.options.admissionControl || caller.identity.kind === "server";
    const costMax = Math.max(this.window.cost, isUrgent ? admissionFigures.urgentCostMin : 0);
    return isExempt || this.cost < costMax ? "any" : "light";
  }

  start(proposal: Proposal, nowMs: number): number {
    proposal.admittedMs = nowMs;
    proposal.admittedAt = this.deps.core.applied;
    proposal.isInFlight = true;
    this.count++;
    this.bytes += proposal.bytes;
    this.round.peakCost = Math.max(this.round.peakCost, this.cost);
    this.deps.driver.push({ type: "propose", id: proposal.id, data: proposal.data! });
    return proposal.bytes + admissionFigures.writeCost;
  }

  /** The write no longer holds up others. Does nothing the second time. */
  end(proposal: Proposal): void {
    if (!proposal.isInFlight) return;
    proposal.isInFlight = false;
    this.count--;
    this.bytes -= proposal.bytes;
  }

  noteApplied({ admittedMs, admittedAt, bytes }: Proposal, nowMs: number): void {
    const { round } = this;
    this.appliedMs = nowMs;
    if (admittedMs < round.startedMs) return;
    round.count++;
    round.entries += this.deps.core.applied - admittedAt;
    round.cost += bytes + admissionFigures.writeCost;
    round.totalMs += nowMs - admittedMs;
  }

  /** To be called after the answers of a turn. A round ends when half of what it had in flight is applied. */
  adjust(nowMs: number): void {
    const { count, cost, totalMs, peakCost, entries } = this.round;
    if (count === 0 || 2 * cost < peakCost) return;
    const { core, output } = this.deps;
    this.window = nextWindow(this.window, {
      delayMs: totalMs / count,
      peakCost,
      meanCost: cost / count,
      clusterWrites: entries / count,
      syncMs: output.syncsMs.min(nowMs) ?? output.syncsMs.last,
      voterCount: Math.max(1, core.raft.state.tracker.config.voters.length),
    });
    this.round = this.roundFrom(nowMs);
  }

  /** A new leader is at another distance, and the wait for its election says nothing about the load. */
  restart(nowMs: number): void {
    this.window = { ...firstWindow, cost: this.window.cost };
    this.round = this.roundFrom(nowMs);
  }

  private get cost(): number {
    return this.bytes + this.count * admissionFigures.writeCost;
  }

  private roundFrom(startedMs: number) {
    return { startedMs, entries: 0, peakCost: 0, count: 0, cost: 0, totalMs: 0 };
  }
}
