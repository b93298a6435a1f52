/**
 * Raft consensus for one member. Events come in through the methods; `ready` hands out the resulting work. This
 * module has no clock, disk or network, and its only random source is the one in the config.
 *
 * How to use it: fill a `MemoryLog` with the recovered state and create a `RaftNode`. After each event, call `ready`
 * as long as `hasReady` is true, and send or carry out its messages. When a committed membership change is applied, call
 * `applyConfChange` before the entries after it are applied.
 *
 * docs/internals/raft.md explains our choices, and each departure from the thesis.
 *
 * Caveat: time is counted in ticks, so the owner's clock decides how long `electionTicks` last.
 */

import { assert } from "../../base/assert.js";
import type { MemberId, Term } from "../../base/brand.js";
import { type ConfChange, type ConfChangeV2, toConfChangeV2 } from "./changes/conf-change.js";
import { applyConfChange, restoreConfiguration } from "./changes/put-in-force.js";
import { encodeConfChange, encodeConfChangeV2 } from "./codec.js";
import { checkConfig, type RaftConfig } from "./config.js";
import { startElection } from "./election.js";
import { commitDecided, sendTimeoutNow } from "./leader-answers.js";
import { takesConfChange } from "./leader-proposals.js";
import { isResponseType, type Message, noMember, type Proposal } from "./message.js";
import { buildReady, hasReady, type LastReadyState, type Ready } from "./ready.js";
import { type ProposeOutcome, RaftState } from "./state.js";
import { step, tick } from "./step.js";
import type { Progress } from "./tracker/progress.js";
import { becomeFollower } from "./transitions.js";
import { type ConfState, EntryType } from "./types.js";

export type StepOutcome =
  | ProposeOutcome
  /** The message was ignored: a response from a non-member. */
  | { readonly kind: "refused" };

export class RaftNode {
  /** Read-only for callers; only the methods of this class may change it. */
  readonly state: RaftState;
  private handedOut: LastReadyState;

  constructor(config: RaftConfig) {
    checkConfig(config);
    const state = new RaftState(config);
    this.state = state;
    const { hardState, confState } = config.log.initialState();
    restoreConfiguration(state, confState);
    const { log } = state;
    // The commit index is stored without a sync, so after a crash it may be older than the store's applied index.
    // Every applied entry was committed, so the largest of these indexes is safe.
    const commit = Math.max(hardState.commit, config.applied, log.committed);
    assert(
      hardState.commit === 0 || hardState.commit >= log.committed,
      "the log is compacted at most up to the commit index",
    );
    assert(commit <= log.lastIndex(), "all committed and applied entries are in the stored log");
    log.committed = commit;
    state.term = hardState.term;
    state.vote = hardState.vote;
    if (config.applied > 0) log.appliedTo(config.applied, 0);
    becomeFollower(state, state.term, noMember);
    this.handedOut = { softState: state.softState, hardState: state.hardState };
  }

  /** Advances the time by one tick. */
  tick(): void {
    tick(this.state);
  }

  /** Starts an election now, if this member may. */
  campaign(): void {
    startElection(this.state);
  }

  /** Moves a cluster that is below `term` beyond it. A leader is elected again at once; any other member causes an ordinary election. */
  raiseTerm(term: Term): void {
    const { role } = this.state;
    if (this.state.term >= term) return;
    becomeFollower(this.state, term, noMember);
    if (role === "leader") startElection(this.state, "transfer");
  }

  /**
   * Proposes an entry for each item of `data` (at least one). The leader appends all of them in a row, or none. A follower
   * forwards them to the leader; `accepted` then only means that they were sent.
   */
  propose(data: readonly Uint8Array[]): ProposeOutcome {
    assert(data.length > 0, "a proposal has at least one entry");
    return this.proposeEntries(data.map((each) => ({ type: EntryType.Normal, data: each })));
  }

