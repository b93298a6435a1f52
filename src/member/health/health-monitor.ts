/**
 * Feeds the health detector (core/health/detector.ts) on the member's ticks, publishes its verdict, and transfers leadership off a
 * degraded leader. An idle, healthy member runs no timer and sends no message for this.
 */

import { assert } from "../../base/assert.js";
import type { Index, MemberId } from "../../base/brand.js";
import { HealthDetector, healthFigures, isSilent, type Symptoms } from "../../core/health/detector.js";
import type { Vitals } from "../../core/health/vitals.js";
import { noMember } from "../../core/raft/message.js";
import { jointVoterIds } from "../../core/raft/quorum.js";
import type { ClusterControl } from "../cluster/cluster-control.js";
import type { PartContext } from "../context.js";
import { News } from "../news.js";
import type { RaftOutput } from "../raft-output.js";
import type { MemberRequests } from "../requests/requests.js";
import { type Settings, scaledWaitMs, type Timers } from "../settings.js";
import type { DiskIntake } from "../space/disk-intake.js";
import type { LogBacklog } from "../store/log-backlog.js";
import { CpuWaitGauge } from "./gauges.js";
import type { MemberHealth } from "./member-health.js";
import { PeerProbes } from "./peer-probes.js";

/** A peer is out of contact when this many steps have ended without a heartbeat or a response to one. */
const contactSteps = 2;
/** A member that starts may look for its first leader for this long without being called cut off. */
const startMs = 3_000;
/** The wait for a CPU is measured for this many steps after work, or after a probe of another member. */
const busySteps = 10;
/** Time between two attempts to transfer leadership. Writes can wait for an election timeout during each. */
const transferPauseMs = 10_000;

interface HealthMonitorDeps
  extends PartContext<"core" | "driver" | "peers" | "clock" | "loop" | "memory" | "logger" | "fail"> {
  readonly health: MemberHealth;
  readonly backlog: LogBacklog;
  readonly output: RaftOutput;
  readonly requests: MemberRequests;
  readonly cluster: ClusterControl;
  readonly intake: Pick<DiskIntake, "isPaused">;
}

export class HealthMonitor {
  private readonly detector = new HealthDetector();
  private readonly cpu: CpuWaitGauge;
  private readonly probes: PeerProbes;
  private readonly stepMs: number;
  private steppedMs = 0;
  /** Counts the steps. The fields below name steps by it. */
  private now = 0;
  private readonly heardAt = new Map<MemberId, number>();
  private readonly until = { starting: 0, busy: 0, transferPaused: 0 };
  /** A commit index that is not applied yet, and the step in which it was seen. */
  private unapplied: { readonly index: Index; readonly at: number } | undefined;

  constructor(
    private readonly options: Settings<"memberId" | "degradedMitigation"> & Timers,
    private readonly deps: HealthMonitorDeps,
  ) {
    const { driver } = deps;
    this.stepMs = Math.max(options.heartbeatMs, healthFigures.stepMsMin);
    this.until.starting = this.stepsIn(startMs);
    const timeoutMs = options.heartbeatMs * options.electionTicks;
    this.probes = new PeerProbes({ timeoutMs, stepMs: this.stepMs }, deps);
    this.cpu = new CpuWaitGauge(deps);
    driver.onHeartbeat((from) => this.heardAt.set(from, this.now));
    driver.on("behind", News.State | News.Reads | News.Renewals, () => {
      this.until.busy = this.now + busySteps;
    });
    driver.onTick((nowMs) => {
      // After a pause of the process, several ticks come at once. They are one step, so that the peers get time to answer.
      if (nowMs - this.steppedMs < this.stepMs - options.heartbeatMs / 2) return;
      this.steppedMs = nowMs;
      this.step(nowMs);
    });
  }

  /** Answers the probe of another member. */
  vitals(): Vitals {
    const { core, driver, clock, output } = this.deps;
    // A follower that rests has not counted the ticks since its last heartbeat.
    driver.stayAwake();
    this.until.busy = this.now + busySteps;
    const nowMs = clock.monotonicMs();
    const leader = this.probes.peer(core.raft.state.leader);
    return {
      syncMs: Math.max(output.syncsMs.median(nowMs) ?? output.syncsMs.last, this.writeAgeMs(nowMs)),
      diskMs: output.disk.diskMs(nowMs),
      cpuWaitMs: this.cpu.waitsMs.median(nowMs),
      applied: core.applied,
      hasLeader: this.hasContact && !(leader?.isCallable === true && isSilent(leader)),
      degradation: this.detector.degradation,
      wasDegraded: this.detector.wasDegraded,
    };
  }

  /** The time in which a quorum syncs a write. The voters are probed only while requests wait; until then they count as equal to this member. */
  quorumDiskMs(nowMs: number): number {
    const { core, output } = this.deps;
    const { voters } = core.raft.state.tracker.config;
    const ownMs = output.disk.diskMs(nowMs);
    const disksMs = voters.map((id) => this.probes.peer(id)?.vitals?.diskMs ?? ownMs);
    return disksMs.sort((a, b) => a - b)[voters.length >> 1] ?? 0;
  }

