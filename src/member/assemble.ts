/**
 * Puts one member together. This is the only place that does so. A server (server/compose.ts) and the simulator
 * (test/sim/machine/member-process.ts) differ in the ports.
 *
 * Each line gets only what stands above it, so the compiler knows the order. A part that must see the turns of the core asks the driver for
 * them when it is made.
 */

import { SessionTable } from "../core/auth/sessions.js";
import { Watermarks } from "../core/identity/watermarks.js";
import { leaseTtlSecondsMin } from "../core/lease/lease.js";
import type { ReplicatedState } from "../core/member/replicated-state.js";
import type { MemberBackups } from "../core/ports/backups.js";
import type { PeerEvents } from "../core/ports/peer-transport.js";
import type { RevisionStore } from "../core/ports/revision-store.js";
import { noMember } from "../core/raft/message.js";
import { ClientGate } from "./access/client-gate.js";
import { LocalAccess } from "./access/local-access.js";
import { noteCatchUps } from "./access/shared-sessions.js";
import { ChangeDecisions } from "./cluster/change-decisions.js";
import { ClusterControl } from "./cluster/cluster-control.js";
import { ClusterIdentity } from "./cluster/cluster-identity.js";
import { ClusterVersions, versionIntervalMs } from "./cluster/cluster-versions.js";
import { EarlyElection } from "./cluster/early-election.js";
import { LeaderWatch } from "./cluster/leader-watch.js";
import { LearnerPlans, planIntervalMs } from "./cluster/learner-plans.js";
import { MemberChanges } from "./cluster/member-changes.js";
import { MemberLinks } from "./cluster/member-links.js";
import { MemberPrograms, programsIntervalMs } from "./cluster/member-programs.js";
import { peerAnswers } from "./cluster/peer-answers.js";
import { RolledBackMember } from "./cluster/rolled-back.js";
import { replaceStalledLeader } from "./cluster/stalled-leader.js";
import { MemberTimelines } from "./cluster/timelines.js";
import { keepsItsEntries, saveWatermarks } from "./cluster/watermark-reports.js";
import type { MemberPeers, PartContext } from "./context.js";
import { CorruptionChecks } from "./corruption/corruption-checks.js";
import { Hashes } from "./corruption/hash.js";
import { Driver } from "./driver.js";
import { ApplyPause, withFailpoints } from "./failpoints.js";
import { HealthMonitor } from "./health/health-monitor.js";
import { MemberHealth } from "./health/member-health.js";
import { MemberReachability } from "./health/reachability.js";
import { StalledWrites } from "./health/stalled-writes.js";
import { LeaseRouter } from "./leases/lease-router.js";
import { LeaseTiming } from "./leases/lease-timing.js";
import { LocalKeys } from "./local-keys.js";
import { type MemberParts, RunningMember } from "./member.js";
import { News } from "./news.js";
import type { MemberPorts, OpenedLog, PeerDeps, SavedMember } from "./ports.js";
import { RaftOutput } from "./raft-output.js";
import { MemberRequests } from "./requests/requests.js";
import { openSelfManagement } from "./self-managed/open-self-management.js";
import type { AssembleOptions, MemberIdentity } from "./settings.js";
import { DiskIntake } from "./space/disk-intake.js";
import { QuorumSpace } from "./space/quorum-space.js";
import { hurryFirstElection } from "./start/first-election.js";
import { JoinProgress } from "./start/joining.js";
import { loadState } from "./start/load.js";
import { makeCore } from "./start/make-core.js";
import { Publisher } from "./start/publisher.js";
import { restoreState } from "./start/restore-state.js";
import { ArrivedSnapshots } from "./store/arrived-snapshots.js";
import { LogBacklog } from "./store/log-backlog.js";
import { LogCompactor } from "./store/log-compactor.js";
import { StoreKeeper } from "./store/store-keeper.js";
import { StoreSwitch } from "./store/switch-store.js";
import { repeat } from "./timers/repeat.js";
import { autoCompact } from "./upkeep/auto-compaction.js";
import { Compactor } from "./upkeep/compactor.js";
import { LocalUpkeep } from "./upkeep/local-upkeep.js";
import { keepQuotaAlarm } from "./upkeep/quota-alarm.js";
import { RaftWarnings } from "./upkeep/raft-warnings.js";
import { openWatchHub } from "./watches.js";

