/** Runs the state machine of transition.ts in a member: turns its changes into events, and starts and stops tasks and timers. */

import { assert } from "../../base/assert.js";
import type { EpochMs } from "../../base/brand.js";
import type { Clock } from "../../core/ports/clock.js";
import { isFreshlyRepaired, isRepaired } from "../../core/timelines/precedence.js";
import type { ReplicationRecord } from "../../core/timelines/record.js";
import { acceptsWrites, type Role } from "../../core/timelines/role.js";
import type { ReplicationState } from "../../core/timelines/state.js";
import { isRestoredWithoutId } from "../../core/timelines/timelines.js";
import type { Member } from "../../member/contract.js";
import type { Conditions } from "./conditions.js";
import { standbyLimits } from "./limits.js";
import { isUrl } from "./steps.js";
import {
  type Effect,
  type Event,
  initialTransition,
  type Leader,
  type SourceKind,
  type State,
  type StoredRole,
  type Task,
  type Timer,
  type Transition,
  transition,
} from "./transition.js";

/** A task ends soon after its signal aborts. If it rejects, the member stops. */
export type Tasks = Readonly<Record<Task, (signal: AbortSignal) => Promise<void>>>;

interface RoleMachineDeps {
  readonly member: Member;
  readonly clock: Clock;
  readonly conditions: Conditions;
  readonly fail: (error: unknown) => void;
}

const timerMs: Readonly<Record<Timer, number>> = {
  leaderless: standbyLimits.leaderlessMsMax,
  pulse: standbyLimits.pulseMs,
  switchover: standbyLimits.switchoverMsMax,
  silence: standbyLimits.primarySilentMsMax,
};

export class RoleMachine {
  /** The client URLs of each site on this cluster's list, the newest last. Only those can stop it. */
  sites: readonly (readonly string[])[] = [];
  /** `sites`, and at times the flag: where this member looks for another primary. Replaced when it changes. */
  probedSites: readonly (readonly string[])[] = [];
  /** True if `standby follow` has named none of the flag's URLs, after this member's start. The operator's latest choice counts. */
  isFlagOutdated = false;
  private isFlagProbed = false;
  /** False while the member may apply entries from before its start. */
  private hasCaughtUp = false;
  /** When the timer "pulse" last started, on the monotonic clock. */
  private pulseMs = 0;
  /** Undefined before `start` and after `stop`. */
  private tasks: Tasks | undefined;
  private current: State | undefined;
  private record: ReplicationRecord | undefined;
  /** The primary's time in the newest news from it, and when that came, on the monotonic clock. */
  private heard = { timeMs: 0 as EpochMs, atMs: 0 };
  private readonly stops = new Map<Task | Timer, () => void>();
  /** The last run of each task. The next one waits for it. */
  private readonly runs = new Map<Task, Promise<void>>();
  private readonly listeners: (() => void)[] = [];

  /** `urls`: those of --standby-of. */
  constructor(
    private readonly options: { readonly flag: SourceKind; readonly urls: readonly string[] },
    private readonly deps: RoleMachineDeps,
  ) {}

  get role(): Role {
    return this.state.role;
  }

  get acceptsWrites(): boolean {
    return acceptsWrites(this.role);
  }

  /** True at a standby that has had no news from the primary for long. */
  get isPrimarySilent(): boolean {
    return this.state.isPrimarySilent;
  }

  /** Client URLs of the cluster that accepts the writes instead of this one; empty if none is known. */
  get primaryEndpoints(): readonly string[] {
    return this.standby.isReadOnly ? this.standby.others : [];
  }

  /** The URLs of --standby-of at a restored cluster, whose list is empty. Otherwise none. */
  get flaggedSite(): readonly string[] {
    const { flag, urls } = this.options;
    const { timelines, relatedSites, isReadOnly } = this.standby;
    return flag === "urls" && !isReadOnly && isRepaired(timelines) && relatedSites.length === 0 ? urls : [];
  }

  /** True if this cluster was restored to be a standby of the one that its flag names, for all that it knows. */
  get yields(): boolean {
    return this.flaggedSite.length > 0 && isFreshlyRepaired(this.deps.member.timelines.history);
  }

  /** True if no primary can recognize the restored data. They have never had a second site, so the flag is not left from an earlier role. */
  get isSeededWithoutId(): boolean {
    return this.yields && isRestoredWithoutId(this.standby.timelines);
  }

  /** Whom this member asks while it does not know who the primary is; otherwise undefined. */
  get awaited(): readonly string[] | undefined {
    const kind = this.current?.role.kind;
    if (kind === "joining") return this.options.urls;
    // After a freeze, the requests that have waited in the sockets come before the timers.
    return kind === "fenced" || (kind === "primary" && this.wasFrozen)
      ? [...new Set(this.probedSites.flat())]
      : undefined;
  }

  /** How long this member of a standby has had no news from the primary, at most since it started or became one. */
  get silentMs(): number {
    return this.deps.clock.monotonicMs() - this.heard.atMs;
  }

  /** The flag names a successor that is not on the list. It cannot stop this cluster, but both must report the split brain. */
  probeFlag(): void {
    this.isFlagProbed = true;
    this.dispatch({ type: "stored", stored: this.stored() });
  }

