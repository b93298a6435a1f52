/** The position of a snapshot: its history, and where the log continues after it. Reads only a few pages of the file. */
import { bytesToLatin1 } from "../../base/bytes.js";
import { readRevisionKey } from "../../core/mvcc/revision-key.js";
import type { AppliedPosition } from "../../core/ports/revision-store.js";
import type { History } from "../../core/timeline/history.js";
import { StandbyState } from "../../gen/quorate.js";
import { DatabaseReader, type FileBytes } from "./bbolt/reader.js";
import { decodeUint64, metaKeys } from "./etcd-schema.js";
import { SnapshotError } from "./snapshot-error.js";

export interface SnapshotPosition extends History {
  /** The last log entry whose effects the snapshot has. */
  readonly applied: AppliedPosition;
}

/** Errors: SnapshotError. */
export function positionOf(file: FileBytes): SnapshotPosition {
  const meta = new Map<string, Uint8Array>();
  let newest: Uint8Array | undefined;
  let standby: StandbyState | undefined;
  for (const bucket of DatabaseReader.open(file).buckets()) {
    if (bucket.name === "key") newest = bucket.lastKey();
    if (bucket.name === "quorateStandby")
      for (const { value } of bucket.pairs) standby = decodeStandby(value);
    if (bucket.name !== "meta") continue;
    for (const { key, value } of bucket.pairs) meta.set(bytesToLatin1(key), value);
  }
  const number = (key: string): number => decodeUint64(meta.get(key) ?? new Uint8Array(8));
  // A compaction may have dropped the newest revisions.
  const revisions = [
    newest,
    meta.get(metaKeys.scheduledCompaction),
    meta.get(metaKeys.finishedCompaction),
  ].map((key) => (key === undefined ? undefined : readRevisionKey(key)?.main) ?? 1);
  const timelines = standby?.histories ?? [];
  // Earlier releases wrote no record for a timeline without writes. A standby in a resync has not reached its last timeline yet.
  const starts = standby?.nextPart === 0n ? timelines.map(({ firstRevision }) => Number(firstRevision)) : [];
  return {
    timelines,
    revision: Math.max(...revisions, ...starts),
    applied: { index: number(metaKeys.index), term: number(metaKeys.term) },
  };
}

function decodeStandby(value: Uint8Array): StandbyState {
  try {
    return StandbyState.decode(value);
  } catch (error) {
    // The decoder throws errors of several kinds, and only for malformed bytes.
    throw new SnapshotError(`a record in bucket "quorateStandby" is damaged: ${(error as Error).message}`);
  }
}
