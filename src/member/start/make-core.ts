/** Makes the core of a member, and its raft, from what was loaded. */

import { limits } from "../../base/limits.js";
import { draw48Bits } from "../../base/prng.js";
import { MemberCore } from "../../core/member/core.js";
import type { CoreDeps } from "../../core/member/core-deps.js";
import { RaftNode } from "../../core/raft/node.js";
import { firstUnusedTerm } from "../../core/timelines/first-revision.js";
import { unpromotedId } from "../../core/timelines/precedence.js";
import { restoredTimelineEntry } from "../../core/timelines/timeline-start.js";
import { randomId } from "../cluster/timelines.js";
import type { MemberPorts } from "../ports.js";
import type { AssembleOptions, MemberIdentity } from "../settings.js";
import type { LoadedState } from "./load.js";

export function makeCore(
  options: AssembleOptions & MemberIdentity,
  { store, clock, random, logger, observer, memory: { shares } }: MemberPorts,
  { memoryLog, state }: LoadedState,
  asked: Pick<CoreDeps, "mayApply" | "awaited" | "carriesEntries" | "givenUp" | "admitAppend">,
): MemberCore {
  const { electionTicks } = options;
  const raft = new RaftNode({
    id: options.memberId,
    // Raft asks only when it gets an event, and those come through the core.
    mayCommit: (entry) => core.mayCommit(entry),
    electionTicks,
    log: memoryLog,
    applied: store.durableApplied.index,
    preVote: options.preVote,
    checkQuorum: true,
    stepDownOnRemoval: true,
    appendMessageBytesMax: limits.appendMessageBytesMax,
    committedBytesMax: limits.applyBatchBytesMax,
    shares,
    inflightMessagesMax: limits.inflightMessagesMax,
    unreceivedBytesMax: limits.unreceivedBytesMax,
    bindForwardedProposals: true,
    quietNotices: true,
    earlyCommit: true,
    // Until its timeline has an id, a restored cluster has the terms of a new one.
    termMin: () =>
      core.state.replication.timelines.at(-1)?.isProvisional ? firstUnusedTerm(clock.nowMs()) : 0,
    openingData: () => {
      const { replication, mvcc } = core.state;
      const history = { timelines: replication.timelines, revision: mvcc.revision };
      return restoredTimelineEntry(history, () => unpromotedId(randomId(random)), clock.nowMs());
    },
    random,
    trace: (text) => logger.info("raft", text),
  });
  const core: MemberCore = new MemberCore(
    {
      incarnation: draw48Bits(random),
      electionTimeoutMs: electionTicks * options.heartbeatMs,
      readRetryTicks: Math.max(2, Math.ceil(electionTicks / 2)),
      leaseCheckpoints: options.leaseCheckpoints,
      snapshotCount: options.snapshotCount,
      catchUpEntries: options.catchUpEntries,
      shares,
    },
    {
      raft,
      log: memoryLog,
      state,
      applyObserver: observer.apply,
      ...asked,
    },
  );
  return core;
}
