/** What a turn can bring. A part says which news it listens for (`Driver.on`), so that it does not run only to learn that nothing has changed. */
import type { Effects } from "../core/member/events.js";

/** Bits, which can be combined. */
export const News = {
  /** Every turn. */
  Turn: 1,
  Messages: 2,
  Notices: 4,
  /** A new commit index counts too. */
  Appends: 8,
  /** See `Effects.isApplying`. */
  State: 16,
  Reads: 32,
  Renewals: 64,
  Leader: 128,
  Members: 256,
  /** A compaction of the log or of the store is due, or a snapshot must be sent. */
  Upkeep: 512,
} as const;

export function newsOf(effects: Effects): number {
  const { messages, notices, appends, reads, renewals, snapshotMessages } = effects;
  const needsUpkeep =
    effects.logCompactionDue || effects.trimDue || effects.compactionDue || snapshotMessages.length > 0;
  return (
    News.Turn |
    (messages.length > 0 ? News.Messages : 0) |
    (notices.length > 0 ? News.Notices : 0) |
    (appends.length > 0 ? News.Appends : 0) |
    (effects.isApplying ? News.State : 0) |
    (reads.length > 0 ? News.Reads : 0) |
    (renewals.length > 0 ? News.Renewals : 0) |
    (effects.leaderChanged ? News.Leader : 0) |
    (effects.membershipChanged ? News.Members : 0) |
    (needsUpkeep ? News.Upkeep : 0)
  );
}
