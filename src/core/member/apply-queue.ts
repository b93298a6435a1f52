/**
 * Applies committed entries in the order of the log. They come in pages, and each page becomes durable as a whole, unless it fills the store's memory.
 *
 * A long entry is applied before it is committed: once a quorum has it, the leader holds it back until it is prepared. So reads
 * do not wait for it. Where a member is late, or after a change of leader, its steps run after the commit.
 *
 * One turn does a few milliseconds of this work. A long entry takes several turns, one step in each. Until it is complete,
 * `appliedIndex` names the entry before it, and later entries wait. So it is with an entry that waits for values from the disk.
 *
 * Invariant: nothing is applied or prepared while a snapshot is being installed. That begins when Raft accepts the snapshot and takes its
 * configuration, which is before `drop`.
 */

import { assert } from "../../base/assert.js";
import type { Wait } from "../../base/async/steps.js";
import type { Index, Term } from "../../base/brand.js";
import { limits } from "../../base/limits.js";
import type { MemoryShares } from "../../memory/port.js";
import {
  type AppliedRequest,
  type ApplyObserver,
  type HasWaitingClient,
  LongEntry,
} from "../apply/applier.js";
import type { AppliedPosition } from "../ports/revision-store.js";
import type { StorageApplyMessage } from "../raft/message.js";
import type { RaftNode } from "../raft/node.js";
import { type Entry, EntryType } from "../raft/types.js";
import { applyConfChangeEntry } from "./conf-changes.js";
import type { Effects } from "./events.js";
import { FetchAhead } from "./fetch-ahead.js";
import type { ReplicatedState } from "./replicated-state.js";

export interface ApplyQueueDeps {
  readonly shares: Pick<MemoryShares, "pendingRevisionBytesMax">;
  readonly raft: RaftNode;
  readonly observer: ApplyObserver;
  /** False while committed entries must wait (member/failpoints.ts); asked once for each page of them. */
  readonly mayApply: () => boolean;
  readonly awaited: HasWaitingClient;
  readonly state: () => ReplicatedState;
  readonly entryApplied: (entry: Entry) => void;
}

/** Entries that one turn may apply. Together with the byte bound of raft's pages this is below 10 ms of work. */
const entriesPerTurnMax = 5_000;

export class ApplyQueue {
  private readonly pages: StorageApplyMessage[] = [];
  /** Entries of the first page that are applied. */
  private done = 0;
  /** The next entry, of which some steps have run. */
  private long: LongEntry | undefined;
  /** An entry up to here need not be prepared any more. */
  private preparedIndex: Index = 0;
  private entriesLeft = 0;
  /** The value of `OperationCounts.keysTouched` at which the current step ends. */
  private keysTouchedMax = 0;
  private isPaused = false;
  private readonly ahead: FetchAhead;
  /** What the next entry waited for at the last tick, and for how many ticks it had. */
  private waited: { readonly wait: Wait | undefined; ticks: number } = { wait: undefined, ticks: 0 };

  /** Index of the last entry that reads can see. */
  appliedIndex: Index;
  /** Term of the last page. */
  appliedTerm: Term;

  constructor(
    applied: AppliedPosition,
    private readonly deps: ApplyQueueDeps,
  ) {
    this.ahead = new FetchAhead(deps);
    this.appliedIndex = applied.index;
    this.appliedTerm = applied.term;
  }

  get isEmpty(): boolean {
    return this.pages.length === 0;
  }

  /** True if the next turn can continue. While `mayApply` is false, the driver runs another turn when it is over. */
  get wantsTurn(): boolean {
    return (this.hasRoom && !this.isPaused) || this.canPrepare;
  }

  /** The values that the next entry waits for. It needs a turn when they are there. */
  private get waitsFor(): Wait | undefined {
    const wait = this.long?.waitsFor;
    return wait?.isOver === false ? wait : undefined;
  }

  /** True if the leader holds the next entry back, and this member has not prepared it. */
  get canPrepare(): boolean {
    const { committed, decided } = this.deps.raft.state.log;
    const next = this.appliedIndex + 1;
    return this.isEmpty && committed < next && decided >= next && !this.isPrepared(next) && this.mayStep;
  }

  /**
   * True while one fetch has taken an election timeout. A leader then holds no entry back: all writes would wait for its disk, and no member
   * would be ahead to show that it lags.
   */
  get isStalled(): boolean {
    const { wait, ticks } = this.waited;
    return ticks >= this.deps.raft.state.config.electionTicks && wait === this.waitsFor;
  }

  tick(): void {
    const wait = this.waitsFor;
    if (wait !== this.waited.wait) this.waited = { wait, ticks: 0 };
    if (wait !== undefined) this.waited.ticks++;
  }

  isPrepared(index: Index): boolean {
    return index <= this.preparedIndex;
  }

  /**
   * Runs a step of the next entry, which the leader holds back. All members do that at the same time, and none shows anything of
   * it before it is committed. Returns true if it is ready now.
   */
  prepare(effects: Effects): boolean {
    if (!this.canPrepare) return false;
    const { type, data, index } = this.deps.raft.state.log.entry(this.appliedIndex + 1);
    if (this.long === undefined && type === EntryType.Normal) {
      this.deps.observer.begin();
      this.long = this.deps.state().applier.prepare(data, index, this.deps.awaited);
    }
    this.long?.prepare();
    effects.waitsFor = this.waitsFor;
    if (this.long?.isComplete === false) return false;
    this.preparedIndex = index;
    return true;
  }

