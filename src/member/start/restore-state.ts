/** Builds the state in memory over a store, in one pass over its revisions. Logs the progress. */

import { inSteps } from "../../base/async/next-turn.js";
import type { AppliedFlags } from "../../core/apply/applied-flags.js";
import { AuthStore } from "../../core/auth/auth-store.js";
import type { Sessions } from "../../core/auth/sessions.js";
import { LeaseTable } from "../../core/lease/lease-table.js";
import {
  decodeNumber,
  finishedCompactionKey,
  ReplicatedState,
  revisionKey,
  scheduledCompactionKey,
} from "../../core/member/replicated-state.js";
import type { LeaseBook } from "../../core/mvcc/contract.js";
import { MvccStore } from "../../core/mvcc/store.js";
import type { RevisionStore } from "../../core/ports/revision-store.js";
import type { PartContext } from "../context.js";

const caller = "member/restore";
const progressIntervalMs = 1_000;

/** Errors: DamageError where a block of the store is damaged. */
export async function restoreState(
  store: RevisionStore,
  flags: AppliedFlags,
  deps: PartContext<"clock" | "logger" | "leaseMetrics"> & { readonly sessions: Sessions },
): Promise<ReplicatedState> {
  const leases = new LeaseTable({ records: store, metrics: deps.leaseMetrics });
  const mvcc = await restoreKeys(store, leases, deps);
  const auth = new AuthStore({ records: store, sessions: deps.sessions, shares: store.memory.shares });
  return new ReplicatedState(flags, { records: store, mvcc, leases, auth });
}

/** Builds the key index, and marks the dead revisions in the store. Errors: DamageError. */
export async function restoreKeys(
  store: RevisionStore,
  leases: LeaseBook,
  { clock, logger }: PartContext<"clock" | "logger">,
): Promise<MvccStore> {
  const mvcc = new MvccStore({ log: store, leases });
  const startedMs = clock.monotonicMs();
  let saidMs = startedMs;
  let count = 0;
  const compactedRevision = decodeNumber(store.getState(scheduledCompactionKey), -1);
  const isFinished = decodeNumber(store.getState(finishedCompactionKey), -1) >= compactedRevision;
  for await (const slice of store.heads()) {
    mvcc.restoreSlice(slice, isFinished ? undefined : compactedRevision);
    count += slice.count;
    const nowMs = clock.monotonicMs();
    if (nowMs - saidMs < progressIntervalMs) continue;
    saidMs = nowMs;
    logger.info(caller, "loading the key index", { revisions: count, keys: mvcc.keyCount });
  }
  // A member that has received a snapshot answers heartbeats meanwhile.
  await inSteps(
    mvcc.finishRestoreInSteps({
      revision: decodeNumber(store.getState(revisionKey), 1),
      compactedRevision,
    }),
    store.nextStep,
  );
  await store.restoreMarks(compactedRevision, (record) => mvcc.isAlive(record, compactedRevision));
  logger.info(caller, "restored the key index", {
    revisions: count,
    keys: mvcc.keyCount,
    "current-rev": mvcc.revision,
    "applied-index": store.durableApplied.index,
    took: `${(clock.monotonicMs() - startedMs).toFixed(3)}ms`,
  });
  return mvcc;
}
