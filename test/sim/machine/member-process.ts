/**
 * One process of a member on a simulated machine, from its start to its crash. The member itself is the real code
 * (member/assemble.ts). This file connects it to the simulated disk, clock and network, and adds faults and checks.
 */

import { DamageError } from "../../../src/base/etcd/errors.js";
import { Histogram, MetricRegistry } from "../../../src/base/etcd/metrics.js";
import { limits } from "../../../src/base/limits.js";
import { type Logger, silentLogger } from "../../../src/base/logger.js";
import { RequestTimes } from "../../../src/core/apply/request-times.js";
import { KnownPeers } from "../../../src/core/identity/lineage.js";
import { leaseMetrics } from "../../../src/core/lease/lease-metrics.js";
import type { Effects } from "../../../src/core/member/events.js";
import type { MemberBackups } from "../../../src/core/ports/backups.js";
import { ampleRoom, type DiskHeadroom } from "../../../src/core/ports/disk-headroom.js";
import type { LogAppend, RecoveredLog } from "../../../src/core/ports/durable-log.js";
import type { RevisionStore } from "../../../src/core/ports/revision-store.js";
import type { Role } from "../../../src/core/raft/state.js";
import { assembleMember } from "../../../src/member/assemble.js";
import {
  type MemberObserver,
  type MemberPorts,
  noBackups,
  type OpenedLog,
  type SavedMember,
} from "../../../src/member/ports.js";
import type { AssembleOptions } from "../../../src/member/settings.js";
import { decodeIdentity, encodeIdentity } from "../../../src/member/start/log-identity.js";
import { LevelRevisionStore } from "../../../src/storage/leveldb/revision-store.js";
import { silentStoreObserver } from "../../../src/storage/leveldb/store-observer.js";
import { Dice } from "../../support/dice.js";
import { testLoop } from "../../support/fakes/test-loop.js";
import { testMemory } from "../../support/fakes/test-memory.js";
import type { Sabotage } from "../../support/planted/sabotage.js";
import type { Branch, Coverage } from "../checks/coverage.js";
import { initialSeen } from "../checks/raft-checks.js";
import type { StateChecks } from "../checks/state-checks.js";
import { countWatchPlaces } from "../checks/watch-coverage.js";
import { checkWatermark } from "../checks/watermark-checks.js";
import type { SimOptions } from "../options.js";
import type { Scheduler } from "../scheduler.js";
import { SpecRecorder } from "../tla/spec-trace.js";
import type { Trace } from "../trace.js";
import { Cpu } from "./cpu.js";
import { LocalClock } from "./local-clock.js";
import { measuredHeadroom } from "./measured-headroom.js";
import { SimulatedNextStores } from "./next-stores.js";
import {
  electionTicks,
  electionTimeoutMs,
  heartbeatMs,
  type Links,
  type Machine,
  type Process,
  type Running,
  requestTimeoutMs,
} from "./process.js";
import { saveLines } from "./saved-lines.js";
import { servicesOf } from "./services.js";
import { SimulatedLog } from "./simulated-log.js";
import type { SimulatedStore } from "./simulated-store.js";

export interface ProcessDeps {
  readonly scheduler: Scheduler;
  readonly options: SimOptions;
  readonly coverage: Coverage;
  readonly trace: Trace;
  readonly checks: Pick<StateChecks, "restored" | "core">;
  readonly sabotage: Sabotage;
  readonly links: (process: MemberProcess) => Links;
  /** Called if the process must stop: its disk failed, or an assertion or a check failed. */
  readonly failed: (process: MemberProcess, error: unknown) => void;
  /** May crash the process at this point, with the given probability. */
  readonly mayCrash: (process: MemberProcess, where: Branch, probability: number) => void;
  readonly started: (process: MemberProcess) => void;
  /** Absent: no --backup-dir. */
  readonly backups?: ((process: MemberProcess, member: SavedMember) => MemberBackups) | undefined;
  /** Called after each turn of the driver. */
  readonly observed: (process: MemberProcess, effects: Effects) => void;
}

/** Short, so that some requests are still under way when the member stops. */
const drainUs = 5_000;
/** Files are emptied early, and only with the reserve. */
const tightRoom: DiskHeadroom = {
  ...ampleRoom,
  isTight: true,
  fits: (bytes, reserve) => reserve === "used" && bytes <= limits.blockReadBytesMax,
};

export class MemberProcess implements Process {
  alive = true;
  pausedUntilUs = 0;
  running: Running | undefined;
  readonly dice: Dice;
  readonly clock: LocalClock;
  readonly cpu: Cpu | undefined;
  readonly loop = testLoop({
    nowMs: () => (this.deps.scheduler.nowUs + (this.cpu?.busyUs ?? 0)) / 1_000,
    idleMs: () => (this.cpu?.idleUs ?? this.deps.scheduler.nowUs) / 1_000,
    turnCount: () => this.cpu?.turnCount ?? 0,
    cpuMs: () => (this.cpu?.usedUs ?? 0) / 1_000,
  });
  /** What works beside the member in this process, as the extensions of a server. */
  beside: { close(): unknown } | undefined;