  add(page: StorageApplyMessage): void {
    this.pages.push(page);
  }

  /** A snapshot replaces the entries that wait, and the one that is half applied: it holds their effects. */
  drop(): void {
    this.done = 0;
    this.long = undefined;
    this.preparedIndex = 0;
    for (const page of this.pages.splice(0)) this.respond(page);
  }

  /** Continues after an installed snapshot. */
  restart({ index, term }: AppliedPosition): void {
    assert(index > this.appliedIndex, "a snapshot that is installed is ahead of what was applied");
    assert(this.isEmpty && !this.isInPage, "no entry from before a snapshot is left to apply");
    this.appliedIndex = index;
    this.appliedTerm = term;
  }

  beginTurn(): void {
    this.entriesLeft = entriesPerTurnMax;
    this.keysTouchedMax = this.keysTouched + limits.applyStepKeys;
  }

  /** Applies what this turn still may. Returns false if that is all for this turn. */
  apply(effects: Effects): boolean {
    this.isPaused = false;
    effects.isApplying ||= !this.isEmpty;
    while (this.entriesLeft > 0 && this.hasRoom) {
      this.isPaused = !this.isInPage && !this.deps.mayApply();
      if (this.isPaused) break;
      if (this.applyPage(this.pages[0]!, effects)) this.endPage(effects);
    }
    if (!this.isInstalling) this.ahead.advance(this.appliedIndex);
    effects.waitsFor = this.waitsFor;
    return this.entriesLeft > 0;
  }

  private get mayStep(): boolean {
    return !this.isInstalling && this.waitsFor === undefined;
  }

  private get isInPage(): boolean {
    return this.done > 0 || this.long !== undefined;
  }

  private get isInstalling(): boolean {
    return this.deps.raft.state.log.memory.installing !== undefined;
  }

  private get isStoreFull(): boolean {
    return this.deps.state().records.pendingBytes > this.deps.shares.pendingRevisionBytesMax;
  }

  /** The store can write only what is sealed, so work that is not needs no room. */
  private get hasRoom(): boolean {
    if (this.isEmpty) return false;
    const isUnsealed =
      this.long !== undefined || (this.done > 0 && this.deps.state().sealedIndex < this.appliedIndex);
    return this.mayStep && (isUnsealed || !this.isStoreFull);
  }

  private get keysTouched(): number {
    return this.deps.state().mvcc.counts.keysTouched;
  }

  private applyPage({ entries }: StorageApplyMessage, effects: Effects): boolean {
    // The time of a long entry counts from its first step.
    if (this.long === undefined) this.deps.observer.begin();
    for (; this.done < entries.length && this.entriesLeft > 0; this.done++) {
      const entry = entries[this.done]!;
      if (!this.applyEntry(entry, effects)) {
        effects.replacement = this.deps.state().replication.replacement;
        if (effects.replacement !== undefined) this.sealUpTo(entries[this.done - 1]);
        return false;
      }
      this.appliedIndex = entry.index;
      this.deps.entryApplied(entry);
      this.entriesLeft = this.keysTouched < this.keysTouchedMax ? this.entriesLeft - 1 : 0;
      // Short entries can write much, so a page may have to wait for the store in its middle.
      if (!this.isStoreFull) continue;
      this.seal(entry, effects);
      this.entriesLeft = 0;
    }
    return this.done === entries.length;
  }

  /**
   * Another store replaces this one. It has the effects of exactly these entries, which no member may apply to it again after a
   * crash.
   */
  private sealUpTo(last: Entry | undefined): void {
    const state = this.deps.state();
    if (last !== undefined && last.index > state.sealedIndex)
      state.seal({ index: last.index, term: last.term });
  }

  /** Returns false if the entry needs another turn. */
  private applyEntry(entry: Entry, effects: Effects): boolean {
    assert(entry.index === this.appliedIndex + 1, "entries are applied once each, in order");
    const { raft, observer } = this.deps;
    if (entry.type !== EntryType.Normal) {
      effects.applied.push(applyConfChangeEntry(entry, raft, this.deps.state()));
      effects.membershipChanged = true;
      observer.begin();
      return true;
    }
    const applied = this.stepOf(entry);
    if (applied instanceof LongEntry) {
      this.long = applied;
      if (applied.waitsFor !== undefined) this.ahead.missed(entry.index);
      this.entriesLeft = 0;
      return false;
    }
    this.long = undefined;
    if (applied === undefined) return true;
    effects.applied.push(applied);
    observer.applied(applied);
    return true;
  }

  private stepOf({ data, index }: Entry): AppliedRequest | LongEntry | undefined {
    const { long } = this;
    return long === undefined
      ? this.deps.state().applier.begin(data, index, this.deps.awaited)
      : (long.step() ?? long);
  }

  private seal({ index, term }: Entry, effects: Effects): void {
    const state = this.deps.state();
    if (state.hasUnsealedCompaction) effects.compactionDue = true;
    state.seal({ index, term });
  }

  private endPage(effects: Effects): void {
    const page = this.pages.shift()!;
    this.done = 0;
    const last = page.entries.at(-1);
    if (last !== undefined) {
      const { term } = last;
      this.seal(last, effects);
      if (term > this.appliedTerm) effects.termBegun = term;
      this.appliedTerm = term;
    }
    this.respond(page);
  }

  private respond({ responses }: StorageApplyMessage): void {
    for (const response of responses) this.deps.raft.step(response);
  }
}
