/** The position of a snapshot: its history, and where the log continues after it. Reads only a few pages of the file. */
import { bytesToLatin1 } from "../../base/bytes.js";
import { readRevisionKey } from "../../core/mvcc/revision-key.js";
import type { AppliedPosition } from "../../core/ports/revision-store.js";
import { decodeReplicationRecord, isResyncing, type ReplicationRecord } from "../../core/timelines/record.js";
import type { History } from "../../core/timelines/timelines.js";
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
  let record = decodeReplicationRecord(undefined);
  for (const bucket of DatabaseReader.open(file).buckets()) {
    if (bucket.name === "key") newest = bucket.lastKey();
    if (bucket.name === "quorateStandby") for (const { value } of bucket.pairs) record = decodeRecord(value);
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
  const { timelines } = record;
  // Earlier releases wrote no record for a timeline without writes.
  const starts = isResyncing(record) ? [] : timelines.map(({ firstRevision }) => Number(firstRevision));
  return {
    timelines,
    revision: Math.max(...revisions, ...starts),
    applied: { index: number(metaKeys.index), term: number(metaKeys.term) },
  };
}

function decodeRecord(value: Uint8Array): ReplicationRecord {
  try {
    return decodeReplicationRecord(value);
  } catch (error) {
    // The decoder throws errors of several kinds, and only for malformed bytes.
    throw new SnapshotError(`a record in bucket "quorateStandby" is damaged: ${(error as Error).message}`);
  }
}