/** Errors: DamageError, and those of the ports. The log and the store are closed again on failure. */
export async function assembleMember<Peers extends MemberPeers>(
  options: AssembleOptions,
  ports: MemberPorts<Peers>,
): Promise<RunningMember<Peers>> {
  const { clock, observer, fail } = ports;
  const sessions = new SessionTable({ ttlMs: options.sessionTtlMs, nowMs: clock.monotonicMs() });
  const rebuild = stateBuilder(options, ports, sessions);
  const loaded = await loadState(options, ports, rebuild);
  const { log, identity: ids, knownPeers } = loaded;
  const own = { ...options, ...ids };

  const applyPause = new ApplyPause();
  const core = makeCore(own, ports, loaded, {
    mayApply: applyPause.mayApply,
    awaited: (id): boolean => requests.awaits(id),
    carriesEntries: (peer): boolean => peers.carriesEntries(peer) && !requests.holdsOrder,
    admitAppend: (message): typeof message | undefined => intake.admit(message),
    givenUp: (ids): typeof ids => requests.givenUp(ids),
  });
  const driver = new Driver(own, { core, clock, fail });
  applyPause.onEnd(() => driver.schedule());
  driver.onTick((nowMs) => sessions.tick(nowMs));
  const removed: PeerEvents["removed"] = (peer, url) => void identity.hearRemoval(peer, url).catch(fail);
  const watermarks = new Watermarks(core.raft.state.log, knownPeers, () => keepsItsEntries(own, core));
  const linked = { core, driver, knownPeers, watermarks };
  const peers = connect(own, ports, { ...linked, removed, twin: () => identity.stopAsTwin() });
  const context = { ...ports, ...observer, ...linked, log, peers };

  // The store and the log.
  const joining = new JoinProgress(core, knownPeers);
  const backlog = new LogBacklog();
  const space = new QuorumSpace(own, { ...context, pendingBytes: (): number => requests.pendingBytes });
  const keeper = new StoreKeeper(ports.store, { ...context, backlog, joining, space, rebuild });
  const snapshots = new ArrivedSnapshots({ ...context, keeper });
  const output = new RaftOutput(own, { ...context, backlog, ...withFailpoints({ ...context, snapshots }) });
  const compactor = new Compactor({ ...context, keeper });
  const stores = new StoreSwitch(own, { ...context, keeper });

  // Requests of clients.
  const electionMs = options.electionTicks * options.heartbeatMs;
  const leaders = new LeaderWatch({ electionMs, startedMs: clock.monotonicMs() }).follow(context);
  const quorumDiskMs = (nowMs: number): number => monitor.quorumDiskMs(nowMs);
  const requests = new MemberRequests(own, { ...context, leaders, space, quorumDiskMs });
  const leases = new LeaseRouter(own, { ...context, leaders, requests });
  const leaseTiming = new LeaseTiming(own, context);
  const hub = openWatchHub({ ...context, keeper });
  const keys = new LocalKeys(own, { ...context, keeper, hub, lists: requests.lists });
  const access = new LocalAccess(core, sessions);
  const timelines = new MemberTimelines({ ...context, keeper, requests });

  // The members of the cluster.
  const cluster = new ClusterControl(own, { ...context, leaders, isPaused: (): boolean => intake.isPaused });
  const identity = new ClusterIdentity(own, { ...context, requests });
  const rolledBack = new RolledBackMember(own, { ...context, identity });
  saveWatermarks(context);
  const leaveStalledDisk = (): Promise<void> => monitor.leaveStalledDisk();
  const decisions = new ChangeDecisions(own, { ...context, cluster, requests, keeper, leaveStalledDisk });
  const plans = new LearnerPlans(own, { ...context, decisions, requests });
  const reachability = new MemberReachability(own, { ...context, cluster, identity });
  const publisher = new Publisher(own, { ...context, requests });
  const managing = { ...context, cluster, identity, decisions, requests };
  const selfManaged = openSelfManagement(own, { ...managing, reachability, publisher });
  const changes = new MemberChanges(own, { ...context, decisions, leaders, selfManaged });
  const versions = new ClusterVersions(own, { ...context, requests });
  const programs = new MemberPrograms(own, { ...context, requests });

  // Degraded and dead members.
  const health = new MemberHealth(own, { requests });
  const intake = new DiskIntake(own, { ...context, space, cluster });
  const monitor = new HealthMonitor(own, { ...context, health, backlog, output, requests, cluster, intake });
  const gate = new ClientGate(own, { ...context, requests, cluster, intake, keeper });
  noteCatchUps(sessions, { ...context, gate });
  const stall = new StalledWrites(own, { ...context, keeper, space });
  const election = new EarlyElection(own, context);
  replaceStalledLeader(own, context);

  // Upkeep.
  const warnings = new RaftWarnings(own, context);
  const hashes = new Hashes({ ...context, keeper, requests });
  const checks = new CorruptionChecks(own, { ...context, hashes, requests });
  const saved = { keeper, requests, cluster, health, timelines, hashes, identity };
  const backups = openBackups(loaded, ports, { ...context, ...saved });
  new LogCompactor({ ...context, keeper, output, archive: backups });
  const upkeep = new LocalUpkeep(own, { ...context, ...saved, compactor, backups, space, intake, stall });

  const links = new MemberLinks(own, { ...context, identity });
  const answering = {
    ...{ core, driver, peers, keeper, snapshots, output, compactor, stores, timelines, space, intake },
    ...{ leaders, requests, leases, hub, keys, cluster, health, decisions, changes, versions, watermarks },
    ...{ election, warnings, hashes, checks, backups, identity, selfManaged, gate, reachability, links },
  };
  const answers = peerAnswers(own, { ...context, ...answering, leaseTiming, monitor, access });
  const parts = { ...answering, answers };
  observer.assembled(parts);
  driver.on("behind", News.Appends | News.State, () =>
    ports.loop.noteWrites(core.raft.state.log.lastIndex() > core.applied),
  );
  driver.on("behind", News.Turn, (effects) => observer.turned(effects));
  const stopTimers = startTimers(own, { ...context, ...parts, plans, programs, monitor, rolledBack });
  return new RunningMember(ids, { ...context, parts, access, upkeep, publisher, stopTimers });
}

