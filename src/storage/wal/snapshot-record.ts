/** The codec of walpb.Snapshot, the log position of a snapshot of the store. */
import { field, messageReader } from "../../base/protobuf/message-reader.js";
import { ProtoReader, ProtoWriter } from "../../base/protobuf/protowire.js";
import type { SnapshotRecord } from "../../core/ports/durable-log.js";
import { count, readConfState, writeConfState } from "../../core/raft/codec.js";
import { emptyConfState } from "../../core/raft/types.js";

/** etcd's readers require a configuration in every snapshot record except the first one of a log. */
export function encodeSnapshotRecord(snapshotRecord: SnapshotRecord): Uint8Array {
  const writer = new ProtoWriter(64);
  writer.varint(8).varint(snapshotRecord.index).varint(16).varint(snapshotRecord.term);
  if (snapshotRecord.index > 0)
    writer.messageField(3, (nested) => writeConfState(nested, snapshotRecord.confState));
  return writer.finish();
}

const readSnapshotRecord = messageReader<SnapshotRecord>({
  index: count(1),
  term: count(2),
  confState: field.message(3, emptyConfState, readConfState),
});

/** Errors: ProtoError. */
export function decodeSnapshotRecord(bytes: Uint8Array): SnapshotRecord {
  return readSnapshotRecord(new ProtoReader(bytes));
}
