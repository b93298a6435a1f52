/** Protobuf codec for messages between members. Those to and from the storage have no encoding. */
import { assert } from "../../base/assert.js";
import type { Index, MemberId, Term } from "../../base/brand.js";
import { concatBytes, emptyBytes, equalBytes, latin1ToBytes } from "../../base/bytes.js";
import { field, messageReader } from "../../base/protobuf/message-reader.js";
import { PartWriter } from "../../base/protobuf/part-writer.js";
import { ProtoError, ProtoReader, ProtoWriter } from "../../base/protobuf/protowire.js";
import { count, readEntry, readSnapshot, writeEntryStart, writeSnapshot } from "./codec.js";
import { staysInPlace } from "./entry-page.js";
import { type AppendMessage, type Message, type Proposal, typeNumbers } from "./message.js";
import { type Entry, EntryType, type Snapshot } from "./types.js";

type SentType = keyof typeof typeNumbers;
const typesByNumber = new Map(
  Object.entries(typeNumbers).map(([type, number]) => [number, type as SentType]),
);
/** These field numbers are not in etcd, whose numbers are far below. */
const decidedField = 100;
const noticeField = 101;
const receivedField = 102;
const announcedField = 110;
const commitsEarlyField = 111;
const durableField = 112;
/** Enough for the fields of most messages, without their entries. */
const fieldsBytes = 96;
/** The context of a vote request that a leadership transfer caused. */
const transferContext = latin1ToBytes("CampaignTransfer");

/**
 * An encoded message in parts; their concatenation is the message. Large entries are parts themselves and are not copied: whoever keeps
 * a part must share its memory (memory/buffer-pool.ts), and nobody may modify it.
 */
export type MessageParts = readonly Uint8Array[];

/** Fields stand in the order of their numbers, as etcd writes them. */
export function encodeParts(message: Message): MessageParts {
  switch (message.type) {
    case "MsgApp": {
      const parts = withEntries(message, message.entries, message.logTerm, message.index);
      parts.small.int64Field(8, message.commit).int64Field(decidedField, message.decided ?? 0);
      parts.small.boolField(noticeField, message.isNotice === true);
      parts.small.int64Field(announcedField, message.announced ?? 0);
      return parts.finish();
    }
    case "MsgAppResp": {
      const writer = begin(message, message.logTerm, message.index).boolField(10, message.reject);
      writer.int64Field(11, message.rejectHint).boolField(commitsEarlyField, message.commitsEarly === true);
      return [writer.finish()];
    }
    case "MsgProp":
      return withEntries(message, message.entries).finish();
    case "MsgHeartbeat": {
      const writer = begin(message).int64Field(8, message.commit).bytesField(12, message.context);
      return [writer.int64Field(decidedField, message.decided ?? 0).finish()];
    }
    case "MsgHeartbeatResp": {
      const writer = begin(message).bytesField(12, message.context);
      writer.int64Field(receivedField, message.received ?? 0).int64Field(durableField, message.durable ?? 0);
      return [writer.finish()];
    }
    case "MsgReadIndex": {
      const parts = withEntries(message, [{ type: EntryType.Normal, data: message.context }]);
      parts.small.int64Field(durableField, message.durable ?? 0);
      return parts.finish();
    }
    case "MsgReadIndexResp":
      return withEntries(
        message,
        [{ type: EntryType.Normal, data: message.context }],
        0,
        message.index,
      ).finish();
    case "MsgVote":
    case "MsgPreVote": {
      const writer = begin(message, message.logTerm, message.index);
      return [writer.bytesField(12, message.forced ? transferContext : emptyBytes).finish()];
    }
    case "MsgVoteResp":
    case "MsgPreVoteResp":
      return [begin(message).boolField(10, message.reject).finish()];
    case "MsgSnap":
      return [
        begin(message)
          .messageField(9, (nested) => writeSnapshot(nested, message.snapshot))
          .finish(),
      ];
    default:
      return [begin(message).finish()];
  }
}

export function encodeMessage(message: Message): Uint8Array {
  return concatBytes(encodeParts(message));
}

/** Writes the fields before the entries. */
function begin(message: Message, logTerm = 0, index = 0, writer = new ProtoWriter(fieldsBytes)): ProtoWriter {
  const type = typeNumbers[message.type as SentType] as number | undefined;
  assert(type !== undefined, "a message of the storage is never sent to another member");
  writer.varint(8).varint(type).bigField(2, message.to).bigField(3, message.from);
  return writer.int64Field(4, message.term).int64Field(5, logTerm).int64Field(6, index);
}

function withEntries(message: Message, entries: readonly Proposal[], logTerm = 0, index = 0): PartWriter {
  const parts = new PartWriter(copiedBytes(entries) + fieldsBytes);
  begin(message, logTerm, index, parts.small);
  for (const entry of entries) parts.messageField(7, () => writeEntryInto(parts, entry));
  return parts;
}