  /** Proposes a membership change. If it does not fit the current configuration, an empty entry is appended instead. */
  proposeConfChange(change: ConfChange | ConfChangeV2): ProposeOutcome {
    return this.proposeEntries([
      change.version === 1
        ? { type: EntryType.ConfChange, data: encodeConfChange(change) }
        : { type: EntryType.ConfChangeV2, data: encodeConfChangeV2(change) },
    ]);
  }

  /** True if a membership change can be proposed now: this member leads, and no earlier change is under way. */
  get takesConfChange(): boolean {
    return takesConfChange(this.state);
  }

  private proposeEntries(entries: readonly Proposal[]): ProposeOutcome {
    const { id } = this.state;
    return step(this.state, { type: "MsgProp", to: id, from: id, term: 0, entries });
  }

  /** The entry for which `mayCommit` returned false may be committed now. */
  commitHeld(): void {
    if (this.state.role === "leader") commitDecided(this.state);
  }

  /**
   * Puts a committed membership change in force. An owner that refused the change passes one with node id 0 instead.
   * Errors: ConfChangeError when the change does not fit the configuration. The change is committed, so the member
   * cannot continue after this error.
   */
  applyConfChange(change: ConfChange | ConfChangeV2): ConfState {
    return applyConfChange(this.state, toConfChangeV2(change));
  }

  /** Handles a message from a peer, or the response to a storage message. */
  step(message: Message): StepOutcome {
    if (isResponseType(message.type) && !this.state.tracker.progress.has(message.from))
      return { kind: "refused" };
    return step(this.state, message);
  }

  /**
   * Requests a read index: once that index is applied, a local read is linearizable. The answer is a `ReadState`
   * with the same context. The request can get lost; the caller then repeats it with a new context.
   */
  readIndex(context: Uint8Array): void {
    step(this.state, { type: "MsgReadIndex", to: this.state.id, from: noMember, term: 0, context });
  }

  /** Asks the current leader (this member or another) to transfer leadership to `target`. */
  transferLeadership(target: MemberId): void {
    step(this.state, { type: "MsgTransferLeader", to: this.state.id, from: target, term: 0 });
  }

  /** Lets the transferee campaign although it lacks entries. It wins only if none of those is committed. */
  forceTransfer(): void {
    const { state } = this;
    if (state.role === "leader" && state.leadership.transferee !== noMember) sendTimeoutNow(state);
  }

  /** Ends the leader's lease early, so that this follower can vote. */
  forgetLeader(): void {
    const { state } = this;
    if (state.role !== "follower") return;
    state.trace(() => `forgets its leader at term ${state.term}`);
    state.leader = noMember;
  }

  /** Reports that the last messages to `id` were probably lost. */
  reportUnreachable(id: MemberId): void {
    const progress = this.progressAtLeader(id);
    if (progress?.state === "replicate") progress.becomeProbe();
  }

  /** Reports whether a snapshot reached `id`. Without this report, replication to `id` may wait forever. */
  reportSnapshot(id: MemberId, arrived: boolean): void {
    const progress = this.progressAtLeader(id);
    if (progress?.state !== "snapshot") return;
    // After a loss, probe from `match`, not from the end of the lost snapshot.
    if (!arrived) progress.pendingSnapshot = 0;
    progress.becomeProbe();
    // If it arrived, the member acknowledges it once it is installed. If it was lost, the next heartbeat's response
    // triggers another attempt.
    progress.appendPaused = true;
  }

  private progressAtLeader(id: MemberId): Progress | undefined {
    const { role, tracker } = this.state;
    return role === "leader" ? tracker.progress.get(id) : undefined;
  }

  /** True when `ready` would return work. */
  hasReady(): boolean {
    return hasReady(this.state, this.handedOut);
  }

  /** The next work to do. */
  ready(): Ready {
    const { ready, handedOut } = buildReady(this.state, this.handedOut);
    this.handedOut = handedOut;
    return ready;
  }
}
