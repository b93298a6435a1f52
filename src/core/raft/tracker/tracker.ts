/** The current configuration, the progress of each of its members, and the votes of an election. */
import type { Index, MemberId } from "../../../base/brand.js";
import { jointCommittedIndex, jointVoteResult, type VoteResult } from "../quorum.js";
import { type ConfState, emptyConfState } from "../types.js";
import type { InflightLimits, Progress } from "./progress.js";

/** Each member's progress in ascending order of id, so that messages are always sent in the same order. */
export type ProgressMap = ReadonlyMap<MemberId, Progress>;

/** A configuration with the progress of its members, and of no others. */
export interface TrackedConfig {
  readonly config: ConfState;
  readonly progress: ProgressMap;
}

export class ProgressTracker implements TrackedConfig {
  config: ConfState = emptyConfState;
  progress: ProgressMap = new Map();
  private votes = new Map<MemberId, boolean>();
  private readonly acked = (id: MemberId): Index | undefined => this.progress.get(id)?.match;

  constructor(readonly inflightLimits: InflightLimits) {}

  adopt(tracked: TrackedConfig): void {
    this.config = tracked.config;
    this.progress = tracked.progress;
  }

  /** Replaces the progress of every member, as at the start of a term. */
  resetProgress(make: (id: MemberId, old: Progress) => Progress): void {
    this.progress = new Map([...this.progress].map(([id, old]) => [id, make(id, old)]));
  }

  /** True if there is only one voter, which then decides alone. */
  get isSingleton(): boolean {
    return this.config.voters.length === 1 && this.config.votersOutgoing.length === 0;
  }

  /** The largest index that a quorum of voters holds. */
  committed(): Index {
    return jointCommittedIndex(this.config, this.acked);
  }

  /** True if a quorum of voters responded since `recentActive` was last cleared. */
  quorumActive(): boolean {
    const votes = new Map<MemberId, boolean>();
    for (const [id, progress] of this.progress) if (!progress.isLearner) votes.set(id, progress.recentActive);
    return jointVoteResult(this.config, votes) === "won";
  }

  resetVotes(): void {
    this.votes = new Map();
  }

  /** Records the first vote of each member; later ones are ignored. */
  recordVote(id: MemberId, granted: boolean): void {
    if (!this.votes.has(id)) this.votes.set(id, granted);
  }

  tallyVotes(): { readonly granted: number; readonly rejected: number; readonly result: VoteResult } {
    let granted = 0;
    let rejected = 0;
    for (const [id, progress] of this.progress) {
      const vote = this.votes.get(id);
      if (progress.isLearner || vote === undefined) continue;
      if (vote) granted++;
      else rejected++;
    }
    return { granted, rejected, result: jointVoteResult(this.config, this.votes) };
  }
}