  constructor(
    readonly machine: Machine,
    readonly life: number,
    private readonly deps: ProcessDeps,
  ) {
    this.dice = Dice.of(deps.options.seed, `process ${machine.name} ${life}`);
    this.clock = new LocalClock(deps.scheduler, this, machine.clock);
    const { scheduler, options } = deps;
    this.cpu =
      options.cpu && new Cpu(options.cpu, scheduler, (action) => this.alive && scheduler.runAs(this, action));
  }

  get name(): string {
    return this.machine.name;
  }

  get role(): Role {
    return this.running?.core.raft.state.role ?? "follower";
  }

  /** Must be called in an event of this process. */
  start(): void {
    this.open().catch((error: unknown) => this.deps.failed(this, error));
  }

  /** Ends the member as SIGTERM does. Must be called in an event of this process. */
  stop(ended: () => void): void {
    this.close().then(ended, (error: unknown) => this.deps.failed(this, error));
  }

  readonly sleep = (delayUs: number): Promise<void> => this.deps.scheduler.sleep(delayUs, this);

  mayCrash(where: Branch, probability: number): void {
    this.deps.mayCrash(this, where, probability);
  }

  openStore(store: SimulatedStore): Promise<LevelRevisionStore> {
    const options = { blockCacheBytesMax: testMemory.shares.blockCacheBytesMax };
    const nextStep = (): Promise<void> => this.sleep(100);
    return LevelRevisionStore.open(options, {
      logger: silentLogger,
      nextStep,
      restAfter: nextStep,
      clock: this.clock,
      memory: testMemory,
      observer: silentStoreObserver,
      ordered: store.openFor(this.sleep),
      headroom: this.hasFullDisk() ? tightRoom : ampleRoom,
    });
  }

  private async close(): Promise<void> {
    const { member } = this.running!;
    await member.handOver();
    // Now the clients get their last answers.
    await this.sleep(this.dice.exponential(drainUs));
    member.refuseNewRequests();
    await this.sleep(this.dice.exponential(drainUs));
    await this.beside?.close();
    await member.stop();
  }

  /**
   * In some lives the disk seems to be nearly full. The log is then cut early, at start and again and again, and compactions
   * free space between their slices.
   */
  private hasFullDisk(): boolean {
    // A run that measures a capacity has no faults.
    if (this.cpu !== undefined) return false;
    return Dice.of(this.deps.options.seed, `room ${this.name} ${this.life}`).chance(0.2);
  }

  private async open(): Promise<void> {
    const { machine, deps, clock } = this;
    const store = deps.sabotage.openedStore(await this.openStore(machine.disk.store));
    const member = await assembleMember(this.memberOptions(), this.ports(store, this.openLog(store)));
    const services = servicesOf(member, {
      clock,
      dice: Dice.of(deps.options.seed, `services ${this.name} ${this.life}`),
    });
    this.running = { ...member.parts, member, seen: initialSeen(member.parts.core.raft), services };
    const { health } = member;
    health.onChange(() =>
      deps.trace.event(
        `${this.name} is ${health.degradation ?? "healthy"}, with targets [${health.healthyPeers}]`,
      ),
    );
    member.publish([`http://${this.name}:2379`]);
    deps.started(this);
  }

  private memberOptions(): AssembleOptions {
    const { options } = this.deps;
    return {
      name: this.name,
      clusterVersion: "3.7.0",
      learnersMax: 1,
      strictChanges: true,
      forceNewCluster: this.machine.isForced === true,
      heartbeatMs,
      electionTicks,
      preVote: options.preVote,
      advanceFirstElection: true,
      leaseCheckpoints: true,
      admissionControl: options.admissionControl ?? true,
      degradedMitigation: true,
      snapshotCount: options.snapshotCount,
      catchUpEntries: options.catchUpEntries,
      fsync: true,
      requestBytesMax: limits.requestBytesMax,
      requestTimeoutMs,
      renewalTimeoutMs: 3 * electionTimeoutMs,
      quotaBytes: -1,
      autoDisarm: true,
      autoCompaction: { mode: "off" },
      corruptCheckMs: 3_000,
      compactHashCheckMs: 1_000,
      downgradeCheckMs: 5_000,
      sessionTtlMs: 300_000,
    };
  }

