/**
 * Reconciles the store and the log at start; a crash may have left one ahead of the other. Pure: the caller writes the
 * result.
 *
 * The store's applied position counts as a snapshot: everything in the store was committed, whatever the log says. A crash
 * after a received snapshot was installed, and before the log had a snapshot record for it, leaves the store ahead of the log. The
 * log then starts again at that position.
 */
import type { Index, Term } from "../../base/brand.js";
import { emptyBytes } from "../../base/bytes.js";
import { DamageError } from "../../base/etcd/errors.js";
import type { CommittedLog } from "../../core/identity/term-spans.js";
import type { LogAppend, RecoveredLog } from "../../core/ports/durable-log.js";
import type { AppliedPosition } from "../../core/ports/revision-store.js";
import { MemoryLog } from "../../core/raft/log-store.js";
import type { ConfState, HardState } from "../../core/raft/types.js";
import type { BufferPool } from "../../memory/port.js";

/** The store's content is the result of the log up to `applied`. */
interface StoredPosition {
  readonly applied: AppliedPosition;
  readonly confState: ConfState;
}

interface ReconciledLog {
  /** The log as raft continues from it. */
  readonly memoryLog: MemoryLog;
  /** What must be made durable before raft starts; undefined where the log on disk needs nothing. */
  readonly append: LogAppend | undefined;
}

/** Errors: DamageError where the log was compacted at an index that the store does not hold. */
export function reconcile(
  recovered: RecoveredLog,
  { applied, confState }: StoredPosition,
  pool: BufferPool,
): ReconciledLog {
  if (recovered.snapshotRecord.index > applied.index) {
    throw new DamageError(
      `the store holds the log up to index ${applied.index} only, but the log was compacted at ${recovered.snapshotRecord.index}: ` +
        "the store has lost what was durable",
    );
  }
  const memoryLog = new MemoryLog(pool);
  const hardState = atLeast(recovered.hardState, applied.index, applied.term);
  memoryLog.setHardState(hardState);
  const lastIndex = recovered.entries.at(-1)?.index ?? recovered.snapshotRecord.index;
  const storeLeads = applied.index > lastIndex || termAt(recovered, applied.index) !== applied.term;
  if (storeLeads) {
    const snapshotRecord = { ...applied, confState };
    memoryLog.applySnapshot({ data: emptyBytes, metadata: snapshotRecord });
    return { memoryLog, append: { entries: [], hardState, snapshotRecord } };
  }
  const { index, term } = recovered.snapshotRecord;
  // Raft continues from the store's applied index, so it needs the configuration of that index.
  memoryLog.applySnapshot({ data: emptyBytes, metadata: { index, term, confState } });
  memoryLog.append(recovered.entries);
  return { memoryLog, append: undefined };
}

/** What the log of a member that is not running shows to be committed. */
export function committedLog(recovered: RecoveredLog, applied: AppliedPosition): CommittedLog {
  const { entries, hardState, snapshotRecord } = recovered;
  const first = snapshotRecord.index + 1;
  const inStore = termAt(recovered, applied.index) === applied.term ? applied.index : 0;
  const known = Math.max(hardState.commit, snapshotRecord.index, inStore);
  return {
    committed: Math.min(known, snapshotRecord.index + entries.length),
    firstIndex: () => first,
    term: (index) => termAt(recovered, index),
    entry: (index) => entries[index - first]!,
  };
}

/** Applied entries were committed, in a term that this member had seen. After a crash the log may not know that. */
function atLeast(hardState: HardState, appliedIndex: Index, appliedTerm: Term): HardState {
  const commit = Math.max(hardState.commit, appliedIndex);
  if (hardState.term >= appliedTerm) return { ...hardState, commit };
  return { term: appliedTerm, vote: 0n, commit };
}

function termAt(recovered: RecoveredLog, index: Index): Term | undefined {
  if (index === recovered.snapshotRecord.index) return recovered.snapshotRecord.term;
  return recovered.entries[index - recovered.snapshotRecord.index - 1]?.term;
}
