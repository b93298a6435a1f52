/**
 * Sends keep-alives and requests about leases to the leader, because only the leader knows how much time is left. If
 * this member leads, its own core answers. After a change of leader, the new one is asked again.
 */

import { Later } from "../../base/async/later.js";
import { inSteps } from "../../base/async/next-turn.js";
import type { Steps } from "../../base/async/steps.js";
import type { LeaseId, MemberId } from "../../base/brand.js";
import { latin1ToBytes } from "../../base/bytes.js";
import { StepSort } from "../../base/collections/step-sort.js";
import { storeError } from "../../base/etcd/errors.js";
import { type FailpointName, failpoints, sleepAt } from "../../base/etcd/failpoint.js";
import { limits } from "../../base/limits.js";
import { WallTime } from "../../base/wall-time.js";
import { admissionFigures } from "../../core/admission/figures.js";
import type { Deadline } from "../../core/admission/verdict.js";
import { type Caller, otherMember } from "../../core/auth/caller.js";
import type { Lease } from "../../core/lease/lease.js";
import type { LeaseTable } from "../../core/lease/lease-table.js";
import type { KeptSeconds, RenewalOutcome } from "../../core/lease/renewal.js";
import type { Effects } from "../../core/member/events.js";
import type { IndexedKeys } from "../../core/mvcc/key-index/indexed-keys.js";
import type { LeaseTimes } from "../../core/ports/peer-rpcs.js";
import { askLeader } from "../cluster/ask-leader.js";
import type { LeaderWatch } from "../cluster/leader-watch.js";
import type { PartContext } from "../context.js";
import type { Leases } from "../contract.js";
import { News } from "../news.js";
import type { MemberRequests } from "../requests/requests.js";
import { Waiter, WaitTable } from "../requests/waiters.js";
import type { Settings } from "../settings.js";
import { RenewalBatches } from "./renewal-batches.js";

/** It is below a second, so that slow ticks do not take one more off the time left. */
const countedLateMsMax = 900;
/**
 * If the clocks of this member differ by more than before, ms, its machine may have been suspended, and the others may have another
 * leader. No election takes so little time.
 */
const suspendedMsMin = 50;

export class LeaseRouter implements Leases {
  private readonly renewals = new WaitTable<RenewalOutcome>();
  private readonly batches: RenewalBatches;
  private readonly wallTime: WallTime;
  private stopped = false;

  constructor(
    private readonly options: Settings<"memberId" | "requestTimeoutMs" | "renewalTimeoutMs" | "heartbeatMs">,
    private readonly deps: PartContext<"core" | "driver" | "peers" | "clock" | "loop"> & {
      readonly leaders: LeaderWatch;
      readonly requests: MemberRequests;
    },
  ) {
    this.wallTime = new WallTime(suspendedMsMin, deps.clock);
    this.batches = new RenewalBatches({ timeoutMs: options.renewalTimeoutMs }, { peers: deps.peers });
    deps.driver.on("answers", News.Renewals | News.Leader, (effects) => this.observe(effects));
    deps.driver.onTick((nowMs) => this.expire(nowMs));
    deps.driver.onTick(() => this.batches.tick());
    deps.driver.onTick((nowMs) => deps.core.leases.window.noteClock(nowMs, this.wallTime.originMs()));
  }

  renew(id: LeaseId, caller: Caller): Later<KeptSeconds | "gone"> {
    const sleep = this.sleepBefore(id);
    const outcome = this.renewAtOnce(id, sleep);
    if (outcome !== "undecided") return Later.of(outcome);
    const renewal = new Later<KeptSeconds | "gone">();
    this.askLeader(this.deadline(this.options.renewalTimeoutMs, caller), (leader) =>
      leader === this.options.memberId ? this.askCore(id, sleep, caller) : this.batches.renew(leader, id),
    ).then(
      (kept) => renewal.resolve(kept),
      (error: unknown) => renewal.reject(error),
    );
    return renewal;
  }

  nextRenewals({ call }: Caller): Promise<void> {
    return this.deps.loop.nextShare(call);
  }

