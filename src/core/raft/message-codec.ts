/** Protobuf codec for messages between members. Those to and from the storage have no encoding. */
import { assert } from "../../base/assert.js";
import type { Index, MemberId, Term } from "../../base/brand.js";
import { concatBytes, emptyBytes, equalBytes, latin1ToBytes } from "../../base/bytes.js";
import { field, messageReader } from "../../base/protobuf/message-reader.js";
import { PartWriter } from "../../base/protobuf/part-writer.js";
import { ProtoError, ProtoReader } from "../../base/protobuf/protowire.js";
import { count, readEntry, readSnapshot, writeEntryStart, writeSnapshot } from "./codec.js";
import { staysInPlace } from "./entry-page.js";
import { type AppendMessage, type Message, type Proposal, typeNumbers } from "./message.js";
import { type Entry, EntryType, type Snapshot } from "./types.js";

type SentType = keyof typeof typeNumbers;
const typesByNumber = new Map(
  Object.entries(typeNumbers).map(([type, number]) => [number, type as SentType]),
);
/** These are not in etcd, whose numbers are far below. */
const decidedField = 100;
const noticeField = 101;
const receivedField = 102;
const announcedField = 110;
const commitsEarlyField = 111;
const durableField = 112;
/** The context of a vote request that a leadership transfer caused. */
const transferContext = latin1ToBytes("CampaignTransfer");

/**
 * An encoded message in parts; their concatenation is the message. Large entries are parts themselves and are not copied: whoever keeps
 * a part must share its memory (memory/buffer-pool.ts), and nobody may modify it.
 */
export type MessageParts = readonly Uint8Array[];

export function encodeParts(message: Message): MessageParts {
  const type = typeNumbers[message.type as SentType] as number | undefined;
  assert(type !== undefined, `${message.type} is never sent to another member`);
  const fields: SentFields = fieldsOf(message);
  const { entries = [], snapshot, context = emptyBytes } = fields;
  const parts = new PartWriter(copiedBytes(entries) + context.length + 96);
  const { small } = parts;
  small.varint(8).varint(type);
  small.bigField(2, message.to).bigField(3, message.from).int64Field(4, message.term);
  small.int64Field(5, fields.logTerm ?? 0).int64Field(6, fields.index ?? 0);
  for (const entry of entries) parts.messageField(7, () => writeEntryInto(parts, entry));
  small.int64Field(8, fields.commit ?? 0);
  if (snapshot !== undefined) small.messageField(9, (nested) => writeSnapshot(nested, snapshot));
  small.boolField(10, fields.reject ?? false).int64Field(11, fields.rejectHint ?? 0);
  small.bytesField(12, context).int64Field(decidedField, fields.decided ?? 0);
  small.boolField(noticeField, fields.isNotice ?? false);
  small.int64Field(receivedField, fields.received ?? 0);
  small.int64Field(announcedField, fields.announced ?? 0);
  small.boolField(commitsEarlyField, fields.commitsEarly ?? false);
  small.int64Field(durableField, fields.durable ?? 0);
  return parts.finish();
}

export function encodeMessage(message: Message): Uint8Array {
  return concatBytes(encodeParts(message));
}

/** Where the message has other fields than its wire form, which `toMessage` reads. */
function fieldsOf(message: Message): SentFields {
  switch (message.type) {
    case "MsgVote":
    case "MsgPreVote":
      return { ...message, context: message.forced ? transferContext : emptyBytes };
    case "MsgReadIndex":
      return { durable: message.durable, entries: [{ type: EntryType.Normal, data: message.context }] };
    case "MsgReadIndexResp":
      return { index: message.index, entries: [{ type: EntryType.Normal, data: message.context }] };
    default:
      return message;
  }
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

type SentFields = {
  readonly [Name in Exclude<keyof Fields, "type" | "entries">]?: Fields[Name] | undefined;
} & {
  readonly entries?: readonly (Entry | Proposal)[];
};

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
