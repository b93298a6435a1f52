/**
 * A cluster's stored replication role, and the log entries that change it. A standby replicates a primary and can replace it.
 *
 * The standby's leader reads the primary's log, and copies each entry that concerns the store into its own log. All members of the standby
 * apply it with the code that applied it there (applier.ts), so revisions, versions, leases, users and hashes are the same. Each such
 * entry names the one before it, so it takes effect once and in order, whoever repeats it.
 *
 * If the primary no longer has the next entry, the standby fetches what its store lacks (taken-store.ts). If that is not enough, it does a
 * full resync: its members get a new store beside the one in use, and one entry switches all of them (member/switch-store.ts).
 *
 * Example: a standby has entry 7 of the primary. Entries 8 (a new leader) and 9 (a member's name) do not concern the store. So the next
 * one in the standby's log is "10, after 7".
 *
 * **A revision has one meaning for ever.** A failover skips all revisions that the old primary may have given to lost writes (mvcc/gaps.ts).
 */
import { assert } from "../../base/assert.js";
import type { EpochMs, Index, Revision } from "../../base/brand.js";
import type { StoreError } from "../../base/etcd/errors.js";
import type { Steps } from "../../base/steps.js";
import type {
  FollowBegun,
  FollowedCluster,
  FollowedEntry,
  GivenUpWrites,
  HandOver,
  PlaceEntry,
  Promotion,
  SiteEntry,
  StandbyEntry,
  StandbyTakeHead,
} from "../../gen/quorate.js";
import { branch, gapsIn, isNamed, named, newTimeline, type Timeline } from "../timeline/history.js";
import { notDecided, otherHandOver, writesElsewhere } from "./elsewhere.js";
import { changesStore } from "./request-table.js";
import type { ApplyResult } from "./result.js";
import {
  afterHandOver,
  decodeStandbyRecord,
  encodeStandbyRecord,
  handOverIn,
  type LogPosition,
  logPositionIn,
  type Role,
  type StandbyRecord,
  standbyKey,
  withoutSite,
  withSite,
} from "./standby-record.js";
import { copyRecords, copyRevisions, endTake, type StandbyDeps } from "./taken-store.js";

/** An entry of the primary that is to be applied now. */
export interface EntryToApply {
  readonly index: Index;
  readonly data: Uint8Array;
}

/** The store that is to replace this one: one that the members have got, or an empty one. */
export type Replacement = { readonly id: string; readonly head: StandbyTakeHead } | "empty";

const nowhere: LogPosition = { index: 0, term: 0, timeMs: 0 };

export class Standby {
  /** Replaced at each change, never modified. */
  record: StandbyRecord;
  /** Set until another store has replaced this one (member/switch-store.ts). The next entries wait meanwhile. */
  replacement: Replacement | undefined;
  /**
   * True while this member knows that the stored role is current. After a start or a long time without a leader, the standby may have been
   * promoted without its knowledge (extras/standby/verification.ts).
   */
  isSettled = false;
  /** Since the start of this member. */
  private readonly arrivals = new Map<string, number>();

  constructor(private readonly deps: StandbyDeps) {
    this.record = decodeStandbyRecord(deps.records.getState(standbyKey));
    deps.store.leaveOut(gapsIn(this.histories));
  }

  get role(): Role {
    return this.record.role;
  }

  /** True if this cluster follows another one. */
  get follows(): boolean {
    return this.following !== undefined;
  }

  /** True if the writes belong to another cluster. */
  get isClosed(): boolean {
    return this.follows || this.isHandedOver;
  }

  /** True while the store is incomplete and cannot be read. */
  get isPartial(): boolean {
    return this.role.kind === "syncing";
  }

  get isHandedOver(): boolean {
    return this.role.kind === "demoted";
  }

  /** Client URLs of the primary, if that is another cluster. */
  get others(): readonly string[] {
    return this.record.others;
  }

  /** The store's timelines, oldest first; none until the first one is named. */
  get histories(): readonly Timeline[] {
    return this.record.histories;
  }

  /** Of the store: reads before it fail. A standby must have the same as the primary. */
  get compactedRevision(): Revision {
    return this.deps.store.compactedRevision;
  }

  get logPosition(): LogPosition {
    return this.following?.logPosition ?? nowhere;
  }

  get givenUp(): GivenUpWrites | undefined {
    return this.record.givenUp;
  }

  get switchedTo(): string {
    return this.record.switchedTo;
  }

  /** The other sites: standbys that this cluster has had, and primaries that it has followed. */
  get relatives(): readonly FollowedCluster[] {
    return this.record.relatives;
  }

  /**
   * `awaited`: the cluster that this one may be about to follow. Errors for a request that would change the store: FailedPrecondition
   * while another cluster is the primary, Unavailable while this one does not know it yet.
   */
  checkOpen(field: number, body: Uint8Array, awaited?: readonly string[]): void {
    if ((!this.isClosed && awaited === undefined) || !changesStore(field, body)) return;
    throw this.elsewhere(awaited);
  }

