/** Moves the content of etcd's file into an empty store, with little memory and in short steps. */

import {
  encodeNumber,
  finishedCompactionKey,
  revisionKey,
  scheduledCompactionKey,
} from "../../core/member/replicated-state.js";
import type { AppliedPosition, RevisionStore } from "../../core/ports/revision-store.js";
import type { FileBytes } from "./bbolt/reader.js";
import { type ImportChoices, type ImportedRevisions, importSnapshot } from "./import-snapshot.js";

/**
 * Returns what it found. What comes last stays pending: add records of your own, and then flush. `choices` are those of
 * `importSnapshot`. Errors: SnapshotError, and those of the store.
 */
export async function fillStore(
  file: FileBytes,
  store: RevisionStore,
  applied: AppliedPosition,
  choices: ImportChoices,
): Promise<ImportedRevisions> {
  const steps = importSnapshot(file, store, choices);
  // The next batch is read while the disk writes one.
  const batchBytes = store.memory.shares.storeBatchBytesMax;
  let flushing: Promise<void> | undefined;
  let step = steps.next();
  try {
    for (; step.done !== true; step = steps.next()) {
      if (store.pendingBytes > 2 * batchBytes) await flushing;
      if (flushing === undefined && store.pendingBytes > batchBytes) {
        flushing = flushStore(store, applied).then(() => {
          flushing = undefined;
        });
        // A failed flush stays in `flushing`, and fails the next wait for it.
        flushing.catch(() => {});
      }
      await store.nextStep();
    }
  } finally {
    await flushing;
  }
  setRevisions(store, step.value);
  return step.value;
}

export async function flushStore(store: RevisionStore, applied: AppliedPosition): Promise<void> {
  store.seal(applied);
  await store.flush();
}

function setRevisions(store: RevisionStore, found: ImportedRevisions): void {
  const { revision, scheduledCompaction, finishedCompaction } = found;
  store.setState(revisionKey, encodeNumber(revision));
  if (scheduledCompaction > 0) store.setState(scheduledCompactionKey, encodeNumber(scheduledCompaction));
  if (finishedCompaction > 0) store.setState(finishedCompactionKey, encodeNumber(finishedCompaction));
}
