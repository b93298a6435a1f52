/**
 * Codec for raftpb on the wire and in the log, byte for byte as etcd 3.7 writes it. Fields are in the order of their
 * numbers. These are written even when they have their default value: an entry's term and index, all three fields of a
 * hard state, and auto_leave of a configuration state. An entry's type is written only when it is not Normal.
 *
 * The input comes from a peer or a disk, so every mistake in it is a `ProtoError`. For messages, see message-codec.ts.
 */
import type { MemberId } from "../../base/brand.js";
import { type Field, field, messageReader, withItem } from "../../base/protobuf/message-reader.js";
import {
  ProtoError,
  ProtoReader,
  ProtoWriter,
  varintSize,
  wireBytes,
} from "../../base/protobuf/protowire.js";
import {
  type ConfChange,
  type ConfChangeSingle,
  ConfChangeTransition,
  ConfChangeType,
  type ConfChangeV2,
} from "./changes/conf-change.js";
import {
  type ConfState,
  type Entry,
  EntryType,
  emptyConfState,
  type HardState,
  type Snapshot,
  type SnapshotMetadata,
} from "./types.js";

/** Reads a term or an index: a non-negative integer. Values above 2^53 − 2 are errors. */
function readCount(reader: ProtoReader): number {
  const value = reader.int64();
  if (value < 0 || value === Number.MAX_SAFE_INTEGER) throw new ProtoError("term or index out of range");
  return value;
}

/** A field with a term or an index. */
export const count = (number: number): Field<number> => ({ absent: 0, readers: { [number * 8]: readCount } });

function choice<Value extends number>(number: number, max: Value, name: string): Field<Value> {
  const read = (reader: ProtoReader): Value => {
    const value = reader.uint32();
    if (value > max) throw new ProtoError(`unknown ${name} ${value}`);
    return value as Value;
  };
  return { absent: 0 as Value, readers: { [number * 8]: read } };
}

/** Number of bytes that `writeEntry` writes. */
export function entrySizeBytes(entry: Entry): number {
  const dataBytes = entry.data.length;
  return (
    (entry.type === EntryType.Normal ? 0 : 2) +
    (1 + varintSize(entry.term)) +
    (1 + varintSize(entry.index)) +
    (dataBytes === 0 ? 0 : 1 + varintSize(dataBytes) + dataBytes)
  );
}

export function writeEntry(writer: ProtoWriter, entry: Entry): void {
  writeEntryStart(writer, entry);
  if (entry.data.length > 0) writer.raw(entry.data);
}

/** Everything that `writeEntry` writes before the data. */
export function writeEntryStart(writer: ProtoWriter, { term, index, type, data }: Entry): void {
  if (type !== EntryType.Normal) writer.varint(8).varint(type);
  writer.varint(16).varint(term).varint(24).varint(index);
  if (data.length > 0) writer.varint(34).varint(data.length);
}

/** The entry's data shares memory with the input. */
export const readEntry = messageReader<Entry>({
  term: count(2),
  index: count(3),
  type: choice<EntryType>(1, EntryType.ConfChangeV2, "entry type"),
  data: field.bytes(4),
});

export function encodeHardState(state: HardState): Uint8Array {
  const writer = new ProtoWriter(32);
  writer.varint(8).varint(state.term).varint(16).varintBig(state.vote).varint(24).varint(state.commit);
  return writer.finish();
}

const readHardState = messageReader<HardState>({
  term: count(1),
  vote: field.uint64Big(2),
  commit: count(3),
});

export function decodeHardState(bytes: Uint8Array): HardState {
  return readHardState(new ProtoReader(bytes));
}

export function writeConfState(writer: ProtoWriter, state: ConfState): void {
  for (const id of state.voters) writer.varint(8).varintBig(id);
  for (const id of state.learners) writer.varint(16).varintBig(id);
  for (const id of state.votersOutgoing) writer.varint(24).varintBig(id);
  for (const id of state.learnersNext) writer.varint(32).varintBig(id);
  writer.varint(40).varint(state.autoLeave ? 1 : 0);
}