  /** The error for a request that another cluster must answer, or may have to: `awaited`, as of `checkOpen`. */
  elsewhere(awaited?: readonly string[]): StoreError {
    return awaited === undefined || this.isClosed ? writesElsewhere(this) : notDecided(awaited);
  }

  /** How often a standby has begun to read from any member. So each of them knows whether it continued at another one. */
  arrivalsOf(endpoints: readonly string[]): number {
    return this.arrivals.get(endpoints.join()) ?? 0;
  }

  /** Waits until another store has replaced this one. That one has another object of this class. */
  private *replace(replacement: Replacement): Steps<ApplyResult> {
    this.replacement = replacement;
    while (this.replacement !== undefined) yield;
    yield "complete";
    return { kind: "done" };
  }

  /** The record for the store that replaces this one. */
  recordAfter(replacement: Replacement, givenUp: GivenUpWrites | undefined): Uint8Array {
    const common = { begunMs: this.following?.begunMs ?? 0, nextPart: 0n };
    if (replacement === "empty") {
      const role = { kind: "syncing", logPosition: nowhere, primaryHandOver: undefined, ...common } as const;
      return encodeStandbyRecord({ ...this.record, role });
    }
    const { id, head } = replacement;
    const primaryHandOver = handOverIn(head);
    const role = { kind: "standby", logPosition: logPositionIn(head), primaryHandOver, ...common } as const;
    const { histories } = head;
    return encodeStandbyRecord({
      ...this.record,
      ...{ role, histories, switchedTo: id, givenUp: givenUp ?? this.givenUp },
    });
  }

  /**
   * Applies an entry about the standby. Returns the entry of the primary that it has, if that is to be applied now, or the steps of a
   * long one. Errors: FailedPrecondition for a switchover that has ended.
   */
  apply({ step }: StandbyEntry): EntryToApply | Steps<ApplyResult> | undefined {
    switch (step?.$case) {
      case "followed":
        return this.follow(step.value);
      case "takeBegun":
        this.beginTake(step.value);
        break;
      case "records":
        if (this.isNextPart(step.value)) copyRecords(step.value, this.deps);
        break;
      case "revisions":
        if (this.isNextPart(step.value)) copyRevisions(step.value, this.deps);
        break;
      case "taken":
        if (step.value.firstPart === this.following?.nextPart) this.endTake(step.value);
        break;
      case "came":
        this.welcome(step.value);
        break;
      case "promotion":
        this.promote(step.value);
        break;
      case "handOver":
        this.handOver(step.value);
        break;
      case "followedCluster":
        if (this.follows) this.keep({ others: step.value.endpoints });
        break;
      case "storeCleared":
        return this.replace("empty");
    }
    return undefined;
  }

  /** The same for the entries of feature version 3. */
  applyPlace({ step }: PlaceEntry): Steps<ApplyResult> | undefined {
    switch (step?.$case) {
      case "followBegun":
        this.beginToFollow(step.value);
        break;
      case "promotion":
        this.promote(step.value);
        break;
      case "storeSwitched": {
        const { id, head } = step.value;
        // It was promoted meanwhile, or a crash came after the switch.
        if (!this.follows || id === this.switchedTo) break;
        assert(head !== undefined, "a new store says where it comes from");
        return this.replace({ id, head });
      }
    }
    return undefined;
  }

  /** The same for the entries of feature version 4. */
  applySite({ step }: SiteEntry): void {
    if (step?.$case === "forgotten") this.keep({ relatives: withoutSite(this.relatives, step.value) });
    else if (step !== undefined && !this.isClosed && this.deps.store.revision <= step.value.divergedRevision)
      this.startTimeline({ ...step.value, isPractice: false }, 0);
  }

  /** True for a request in the log of the primary that was refused there. */
  wasRefused(field: number, body: Uint8Array): boolean {
    return this.following?.primaryHandOver !== undefined && changesStore(field, body);
  }

  /** The primary was demoted, or accepts writes again. Errors: as there. */
  followHandOver({ step }: StandbyEntry): void {
    if (step?.$case !== "handOver" || this.following === undefined) return;
    this.checkTimeline(step.value);
    const primaryHandOver = afterHandOver(this.following.primaryHandOver, step.value);
    this.keep({ role: { ...this.following, primaryHandOver } });
  }

  private get following() {
    const { role } = this.record;
    return role.kind === "syncing" || role.kind === "standby" ? role : undefined;
  }

  private welcome({ history, endpoints }: { readonly history: string; readonly endpoints: string[] }): void {
    if (!isNamed(this.histories)) this.keep({ histories: named(this.histories, history) });
    if (endpoints.length === 0) return;
    this.arrivals.set(endpoints.join(), this.arrivalsOf(endpoints) + 1);
    this.keep({ relatives: withSite(this.relatives, endpoints) });
  }

  private beginToFollow({ endpoints, atMs, isNew }: FollowBegun): void {
    const isEmpty = this.deps.store.revision === 1 && this.histories.length === 0;
    if (this.follows) this.keep({ others: endpoints });
    else if (isEmpty || !isNew) {
      const kind = isEmpty ? "syncing" : "standby";
      const { role: before } = this;
      // It lacks everything since then.
      const sinceMs = before.kind === "demoted" ? before.sinceMs : 0;
      const role = {
        kind,
        logPosition: nowhere,
        begunMs: Math.min(sinceMs || Number(atMs), Number(atMs)),
        nextPart: 0n,
        primaryHandOver: undefined,
      } as const;
      this.keep({ role, others: endpoints });
    }
  }