  times(id: LeaseId, caller: Caller): Promise<LeaseTimes | "gone"> {
    const deadline = this.deadline(this.options.requestTimeoutMs, caller);
    return this.askLeader(deadline, (leader, timeoutMs) =>
      leader === this.options.memberId
        ? this.lookUp(id, { keys: false }, caller, "beforeLookupWhenLeaseTimeToLive")
        : this.deps.peers.ask(leader, "leaseTimes", { lease: id, keys: false }, timeoutMs),
    );
  }

  get count(): number {
    return this.deps.core.state.leases.count;
  }

  has(id: LeaseId): boolean {
    return this.deps.core.state.leases.find(id) !== undefined;
  }

  countKeys(id: LeaseId): number {
    return this.deps.core.state.leases.find(id)?.keyCount ?? 0;
  }

  keys(id: LeaseId, caller: Caller): Promise<IndexedKeys | "gone"> {
    return this.listFor(caller, this.countKeys(id), sortedKeys(this.deps.core, id));
  }

  holdKeys(): () => void {
    const { held, revision } = this.deps.core.state.mvcc;
    const hold = held.hold(revision);
    return () => held.release(hold);
  }

  async list(caller?: Caller): Promise<readonly LeaseId[]> {
    await this.deps.requests.applyAnnounced();
    const { leases } = this.deps.core.state;
    return this.listFor(caller, leases.count, listLeases(leases, this.deps.clock.monotonicMs()));
  }

  /** Renews as the leader, if this member is one; also for other members. Errors: Stopped, RequestTooManyRequests. */
  renewHere(id: LeaseId): Later<RenewalOutcome> {
    const sleep = this.sleepBefore(id);
    const outcome = this.renewAtOnce(id, sleep);
    return outcome === "undecided" ? this.askCore(id, sleep, otherMember) : Later.of(outcome);
  }

  /** Answers another member as the leader. Errors: NotLeader, those of a linearizable read. */
  timesHere(id: LeaseId, options: { readonly keys: boolean }): Promise<LeaseTimes | "gone"> {
    return this.lookUp(id, options, otherMember, "beforeLookupWhenForwardLeaseTimeToLive");
  }

  /** Passes on what a turn of the core decided. After a change of leader, requests to the old one go to the next. */
  observe({ renewals, leaderChanged }: Pick<Effects, "renewals" | "leaderChanged">): void {
    for (const { ticket, outcome } of renewals) this.renewals.resolve(ticket, outcome);
    if (leaderChanged) this.batches.leaderChanged(this.deps.leaders.current);
  }

  /** Gives up the keep-alives whose deadline has passed. */
  expire(nowMs: number): void {
    this.renewals.expire(nowMs, ({ startedMs }) => this.deps.leaders.timeoutError(startedMs));
  }

  stop(): void {
    this.stopped = true;
    this.renewals.rejectAll(storeError("Stopped"));
  }

  /** The first step of a long list waits too, because one round of the quorum may confirm thousands of calls. */
  private listFor<Result>(caller: Caller | undefined, count: number, steps: Steps<Result>): Promise<Result> {
    const pause = (): Promise<void> => this.deps.loop.nextStep(caller?.call);
    const run = (): Promise<Result> => inSteps(steps, pause);
    return count > admissionFigures.shortListKeysMax ? pause().then(run) : run();
  }

  private deadline(timeoutMs: number, { untilMs }: Caller): Deadline {
    const startedMs = this.deps.clock.monotonicMs();
    return { startedMs, untilMs: Math.min(startedMs + timeoutMs, untilMs) };
  }

  private async lookUp(
    id: LeaseId,
    options: { readonly keys: boolean },
    caller: Caller,
    before: FailpointName,
  ): Promise<LeaseTimes | "gone"> {
    await this.deps.requests.linearize(caller);
    failpoints[before]?.();
    const { leases, mvcc } = this.deps.core.state;
    if (!leases.countdowns.leading) throw storeError("NotLeader");
    const lease = leases.find(id);
    if (lease === undefined) return "gone";
    const remainingSeconds = this.secondsLeft(lease);
    const keys = options.keys
      ? await this.listFor(caller, lease.keyCount, encodeKeys(mvcc.keysOf(id))).finally(this.holdKeys())
      : [];
    return { remainingSeconds, grantedSeconds: lease.ttlSeconds, keys };
  }