  /** The member has applied the entries from before its start. */
  noteCaughtUp(): void {
    this.hasCaughtUp = true;
  }

  /** Calls `listener` after each event. */
  onChange(listener: () => void): void {
    this.listeners.push(listener);
  }

  start(tasks: Tasks): void {
    this.tasks = tasks;
    this.record = this.standby.record;
    this.noteNamedPrimary();
    this.enter(initialTransition(this.stored(), this.options.flag));
    this.turned();
  }

  stop(): void {
    this.tasks = undefined;
    for (const stop of this.stops.values()) stop();
    this.stops.clear();
  }

  /** Dispatches what has changed. Call it after each turn of the member that may have changed its state or its leader. */
  turned(): void {
    if (this.tasks === undefined) return;
    const { record } = this.standby;
    if (record !== this.record || this.role.kind === "joining") {
      this.record = record;
      this.noteNamedPrimary();
      this.dispatch({ type: "stored", stored: this.stored() });
      this.noteNews();
    }
    const leader = this.leader();
    if (leader !== this.state.leader) this.dispatch({ type: "leader", leader });
  }

  dispatch(event: Event): void {
    if (this.tasks === undefined) return;
    const saysItRuns = event.type === "verified" || (event.type === "timeout" && event.timer === "pulse");
    const isLate = saysItRuns && this.stops.has("pulse") && this.wasFrozen;
    this.enter(transition(this.state, isLate ? { type: "thawed" } : event));
  }

  private get wasFrozen(): boolean {
    return this.deps.clock.monotonicMs() - this.pulseMs > standbyLimits.frozenMsMax;
  }

  private get state(): State {
    assert(this.current !== undefined, "a member has a role from its start on");
    return this.current;
  }

  /** Not cached, because a snapshot or a full resync replaces this object. */
  private get standby(): ReplicationState {
    return this.deps.member.access.standby;
  }

  private leader(): Leader {
    const { cluster, memberId } = this.deps.member;
    const { leader } = cluster;
    return leader === 0n ? "none" : leader === memberId ? "self" : "other";
  }

  /** Reads the role from the store, and updates `sites` and `probedSites`. */
  private stored(): StoredRole {
    const { role, relatedSites, timelines, others, isReadOnly } = this.standby;
    const listed = [...relatedSites.map(({ endpoints }) => endpoints), isReadOnly ? others : []];
    this.sites = listed.map((urls) => urls.filter(isUrl)).filter((urls) => urls.length > 0);
    const flagged = this.isFlagProbed && !isReadOnly ? this.options.urls : this.flaggedSite;
    const probed = [...this.sites, flagged].filter((urls) => urls.length > 0);
    if (probed.join(" ") !== this.probedSites.join(" ")) this.probedSites = probed;
    const isEmpty = timelines.length === 0 && this.deps.member.header().revision === 1;
    return { role, hasOtherSite: probed.length > 0, isEmpty };
  }

  private noteNamedPrimary(): void {
    const { namedPrimary } = this.standby;
    this.standby.namedPrimary = undefined;
    if (namedPrimary !== undefined && this.hasCaughtUp)
      this.isFlagOutdated = !namedPrimary.some((url) => this.options.urls.includes(url));
  }

  private noteNews(): void {
    const { timeMs } = this.standby.logPosition;
    // 0 means that the standby has lost its position, which is no news.
    if (timeMs === this.heard.timeMs || timeMs === 0) return;
    this.heard = { timeMs, atMs: this.deps.clock.monotonicMs() };
    this.dispatch({ type: "primaryHeard" });
  }

  private enter({ state, effects }: Transition): void {
    if (state.role.kind === "standby" && this.current?.role.kind !== "standby")
      this.heard = { timeMs: this.standby.logPosition.timeMs, atMs: this.deps.clock.monotonicMs() };
    this.current = state;
    this.standby.isSettled = state.isVerified;
    this.standby.holdsLeases = state.role.kind === "fenced";
    for (const effect of effects) this.carryOut(effect);
    for (const listener of this.listeners) listener();
    this.deps.conditions.check();
  }

  private carryOut(effect: Effect): void {
    if (effect.type === "withdrawRequests") {
      this.deps.member.health.withdraw(({ oneStepCall }) => oneStepCall !== undefined);
      return;
    }
    const { type, activity } = effect;
    const stop = this.stops.get(activity);
    assert((stop === undefined) === (type === "start"), "an activity starts and stops in turn");
    if (stop === undefined) this.stops.set(activity, this.begin(activity));
    else {
      this.stops.delete(activity);
      stop();
    }
  }

  /** Returns how to stop it. */
  private begin(activity: Task | Timer): () => void {
    const { clock, fail } = this.deps;
    if (activity === "pulse") this.pulseMs = clock.monotonicMs();
    if (isTimer(activity))
      return clock.after(timerMs[activity], () => this.dispatch({ type: "timeout", timer: activity }));
    const controller = new AbortController();
    const { signal } = controller;
    const previous = this.runs.get(activity) ?? Promise.resolve();
    const run = previous.then(() => (signal.aborted ? undefined : this.tasks?.[activity](signal)));
    this.runs.set(activity, run.catch(fail));
    return () => controller.abort();
  }
}

function isTimer(activity: Task | Timer): activity is Timer {
  return activity in timerMs;
}
