/**
 * The writes of this member that are on their way through the log. They are bounded by a window that follows their delay
 * (core/admission/window.ts), and by memory. A write counts until it is applied, also if its caller has gone: it still costs as much.
 *
 * Writes can be lost on their way to the leader. Their age does not show that, because a thin link is slow too. But they keep their order, so
 * those before an applied one are lost. If none has started or been applied for an election timeout, one more starts, to find that out.
 */
import { admissionFigures } from "../../core/admission/figures.js";
import type { Capacity } from "../../core/admission/queue.js";
import { firstWindow, nextWindow, windowForDisks } from "../../core/admission/window.js";
import type { PartContext } from "../context.js";
import type { Settings } from "../settings.js";
import type { Proposal } from "./proposal.js";

export class WritesInFlight implements Capacity<Proposal> {
  private count = 0;
  private bytes = 0;
  private window = firstWindow();
  private round = roundFrom(0);
  private startedMs = 0;
  private needsProbe = false;
  /** When a write was last applied, and when that one was admitted. */
  readonly applied = { atMs: Number.NEGATIVE_INFINITY, admittedMs: Number.NEGATIVE_INFINITY };

  constructor(
    private readonly options: Settings<"admissionControl">,
    private readonly deps: PartContext<"core" | "driver" | "memory"> & {
      readonly quorumDiskMs: (nowMs: number) => number;
    },
  ) {}

  get takesMs(): number {
    return this.window.delayMs;
  }

  room({ bytes, caller }: Proposal, isUrgent: boolean): "any" | "light" | "none" {
    if (this.needsProbe) return "any";
    if (this.count > 0 && this.bytes + bytes > this.deps.memory.shares.proposedBytesMax) return "none";
    // The member's own writes are few, or have their own window.
    const isExempt = !this.options.admissionControl || caller.identity.kind === "server";
    const costMax = Math.max(this.window.cost, isUrgent ? admissionFigures.urgentCostMin : 0);
    return isExempt || this.cost < costMax ? "any" : "light";
  }

  start(proposal: Proposal, nowMs: number): number {
    this.startedMs = nowMs;
    this.needsProbe = false;
    proposal.admittedMs = nowMs;
    proposal.admittedAt = this.deps.core.applied;
    proposal.isInFlight = true;
    this.count++;
    this.bytes += proposal.bytes;
    this.round.peakCost = Math.max(this.round.peakCost, this.cost);
    this.propose(proposal);
    return proposal.bytes + admissionFigures.writeCost;
  }

  /** This avoids `Driver.push`, which can run a tick, and with it the queue that is calling. */
  propose({ id, data }: Proposal): void {
    this.deps.driver.take({ type: "propose", id, data: data! });
    this.deps.driver.schedule();
  }

  isLost({ admittedMs }: Proposal): boolean {
    return admittedMs >= 0 && admittedMs < this.applied.admittedMs;
  }

  /** Call it in each tick. `overdueMs` is one election timeout ago. */
  tick(nowMs: number, overdueMs: number): void {
    if (this.count > 0) this.window = windowForDisks(this.window, this.deps.quorumDiskMs(nowMs));
    this.needsProbe = Math.max(this.startedMs, this.applied.atMs) <= overdueMs;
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
    this.applied.atMs = nowMs;
    this.applied.admittedMs = admittedMs;
    if (admittedMs < round.startedMs) return;
    round.count++;
    round.entries += this.deps.core.applied - admittedAt;
    round.cost += bytes + admissionFigures.writeCost;
    round.totalMs += nowMs - admittedMs;
  }

  /** Call it after the answers of a turn. A round ends when half of what it had in flight is applied. */
  adjust(nowMs: number): void {
    const { count, cost, totalMs, peakCost, entries, startedMs } = this.round;
    if (count === 0 || 2 * cost < peakCost) return;
    // A window that holds nobody up is in no hurry.
    if (peakCost < this.window.cost && nowMs - startedMs < admissionFigures.queueMs) return;
    const { core, quorumDiskMs } = this.deps;
    this.round = roundFrom(nowMs);
    this.window = nextWindow(this.window, {
      delayMs: totalMs / count,
      peakCost,
      meanCost: cost / count,
      clusterWrites: entries / count,
      diskMs: quorumDiskMs(nowMs),
      voterCount: Math.max(1, core.raft.state.tracker.config.voters.length),
    });
  }

  /**
   * The wait for an election says nothing about the load. The window stays, and learns the new leader's distance like any other change. A new
   * one would take the backlog for that distance.
   */
  restart(nowMs: number): void {
    this.round = roundFrom(nowMs);
  }

  private get cost(): number {
    return this.bytes + this.count * admissionFigures.writeCost;
  }
}

function roundFrom(startedMs: number) {
  return { startedMs, entries: 0, peakCost: 0, count: 0, cost: 0, totalMs: 0 };
}