export function encodeConfState(state: ConfState): Uint8Array {
  const writer = new ProtoWriter(64);
  writeConfState(writer, state);
  return writer.finish();
}

/** Protobuf requires every parser to accept packed lists too. */
const ids = (number: number): Field<readonly MemberId[]> => ({
  absent: [],
  readers: {
    [number * 8]: (reader, before) => withItem(before, reader.uint64Big()),
    [number * 8 + wireBytes]: (reader, before) => {
      let list = before;
      for (const packed = reader.message(); packed.more;) list = withItem(list, packed.uint64Big());
      return list;
    },
  },
});

export const readConfState = messageReader<ConfState>({
  voters: ids(1),
  learners: ids(2),
  votersOutgoing: ids(3),
  learnersNext: ids(4),
  autoLeave: field.bool(5),
});

export function decodeConfState(bytes: Uint8Array): ConfState {
  return readConfState(new ProtoReader(bytes));
}

function writeSnapshotMetadata(writer: ProtoWriter, metadata: SnapshotMetadata): void {
  writer.messageField(1, (nested) => writeConfState(nested, metadata.confState));
  writer.varint(16).varint(metadata.index).varint(24).varint(metadata.term);
}

const readSnapshotMetadata = messageReader<SnapshotMetadata>({
  confState: field.message(1, emptyConfState, readConfState),
  index: count(2),
  term: count(3),
});

export function writeSnapshot(writer: ProtoWriter, snapshot: Snapshot): void {
  writer.bytesField(1, snapshot.data);
  writer.messageField(2, (nested) => writeSnapshotMetadata(nested, snapshot.metadata));
}

/** The snapshot's data shares memory with the input. */
export const readSnapshot = messageReader<Snapshot>({
  data: field.bytes(1),
  metadata: field.message(2, { confState: emptyConfState, index: 0, term: 0 }, readSnapshotMetadata),
});

export function encodeConfChange(change: ConfChange): Uint8Array {
  const writer = new ProtoWriter(32 + change.context.length);
  writer.bigField(1, change.id).varint(16).varint(change.type).varint(24).varintBig(change.nodeId);
  writer.bytesField(4, change.context);
  return writer.finish();
}

const changeType = (number: number): Field<ConfChangeType> =>
  choice<ConfChangeType>(number, ConfChangeType.AddLearnerNode, "change type");

const readConfChange = messageReader<Omit<ConfChange, "version">>({
  id: field.uint64Big(1),
  type: changeType(2),
  nodeId: field.uint64Big(3),
  context: field.bytes(4),
});

export function decodeConfChange(bytes: Uint8Array): ConfChange {
  return { version: 1, ...readConfChange(new ProtoReader(bytes)) };
}

/** Zero bytes for a change that leaves a joint configuration. */
export function encodeConfChangeV2(change: ConfChangeV2): Uint8Array {
  const writer = new ProtoWriter(64 + change.context.length);
  writer.int64Field(1, change.transition);
  for (const single of change.changes) {
    writer.messageField(2, (nested) => {
      nested.varint(8).varint(single.type).varint(16).varintBig(single.nodeId);
    });
  }
  writer.bytesField(3, change.context);
  return writer.finish();
}

const readConfChangeV2 = messageReader<Omit<ConfChangeV2, "version">>({
  transition: choice<ConfChangeTransition>(1, ConfChangeTransition.JointExplicit, "transition"),
  changes: field.list(
    2,
    messageReader<ConfChangeSingle>({ type: changeType(1), nodeId: field.uint64Big(2) }),
  ),
  context: field.bytes(3),
});

export function decodeConfChangeV2(bytes: Uint8Array): ConfChangeV2 {
  return { version: 2, ...readConfChangeV2(new ProtoReader(bytes)) };
}

/** The membership change in an entry of the log; undefined for a normal entry. Errors: ProtoError. */
export function entryConfChange(entry: Pick<Entry, "type" | "data">): ConfChange | ConfChangeV2 | undefined {
  if (entry.type === EntryType.ConfChange) return decodeConfChange(entry.data);
  if (entry.type === EntryType.ConfChangeV2) return decodeConfChangeV2(entry.data);
  return undefined;
}