  /** Transfers leadership if this leader's disk has stalled, also where the disk alone is no reason. It may still lead afterwards. */
  leaveStalledDisk(): Promise<void> {
    return this.transferTo(this.detector.stallSuccessors);
  }

  stop(): void {
    this.cpu.stop();
  }

  private step(nowMs: number): void {
    const { detector, probes, until } = this;
    const { core, driver, health } = this.deps;
    const { tracker } = core.raft.state;
    if (tracker.progress.size <= 1 && detector.degradation === undefined) return;
    const own = this.symptoms(nowMs);
    if (own.hasContact) until.starting = 0;
    const isProbing = this.now >= until.starting && detector.wantsProbes(own);
    const voters = isProbing ? jointVoterIds(tracker.config) : [];
    detector.step(own, probes.step(voters.filter((id) => id !== this.options.memberId)));
    // Overload takes any member to its CPU limit. Another one is then clearly better off only if a whole core would be.
    const ownFactor = own.isOverloaded ? healthFigures.clearFactor : 1;
    if (this.now++ < until.busy) this.cpu.sample(ownFactor);
    if (isProbing) driver.stayAwake();
    if (detector.degradation === undefined && health.degradation === undefined) return;
    // A tick can come in the middle of a request or a turn (ticks.ts).
    queueMicrotask(() => driver.guard(() => this.act()));
  }

  private act(): void {
    const { core, driver, health, peers, fail } = this.deps;
    const { degradation, healthyPeers, successors, stallSuccessors } = this.detector;
    if (driver.isStopped) return;
    // A relay passes on no calls of clients.
    const isDirect = (id: MemberId): boolean => peers.about(id).relay === undefined;
    health.update(degradation, healthyPeers.filter(isDirect));
    // A snapshot is sent only after a flush of the store.
    const owesSnapshot = core.raft.state.tracker.progress.values().some(({ state }) => state === "snapshot");
    this.transferTo(owesSnapshot && successors.length === 0 ? stallSuccessors : successors).catch(fail);
  }

  private async transferTo(successors: readonly MemberId[]): Promise<void> {
    const { core, cluster, logger } = this.deps;
    if (!this.options.degradedMitigation || successors.length === 0) return;
    if (this.now < this.until.transferPaused || core.raft.state.leadership.transferee !== noMember) return;
    this.until.transferPaused = this.now + this.stepsIn(transferPauseMs);
    assert(!successors.includes(this.options.memberId), "a member is not its own successor");
    const cause = this.detector.degradation;
    logger.warn("member/health", "transferring leadership off this degraded member", { cause });
    await cluster.handOver((id) => successors.includes(id));
  }

  private stepsIn(defaultMs: number): number {
    return scaledWaitMs(defaultMs, this.options) / this.stepMs;
  }

  private symptoms(nowMs: number): Symptoms {
    const { core, requests, output } = this.deps;
    const { role, leader, tracker, log } = core.raft.state;
    const { applied } = core;
    if (this.unapplied === undefined || this.unapplied.index <= applied)
      this.unapplied = applied < log.committed ? { index: log.committed, at: this.now } : undefined;
    const applySteps = this.now - (this.unapplied?.at ?? this.now);
    return {
      isLeader: role === "leader",
      isVoter: tracker.progress.get(this.options.memberId)?.isLearner === false,
      leader,
      hasContact: this.hasContact,
      syncMs: output.syncsMs.min(nowMs) ?? 0,
      writeAgeMs: this.writeAgeMs(nowMs),
      isNearBound:
        2 * log.memory.unsyncedBytes > this.deps.memory.shares.unsyncedBytesMax ||
        2 * core.state.records.pendingBytes > this.deps.memory.shares.pendingRevisionBytesMax,
      isPaused: this.deps.intake.isPaused,
      isOverloaded: requests.overload.hasWaits || this.deps.loop.isOverloaded,
      cpuWaitMs: this.cpu.waitsMs.median(nowMs) ?? 0,
      waitSteps: Math.max(applySteps, requests.longestWaitMs(nowMs) / this.stepMs),
      applied,
    };
  }

  private get hasContact(): boolean {
    const { role, leader, tracker } = this.deps.core.raft.state;
    const isHeard = (id: MemberId): boolean =>
      id === this.options.memberId ||
      this.now - (this.heardAt.get(id) ?? Number.NEGATIVE_INFINITY) < contactSteps;
    if (role !== "leader") return leader !== noMember && isHeard(leader);
    const { voters } = tracker.config;
    return 2 * voters.filter(isHeard).length > voters.length;
  }

  private writeAgeMs(nowMs: number): number {
    return nowMs - (this.deps.backlog.writing[0]?.startedMs ?? nowMs);
  }
}
