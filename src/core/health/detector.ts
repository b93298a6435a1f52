/**
 * Decides whether this member is degraded, in steps of one heartbeat interval (100 ms by default).
 *
 * A *symptom* is what a member can see alone: a slow write, a silent leader, a request that waits. It proves nothing, because an
 * election or a slowness of all members looks the same. So a member with a symptom probes the other voters, and is *degraded* only if
 * they are clearly better off. A member without a symptom sends nothing.
 *
 * Caveat: a member that reaches nobody cannot tell whether it is cut off or the others are down. It reports `cutOff` in both cases.
 */
import { assert } from "../../base/assert.js";
import type { Index, MemberId } from "../../base/brand.js";
import { type Degradation, degradations, servesDespite } from "./degradation.js";
import { Hysteresis } from "./hysteresis.js";
import type { ProbedPeer, Vitals } from "./vitals.js";

export const healthFigures = {
  /** Shorter heartbeat intervals do not shorten a step: an ordinary pause of a process would look like a cut. */
  stepMsMin: 100,
  /** A peer that has not answered for this many steps, and its `delaySteps`, counts as unreachable. */
  silentSteps: 3,
  /** A request that has waited for this many steps is a symptom. */
  waitSteps: 3,
  /** Faster syncs are never a symptom. etcd's documentation asks for 10 ms at the 99th percentile. */
  slowSyncMs: 40,
  stalledSyncMs: 1_000,
  /** Shorter waits for a CPU are never a symptom. Busy hosts have some milliseconds; a CPU quota pauses for up to 100. */
  starvedMs: 30,
  /** A peer is clearly better off if its figure is smaller by this factor. */
  clearFactor: 4,
  /** A member lags if it has not applied what most others had applied this many steps, and their `delaySteps`, ago. */
  lagSteps: 5,
  /** A slow disk or CPU is reported after about this many steps. */
  enterSteps: 10,
  /** It has recovered after this many good steps in a row, so a fault that comes every few seconds is reported once. */
  exitSteps: 50,
  /** A leader transfers its leadership after about this many steps with a slow disk. No client waits for that disk, so there is no hurry. */
  diskTransferSteps: 30,
  /** A transfer for a slow disk alone risks an election only if this many round trips fit into the election timeout. */
  electionRoundTrips: 3,
  /** For this many steps after a slow disk or CPU, a member gets no leadership by an automatic transfer. So leadership cannot circle. */
  probationSteps: 300,
} as const;

/** What a member sees of itself in one step. */
export interface Symptoms {
  readonly isLeader: boolean;
  readonly isVoter: boolean;
  /** The leader that it knows of; 0 for none. */
  readonly leader: MemberId;
  /** True if heartbeats come from a leader, or their responses from a quorum. */
  readonly hasContact: boolean;
  /** The shortest of the last writes to the log, ms. A busy event loop makes some of them seem long, but not all. */
  readonly syncMs: number;
  /** Age of the write that is under way, ms; 0 without one. */
  readonly writeAgeMs: number;
  /** True if what waits for the disk takes half of the memory that it may. At the bound, the member stops applying. */
  readonly isNearBound: boolean;
  /** True if its disk has no space for the leader's entries. It learns of no commit then, so its watches would stall unnoticed. */
  readonly isPaused: boolean;
  /** True while calls wait for admission, or for time in a turn. Long turns then make all writes to the log seem slow. */
  readonly isOverloaded?: boolean;
  readonly cpuWaitMs: number;
  /** Steps for which the oldest request has waited, or a committed entry for being applied. */
  readonly waitSteps: number;
  readonly applied: Index;
}

type ReportingPeer = ProbedPeer & { readonly vitals: Vitals };

