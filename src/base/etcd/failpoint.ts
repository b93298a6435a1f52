/**
 * Failpoints: named places in the code where a test can make the process crash, sleep or fail. Tests set them with etcd's
 * gofail protocol. A failpoint that is not set costs one property read: `failpoints.walBeforeSync?.()`.
 *
 * Their names and places are etcd's. Those around raft wrap its ports (member/failpoints.ts). The others stand between two steps of one
 * call, where no wrapper sees them: after the write to the log and before its sync, or within a flush of the store.
 *
 * A `sleep` blocks only its own work in disk I/O, compaction and defragmentation, and at `raftBeforeSave`, `raftAfterSave`,
 * `beforeApplyOneEntryNormal`, `beforeCheckpointInLeaseRenew` and `beforeSendWatchResponse`. These differ from etcd's:
 *
 * - `raftBeforeWALSaveSnaphot`: the store is durable, and the log has no snapshot record yet.
 * - `beforeApplyOneEntryNormal`: once for all entries that were committed together.
 * - `beforeServeHTTPLeaseRenew`: once for all keep-alives that arrived together from another member.
 * - `raftBeforeAdvance`: right after `raftAfterSave`, before responses are sent to other members.
 * - `afterIsMemberExist` is missing, because there is no such step.
 */
export const failpointNames = [
  "raftBeforeSave",
  "walBeforeSync",
  "walAfterSync",
  "raftAfterSave",
  "raftBeforeLeaderSend",
  "raftBeforeFollowerSend",
  "raftBeforeSaveSnap",
  "raftBeforeWALSaveSnaphot",
  "raftAfterSaveSnap",
  "raftBeforeApplySnap",
  "raftAfterApplySnap",
  "raftAfterWALRelease",
  "raftBeforeAdvance",
  "raftDropHeartbeat",
  "applyBeforeOpenSnapshot",
  "applyAfterOpenSnapshot",
  "beforeApplyOneEntryNormal",
  "beforeApplyOneConfChange",
  "beforePublishing",
  "beforeCommit",
  "afterCommit",
  "beforeStartDBTxn",
  "afterStartDBTxn",
  "commitBeforePreCommitHook",
  "commitAfterPreCommitHook",
  "beforeWritebackBuf",
  "afterWritebackBuf",
  "compactBeforeCommitScheduledCompact",
  "compactAfterCommitScheduledCompact",
  "compactAfterAcquiredBatchTxLock",
  "compactBeforeCommitBatch",
  "compactAfterCommitBatch",
  "compactBeforeSetFinishedCompact",
  "compactAfterSetFinishedCompact",
  "defragBeforeCopy",
  "defragOpenFileError",
  "defragdbFail",
  "defragBeforeRename",
  "beforeSendWatchResponse",
  "beforeRangeStreamChunk",
  "beforeCheckpointInLeaseRenew",
  "beforeServeHTTPLeaseRenew",
  "beforeLookupWhenLeaseTimeToLive",
  "beforeLookupWhenForwardLeaseTimeToLive",
] as const;

export type FailpointName = (typeof failpointNames)[number];

/** Called by a failpoint that sleeps. The promise resolves at the end of the sleep. */
export type SleepHandler = (over: Promise<void>) => void;

/**
 * Runs when the code reaches the failpoint. It can throw, stop the process, or block the thread to sleep. Asynchronous
 * code passes `onSleep`; then the failpoint calls it instead of blocking. Returns the value of a `return` term.
 */
export type FailpointAction = (onSleep?: SleepHandler) => string | undefined;

/** Set by extensions/failpoints/failpoints.ts, from GOFAIL_FAILPOINTS and GOFAIL_HTTP, and by the simulator. */
export const failpoints: { [Name in FailpointName]?: FailpointAction | undefined } = {};

/** Reaches a failpoint in asynchronous code. Returns a promise for the end of the sleep, or undefined if the failpoint does not sleep. */
export function sleepAt(name: FailpointName): Promise<void> | undefined {
  const action = failpoints[name];
  return action === undefined ? undefined : reach(action);
}

function reach(action: FailpointAction): Promise<void> | undefined {
  let sleep: Promise<void> | undefined;
  action((over) => {
    sleep = over;
  });
  return sleep;
}