  private ports(store: RevisionStore, opened: OpenedLog): MemberPorts<Links> {
    const { machine, deps, clock } = this;
    return {
      store,
      log: Promise.resolve(opened),
      headroom: deps.options.faults.has("fullQuorum")
        ? measuredHeadroom(machine, clock)
        : { ...ampleRoom, logIsLarge: this.hasFullDisk() },
      nextStores: new SimulatedNextStores(this, deps),
      saveWrites: (name, lines) => saveLines(this, `given-up/${name}.jsonl`, lines),
      backups: (member) => deps.backups?.(this, member) ?? noBackups,
      memory: testMemory,
      memoryShortage: () => undefined,
      // All machines have the data of one cluster.
      describeAt: () => Promise.reject(new Error("not simulated")),
      initialMembers: async () => machine.initialMembers,
      peers: () => deps.links(this),
      clock,
      random: Dice.of(deps.options.seed, `member ${this.name} ${this.life}`).random,
      logger: this.logger(),
      flush: () => {},
      loop: this.loop,
      hashPassword: String,
      observer: this.observer(store, opened.recovered),
      // The machines see in `observed` that a member was removed, and switch it off.
      removed: () => {},
      fail: (error) => deps.failed(this, error),
    };
  }

  private logger(): Logger {
    const { trace } = this.deps;
    if (!trace.verbose) return silentLogger;
    return { ...silentLogger, info: (caller, text) => trace.detail(`${this.name} ${caller} ${text}`) };
  }

  /** Installs the checks and the planted bug before the member starts to work. */
  private observer(opened: RevisionStore, recovered: RecoveredLog): MemberObserver {
    const { deps, machine } = this;
    const { checks, sabotage, coverage } = deps;
    return {
      // Durations are not measured, because the clock stands still within an event.
      apply: { begin() {}, applied: () => this.cpu?.spend(this.cpu.costs.entryUs) },
      requestTimes,
      leaseMetrics: leaseCounts,
      hashed: () => {},
      promotionRefused: () => {},
      restored: (store, state) => checks.restored(this, store, state),
      assembled: ({ core, hub, decisions, peers, election, requests, space, intake, gate, watermarks }) => {
        const lastIndex = recovered.entries.at(-1)?.index ?? recovered.snapshotRecord.index;
        if (lastIndex > 0 && opened.durableApplied.index > lastIndex)
          coverage.hit("log/store ahead of log at start");
        checks.core(core);
        sabotage.core(core);
        sabotage.decisions(decisions);
        sabotage.parts({ election, requests, peers, space, intake, gate, watermarks });
        checkWatermark(machine, watermarks);
        countWatchPlaces(hub, coverage);
        sabotage.hub(hub);
        SpecRecorder.current?.watch({ process: this, core, peers });
        machine.book.started(core.raft.state.term, core.raft.state.vote);
      },
      turned: (effects) => {
        if (this.alive && this.running !== undefined) checkWatermark(machine, this.running.watermarks);
        deps.observed(this, effects);
      },
    };
  }

  private openLog(store: RevisionStore): OpenedLog {
    const { disk, book } = this.machine;
    const { coverage, options, sabotage } = this.deps;
    const dataId = this.machine.id.toString(16);
    const knownPeers = new KnownPeers({ dataId, backupId: "", inLog: true, known: {} }, () => {});
    const logOptions = {
      metadata: logMetadataOf(this.machine),
      segmentBytes: options.segmentBytes,
    };
    const logDeps = {
      disk,
      sleep: this.sleep,
      // A dead process can still write until its current event ends. These writes are lost.
      watch: {
        written: (append: LogAppend) => {
          if (this.alive) book.written(append);
        },
        synced: (count: number) => {
          if (this.alive) book.synced(count);
        },
      },
      coverage,
      mayCrash: (where: Branch, probability: number) => this.mayCrash(where, probability),
    };
    const exists = SimulatedLog.exists(disk);
    if (!exists && store.durableApplied.index > 0) throw new DamageError("a store without a log");
    const { log, recovered } = exists
      ? SimulatedLog.open(store.durableApplied.index, logOptions, logDeps)
      : SimulatedLog.create(logOptions, logDeps);
    if (exists) {
      book.recovered(recovered);
      if (recovered.hardState.vote !== 0n) coverage.hit("vote/remembered after restart");
      if ((recovered.entries.at(-1)?.index ?? 0) > store.durableApplied.index)
        coverage.hit("log/entries applied again at start");
    }
    const identity = decodeIdentity(recovered.metadata);
    const opened = { identity, knownPeers, lineageSaved: async () => {} };
    return { ...opened, log: sabotage.log(log), recovered: sabotage.recovered(recovered) };
  }
}

export function logMetadataOf({ id, clusterId = 1n }: Machine): Uint8Array {
  return encodeIdentity({ clusterId, memberId: id }, id.toString(16));
}

const leaseCounts = leaseMetrics(new MetricRegistry());
const requestTimes = new RequestTimes(() => new Histogram([]));