export class HealthDetector {
  degradation: Degradation | undefined;
  /** The reachable voters that can serve, the best first. Empty unless this member is degraded. */
  healthyPeers: readonly MemberId[] = [];
  /** The voters that should lead in this member's place. Empty if nothing should move. */
  successors: readonly MemberId[] = [];
  /** The voters that could lead in its place while its disk stalls, however distant they are. For work that needs the leader's disk. */
  stallSuccessors: readonly MemberId[] = [];
  private readonly states: Readonly<Record<Degradation, Hysteresis>> = {
    cutOff: new Hysteresis(1, 2),
    lagging: new Hysteresis(2, healthFigures.lagSteps),
    starved: new Hysteresis(healthFigures.enterSteps, healthFigures.exitSteps),
    stalledDisk: new Hysteresis(1, healthFigures.exitSteps),
    slowDisk: new Hysteresis(healthFigures.enterSteps, healthFigures.exitSteps),
  };
  /** Steps in a row in which a peer had a leader and this member had none. */
  private leftOutSteps = 0;
  /** What most others had applied in each of the last steps, oldest first. */
  private readonly othersApplied: Index[] = [];
  private probationSteps = 0;

  /** See `Vitals.wasDegraded`. */
  get wasDegraded(): boolean {
    return this.probationSteps > 0;
  }

  /** True if the next step needs the vitals of the other voters. */
  wantsProbes(own: Symptoms): boolean {
    return (
      this.degradation !== undefined ||
      !own.hasContact ||
      own.isPaused ||
      own.waitSteps >= healthFigures.waitSteps ||
      Math.max(own.syncMs, own.writeAgeMs) >= healthFigures.slowSyncMs ||
      own.cpuWaitMs >= healthFigures.starvedMs
    );
  }

  /** `peers`: all other voters while they are probed, otherwise none. */
  step(own: Symptoms, peers: readonly ProbedPeer[]): void {
    const { cutOff, lagging, starved, stalledDisk, slowDisk } = this.states;
    const { slowSyncMs, stalledSyncMs, starvedMs, clearFactor } = healthFigures;
    const reporting = peers.filter((peer): peer is ReportingPeer => !isSilent(peer) && !!peer.vitals);
    const isWorse = (ownMs: number, figure: (vitals: Vitals) => number | undefined): boolean =>
      isMajority(reporting, ({ vitals }) => clearFactor * (figure(vitals) ?? ownMs) <= ownMs);
    const syncMs = Math.max(own.syncMs, own.writeAgeMs);
    const slowMs = own.isOverloaded && !own.isNearBound ? stalledSyncMs : slowSyncMs;
    const isSlow = syncMs >= slowMs && isWorse(syncMs, (vitals) => vitals.syncMs);

    cutOff.step(this.isCutOff(own, peers, reporting));
    // Calls move before the bound is reached. Writes that are proposed here would then wait for the disk.
    lagging.step(this.lags(own, reporting) || (isSlow && own.isNearBound));
    starved.step(own.cpuWaitMs >= starvedMs && isWorse(own.cpuWaitMs, (vitals) => vitals.cpuWaitMs));
    slowDisk.step(isSlow);
    stalledDisk.step(isSlow && slowDisk.isActive && own.writeAgeMs >= stalledSyncMs);

    this.degradation = degradations.find((each) => this.states[each].isActive);
    const isShort = starved.isActive || slowDisk.isActive;
    this.probationSteps = isShort ? healthFigures.probationSteps : Math.max(0, this.probationSteps - 1);
    const serving = this.degradation === undefined ? [] : reporting.filter(canServe).sort(bestFirst(own));
    this.healthyPeers = serving.map(({ id }) => id);
    const fit = own.isLeader ? fitToLead(own, peers.length + 1, serving) : [];
    this.successors = this.isTransferDue(serving) ? fit : [];
    this.stallSuccessors = stalledDisk.hasLasted(1) ? fit : [];
    assert(!stalledDisk.isActive || slowDisk.isActive, "a stalled disk is also a slow one");
    assert(!isShort || this.wasDegraded, "a member with a slow disk or CPU is no successor");
    assert(
      this.successors.every((id) => this.healthyPeers.includes(id)),
      "only a degraded leader has successors, and they can serve",
    );
  }