/** Returns the function that builds the state in memory over a store: at the start, and over each snapshot. */
function stateBuilder(
  options: AssembleOptions,
  { clock, logger, observer, hashPassword }: MemberPorts,
  sessions: SessionTable,
): (store: RevisionStore) => Promise<ReplicatedState> {
  const flags = {
    learnersMax: options.learnersMax,
    leaseTtlSecondsMin: leaseTtlSecondsMin(options),
    hashPassword,
  };
  const { leaseMetrics } = observer;
  return async (store) => {
    const state = await restoreState(store, flags, { leaseMetrics, sessions, clock, logger });
    await observer.restored(store, state);
    return state;
  };
}

function connect<Peers extends MemberPeers>(
  { clusterId, memberId, ...timers }: AssembleOptions & MemberIdentity,
  ports: MemberPorts<Peers>,
  {
    core,
    driver,
    knownPeers,
    watermarks,
    ...events
  }: PartContext<"core" | "driver"> &
    Pick<PeerDeps, "knownPeers"> &
    Pick<MemberParts, "watermarks"> &
    Pick<PeerEvents, "removed" | "twin">,
): Peers {
  const followLog = (): void => knownPeers.follow(core.raft.state.log);
  followLog();
  driver.on("note", News.Appends, followLog);
  const peers = ports.peers(
    { clusterId, memberId },
    {
      timers,
      isRemoved: (id) => core.state.membership.isRemoved(id),
      member: (id) => core.state.membership.member(id),
      knownPeers,
      watermarks,
      logFeatureVersion: () => core.logFeatureVersion,
      hasQuorum: () => core.raft.state.leader !== noMember,
      feedsEtcd: (id) =>
        core.logCompaction.feedsEtcd && (core.logCompaction.isOpen || core.state.membership.runsEtcd(id)),
      events: {
        message: (message) => {
          if (watermarks.admits(message, core.raft.state.term)) driver.push({ type: "message", message });
        },
        unreachable: (peer) => driver.push({ type: "unreachable", peer }),
        gone: (peer) => driver.peerGone(peer),
        ...events,
        resumed: () => driver.schedule(),
      },
    },
  );
  driver.onTick((nowMs) => peers.tick(nowMs));
  return peers;
}

function openBackups(
  { identity, knownPeers }: Pick<OpenedLog, "identity" | "knownPeers">,
  ports: Pick<MemberPorts, "backups">,
  parts: Omit<SavedMember, keyof MemberIdentity | "knownPeers"> & PartContext<"driver">,
): MemberBackups {
  const backups = ports.backups({ ...identity, ...parts, knownPeers });
  parts.driver.on("note", News.State, ({ applied }) => {
    if (applied.length > 0) backups.applied();
  });
  return backups;
}

interface TimedParts extends MemberParts, PartContext<"clock" | "logger" | "fail"> {
  readonly plans: LearnerPlans;
  readonly programs: MemberPrograms;
  readonly monitor: HealthMonitor;
  readonly rolledBack: RolledBackMember;
}

/** Starts the tasks that repeat by the clock. Call the result to stop them. */
function startTimers(options: AssembleOptions & MemberIdentity, deps: TimedParts): () => void {
  const { versions, checks, plans, programs, stores } = deps;
  const stops = [
    hurryFirstElection(options, deps),
    repeat(planIntervalMs, () => plans.look(), deps).stop,
    repeat(programsIntervalMs, () => programs.look(), deps).stop,
    repeat(versionIntervalMs, () => versions.look(), deps).stop,
    repeat(options.downgradeCheckMs, () => versions.endDowngrade(), deps).stop,
    checks.start(),
    deps.selfManaged.start(),
    autoCompact(options.autoCompaction, deps),
    keepQuotaAlarm(options, deps),
    () => stores.close(),
    () => deps.identity.close(),
    () => deps.rolledBack.stop(),
    () => deps.links.close(),
    () => deps.monitor.stop(),
    () => deps.election.stop(),
  ];
  return () => {
    for (const stop of stops) stop();
  };
}