  /**
   * Whole seconds, as etcd counts them: as soon as a lease of 90 s is granted, 89 are left. A countdown begins up to one tick after
   * the grant or renewal, and that tick is not counted here. Never −1, which would say that there is no such lease.
   */
  private secondsLeft(lease: Lease): number {
    const { core, clock } = this.deps;
    const leftMs = core.state.leases.countdowns.remainingMs(lease, clock.monotonicMs()) ?? 0;
    const lateMs = Math.min(this.options.heartbeatMs, countedLateMsMax);
    return Math.max(0, Math.ceil((leftMs - lateMs) / 1_000) - 1);
  }

  private renewAtOnce(id: LeaseId, sleep: Promise<void> | undefined): KeptSeconds | "gone" | "undecided" {
    if (this.stopped || sleep !== undefined) return "undecided";
    const { core, driver, clock } = this.deps;
    const outcome = core.decidesAlone
      ? core.renewAlone(id)
      : core.renewAtOnce(id, clock.monotonicMs(), this.wallTime.originMs());
    if (core.hasWork) driver.schedule();
    return outcome;
  }

  /** Asks the core, after `sleep` where a failpoint sleeps. Errors: Stopped, RequestTooManyRequests. */
  private askCore(id: LeaseId, sleep: Promise<void> | undefined, caller: Caller): Later<RenewalOutcome> {
    if (this.stopped) throw storeError("Stopped");
    const { startedMs, untilMs } = this.deadline(this.options.renewalTimeoutMs, caller);
    const waiter = new Waiter<RenewalOutcome>(startedMs, untilMs);
    const ticket = this.renewals.nextTicket;
    this.renewals.add(waiter);
    const ask = (): void =>
      this.deps.driver.push({ type: "renewLease", ticket, lease: id, arrivedMs: startedMs, untilMs });
    if (sleep === undefined) ask();
    else void sleep.then(ask);
    return waiter;
  }

  /** Sleeps if a failpoint asks for it, before the keep-alive of an existing lease. */
  private sleepBefore(id: LeaseId): Promise<void> | undefined {
    if (failpoints.beforeCheckpointInLeaseRenew === undefined) return undefined;
    const { leases } = this.deps.core.state;
    const renewsHere = leases.countdowns.leading && leases.find(id) !== undefined;
    return renewsHere ? sleepAt("beforeCheckpointInLeaseRenew") : undefined;
  }

  private askLeader<Answer>(
    deadline: Deadline,
    ask: (leader: MemberId, timeoutMs: number) => PromiseLike<Answer | "notLeader">,
  ): Promise<Answer> {
    const { leaders, clock } = this.deps;
    return askLeader(deadline, ask, { leaders, clock, isStopped: () => this.stopped });
  }
}

function* sortedKeys({ state }: PartContext<"core">["core"], id: LeaseId): Steps<IndexedKeys | "gone"> {
  return state.leases.find(id) === undefined ? "gone" : yield* state.mvcc.keysOf(id).sorted();
}

/** Returns the keys in their order. */
function* encodeKeys(keys: IndexedKeys): Steps<readonly Uint8Array[]> {
  const encoded: Uint8Array[] = [];
  for (const key of yield* keys.sorted()) {
    encoded.push(latin1ToBytes(key));
    if (encoded.length % limits.sliceKeysMax === 0) yield;
  }
  return encoded;
}

interface ListedLease {
  readonly id: LeaseId;
  readonly leftMs: number;
}

/** See `Leases.list`. A lease that is granted or ends meanwhile may be in the list or not. */
function* listLeases(leases: LeaseTable, nowMs: number): Steps<readonly LeaseId[]> {
  const sort = new StepSort<ListedLease>({
    compare: (a, b) => a.leftMs - b.leftMs || (a.id < b.id ? -1 : 1),
    itemsMax: Number.POSITIVE_INFINITY,
  });
  let run: ListedLease[] = [];
  for (const lease of leases.all()) {
    run.push({ id: lease.id, leftMs: leases.countdowns.remainingMs(lease, nowMs) ?? 0 });
    if (run.length < limits.sliceKeysMax) continue;
    yield* sort.add(run);
    run = [];
    yield;
  }
  yield* sort.add(run);
  return (yield* sort.finish()).map(({ id }) => id);
}