  /** Errors: FailedPrecondition in a cluster that has begun to follow another one meanwhile, and for a switchover that has ended. */
  private handOver(value: HandOver): void {
    if (this.follows) throw writesElsewhere(this);
    this.checkTimeline(value);
    const { role } = this;
    const before = role.kind === "demoted" ? role : undefined;
    const after = afterHandOver(before, value);
    const sinceMs = before?.sinceMs || Number(value.atMs);
    if (after !== undefined)
      this.keep({ others: value.successors, role: { kind: "demoted", sinceMs, ...after } });
    else this.keep({ others: [], role: { kind: "writable" } });
  }

  /** Somebody may have promoted this cluster since a member has found that it was replaced. */
  private checkTimeline({ ofHistory }: HandOver): void {
    if (ofHistory !== "" && ofHistory !== this.histories.at(-1)?.id) throw otherHandOver(false);
  }

  private follow({ after, index, term, timeMs, data }: FollowedEntry): EntryToApply | undefined {
    const { following } = this;
    if (following === undefined || following.nextPart !== 0n || Number(after) !== following.logPosition.index)
      return undefined;
    const known = timeMs === 0n ? following.logPosition.timeMs : Number(timeMs);
    const logPosition = { index: Number(index), term: Number(term), timeMs: known };
    this.keep({ role: { ...following, logPosition } });
    return data.length === 0 ? undefined : { index: Number(index), data };
  }

  private beginTake({ histories, fromRevision, firstPart }: StandbyTakeHead): void {
    const isWhole = fromRevision === 0n;
    // The store may have changed since the primary was asked. An empty one has revision 1.
    if (this.deps.store.revision !== (isWhole ? 1 : Number(fromRevision))) return;
    // An attempt that continues with the part of an earlier one still has no older state to show.
    const kind = isWhole || this.isPartial ? "syncing" : "standby";
    const { begunMs = 0 } = this.following ?? {};
    const role = {
      kind,
      logPosition: nowhere,
      begunMs,
      nextPart: firstPart,
      primaryHandOver: undefined,
    } as const;
    this.keep({ histories, role });
    // Before the revisions after a gap come: a watch that has seen a lost one must not get them.
    this.deps.store.leaveOut(gapsIn(histories));
  }

  /** False for a part of an attempt that was given up. */
  private isNextPart({ part }: { readonly part: bigint }): boolean {
    const { following } = this;
    if (following === undefined || part !== following.nextPart || part === 0n) return false;
    this.keep({ role: { ...following, nextPart: part + 1n } });
    return true;
  }

  private endTake(head: StandbyTakeHead): void {
    endTake(head, this.deps);
    const { histories } = head;
    const { begunMs } = this.following!;
    this.keep({
      histories,
      role: {
        kind: "standby",
        logPosition: logPositionIn(head),
        begunMs,
        nextPart: 0n,
        primaryHandOver: handOverIn(head),
      },
    });
    this.deps.store.leaveOut(gapsIn(histories));
  }

  /** The old primary's timeline ends here. Leases get their full time, and alarms of its members go. */
  private promote(promotion: Promotion): void {
    const { leases, alarms, auth, usage } = this.deps;
    const { following, role } = this;
    // It resumes, and its successor may have accepted writes too.
    if (role.kind === "demoted") this.startTimeline(promotion, 0);
    if (following === undefined || this.isPartial) return;
    leases.forgetCheckpoints();
    // A part of newer records may have come already.
    if (following.nextPart !== 0n) {
      auth.reload();
      usage.reload();
      alarms.reload();
    }
    for (const alarm of alarms.list()) alarms.deactivate(alarm);
    this.startTimeline(promotion, following.logPosition.timeMs);
  }

  /** `endedMs`: of the last timeline; 0 if it is not known. */
  private startTimeline({ history, firstRevision, isPractice }: Promotion, endedMs: EpochMs): void {
    const { store } = this.deps;
    const lastRevision = store.revision;
    const first = Number(firstRevision) > lastRevision + 1 ? Number(firstRevision) : 0;
    const before = { timelines: this.histories, revision: lastRevision };
    const histories = branch(before, newTimeline(history, first), endedMs);
    if (isPractice) this.keep({ histories: [], role: { kind: "writable" }, others: [], relatives: [] });
    else {
      if (this.isClosed) this.keep({ relatives: withSite(this.relatives, this.others) });
      this.keep({ histories, role: { kind: "writable" }, others: [] });
    }
    store.leaveOut(gapsIn(histories));
    if (first !== 0) store.raise(first);
  }

  private keep(changes: Partial<StandbyRecord>): void {
    this.record = { ...this.record, ...changes };
    this.deps.records.setState(standbyKey, encodeStandbyRecord(this.record));
  }
}