function writeEntryInto(parts: PartWriter, entry: Entry | Proposal): void {
  const { small } = parts;
  if ("index" in entry) writeEntryStart(small, entry);
  else {
    small.int64Field(1, entry.type);
    if (entry.data.length > 0) small.varint(34).varint(entry.data.length);
  }
  if (staysInPlace(entry)) parts.insert(entry.data);
  else small.raw(entry.data);
}

function copiedBytes(entries: readonly Proposal[]): number {
  let bytes = 0;
  for (const entry of entries) bytes += 32 + (staysInPlace(entry) ? 0 : entry.data.length);
  return bytes;
}

/** All fields of the wire form. */
interface Fields {
  readonly type: number;
  readonly to: MemberId;
  readonly from: MemberId;
  readonly term: Term;
  readonly logTerm: Term;
  readonly index: Index;
  readonly entries: readonly Entry[];
  readonly commit: Index;
  readonly decided: Index;
  readonly isNotice: boolean;
  readonly received: Index;
  readonly announced: Index;
  readonly commitsEarly: boolean;
  readonly durable: Index;
  readonly snapshot: Snapshot | undefined;
  readonly reject: boolean;
  readonly rejectHint: Index;
  readonly context: Uint8Array;
}

const readFields = messageReader<Fields>({
  type: field.uint32(1),
  to: field.uint64Big(2),
  from: field.uint64Big(3),
  term: count(4),
  logTerm: count(5),
  index: count(6),
  entries: field.list(7, readEntry),
  commit: count(8),
  snapshot: field.message(9, undefined, readSnapshot),
  reject: field.bool(10),
  rejectHint: count(11),
  context: field.bytes(12),
  decided: count(decidedField),
  isNotice: field.bool(noticeField),
  received: count(receivedField),
  announced: count(announcedField),
  commitsEarly: field.bool(commitsEarlyField),
  durable: count(durableField),
});

/**
 * Decodes a message. Its entries and snapshot share memory with `bytes`. Errors: ProtoError if this is not a message
 * between members, if a field is out of range, or if the entries are not consecutive.
 */
export function decodeMessage(bytes: Uint8Array): Message {
  return toMessage(readFields(new ProtoReader(bytes)));
}

function toMessage(fields: Fields): Message {
  const type = typesByNumber.get(fields.type);
  if (type === undefined) throw new ProtoError(`no message between members has type ${fields.type}`);
  const { to, from, term, index, logTerm, commit, reject, rejectHint, context, entries } = fields;
  const decided = fields.decided || undefined;
  const isNotice = fields.isNotice || undefined;
  const announced = fields.announced || undefined;
  const commitsEarly = fields.commitsEarly || undefined;
  const durable = fields.durable || undefined;
  switch (type) {
    case "MsgTransferLeader":
    case "MsgTimeoutNow":
      return { type, to, from, term };
    case "MsgProp":
      if (entries.length === 0) throw new ProtoError("MsgProp without entries");
      return { type, to, from, term, entries };
    case "MsgApp":
      checkConsecutive(fields);
      return { type, to, from, term, index, logTerm, entries, commit, decided, announced, isNotice };
    case "MsgAppResp":
      return { type, to, from, term, index, reject, rejectHint, logTerm, commitsEarly };
    case "MsgVote":
    case "MsgPreVote":
      return { type, to, from, term, index, logTerm, forced: equalBytes(context, transferContext) };
    case "MsgVoteResp":
    case "MsgPreVoteResp":
      return { type, to, from, term, reject };
    case "MsgSnap":
      if (fields.snapshot === undefined) throw new ProtoError("MsgSnap without a snapshot");
      return { type, to, from, term, snapshot: fields.snapshot };
    case "MsgHeartbeat":
      return { type, to, from, term, commit, context, decided };
    case "MsgHeartbeatResp":
      return { type, to, from, term, context, received: fields.received || undefined, durable };
    case "MsgReadIndex":
      return { type, to, from, term, context: singleEntryData(fields), durable };
    case "MsgReadIndexResp":
      return { type, to, from, term, index, context: singleEntryData(fields) };
  }
}

/** Rejects entries with wrong indexes or terms, so that followers can rely on them. Throws ProtoError. */
export function checkConsecutive(
  message: Pick<AppendMessage, "index" | "logTerm" | "term" | "entries">,
): void {
  let { index, logTerm } = message;
  for (const entry of message.entries) {
    if (entry.index !== index + 1) throw new ProtoError("MsgApp with entries that are not consecutive");
    if (entry.term < logTerm || entry.term > message.term)
      throw new ProtoError("MsgApp with an entry of a wrong term");
    ({ index, term: logTerm } = entry);
  }
}

function singleEntryData(fields: Fields): Uint8Array {
  const [entry] = fields.entries;
  if (entry === undefined || fields.entries.length !== 1) {
    throw new ProtoError(`a read carries one entry, not ${fields.entries.length}`);
  }
  return entry.data;
}