  private isCutOff(
    own: Symptoms,
    peers: readonly ProbedPeer[],
    reporting: readonly ReportingPeer[],
  ): boolean {
    // On a link that works in one direction, heartbeats come and nothing gets back.
    const isUnheard = peers.some((peer) => peer.id === own.leader && peer.isCallable && isSilent(peer));
    const isLeftOut = peers.length > 0 && (!own.hasContact || isUnheard);
    const othersHaveLeader = reporting.some(({ vitals }) => vitals.hasLeader);
    this.leftOutSteps = isLeftOut && othersHaveLeader ? this.leftOutSteps + 1 : 0;
    if (!isLeftOut) return false;
    const self = own.isVoter ? 1 : 0;
    const reached = self + peers.filter((peer) => !isSilent(peer)).length;
    // In an election, all members get the new leader within a step. Vitals that are older still tell of the last one.
    const electionSteps = healthFigures.silentSteps + delayStepsOf(peers);
    return 2 * reached <= self + peers.length || this.leftOutSteps >= electionSteps;
  }

  private lags(own: Symptoms, reporting: readonly ReportingPeer[]): boolean {
    const { othersApplied } = this;
    const ascending = reporting.map(({ vitals }) => vitals.applied).sort((a, b) => a - b);
    othersApplied.push(ascending[(ascending.length - 1) >> 1] ?? 0);
    const steps = healthFigures.lagSteps + delayStepsOf(reporting);
    if (othersApplied.length <= steps) return false;
    return own.applied < othersApplied.splice(0, othersApplied.length - steps).at(-1)!;
  }

  private isTransferDue(serving: readonly ReportingPeer[]): boolean {
    const { lagging, starved, slowDisk } = this.states;
    const { enterSteps, diskTransferSteps } = healthFigures;
    return (
      starved.hasLasted(enterSteps) ||
      lagging.hasLasted(enterSteps) ||
      (slowDisk.hasLasted(diskTransferSteps) && !serving.some(({ isDistant }) => isDistant))
    );
  }
}

function fitToLead(own: Symptoms, voterCount: number, serving: readonly ReportingPeer[]): MemberId[] {
  const { clearFactor, slowSyncMs, starvedMs } = healthFigures;
  const fit = serving.filter(
    ({ vitals }) =>
      vitals.degradation === undefined &&
      !vitals.wasDegraded &&
      vitals.syncMs <= Math.max(slowSyncMs, Math.max(own.syncMs, own.writeAgeMs) / clearFactor) &&
      (vitals.cpuWaitMs ?? 0) <= Math.max(starvedMs, own.cpuWaitMs / clearFactor),
  );
  // An election needs durable votes. With a stalled disk, the others must form a quorum without this member.
  const mayElect = own.writeAgeMs < healthFigures.stalledSyncMs || 2 * serving.length > voterCount;
  return mayElect ? fit.map(({ id }) => id) : [];
}

export function isSilent({ silentSteps, delaySteps }: ProbedPeer): boolean {
  return silentSteps >= healthFigures.silentSteps + delaySteps;
}

function delayStepsOf(peers: readonly ProbedPeer[]): number {
  return peers.reduce((most, { delaySteps }) => Math.max(most, delaySteps), 0);
}

function isMajority<Item>(items: readonly Item[], test: (item: Item) => boolean): boolean {
  return 2 * items.filter(test).length > items.length;
}

function canServe({ vitals }: ReportingPeer): boolean {
  return vitals.hasLeader && servesDespite(vitals.degradation);
}

/** Healthy members first, and among them the leader, which saves a hop. The order does not follow figures, so it seldom changes. */
function bestFirst({ leader }: Symptoms): (a: ReportingPeer, b: ReportingPeer) => number {
  const rank = ({ id, vitals }: ReportingPeer): number =>
    vitals.degradation !== undefined ? 2 : id === leader ? 0 : 1;
  return (a, b) => rank(a) - rank(b) || (a.id < b.id ? -1 : 1);
}
