/**
 * The canonical encoding of the requests that reach the log as a client's bytes. All other requests are encoded by the member.
 *
 * etcd decodes a request and encodes it again for the log, so its members rely on what their encoder writes. With other bytes they
 * diverge or crash: 3.5 and 3.6 read an explicit empty `range_end` as "all keys from here on", and panic at a field with the wrong
 * wire type. An etcd member can join later and replay the log, so every entry is canonical, whoever the members are.
 *
 * Canonical means: known fields only, in ascending order; a singular field at most once, and omitted at its default; at most one
 * member of a oneof, also at its default; shortest varints. Where a field repeats, the last one wins, as in mvcc/decode.ts. So the
 * entry says exactly what was validated and authorized.
 *
 * Example: the delete `0a 01 61 12 00` (key "a", range_end "") becomes `0a 01 61`.
 */
import { limits } from "../../base/limits.js";
import {
  ProtoError,
  ProtoReader,
  ProtoWriter,
  varintSize,
  wireBytes,
  wireVarint,
} from "../../base/protobuf/protowire.js";
import { RequestField } from "./raft-request.js";

/** A function returns the schema of a submessage. */
type FieldType = "int64" | "enum" | "bool" | "bytes" | (() => Schema);
type FieldDeclaration = FieldType | readonly [FieldType, "oneof" | "repeated"];

interface FieldSchema {
  readonly type: FieldType;
  readonly label: "singular" | "oneof" | "repeated";
}

/** The fields of a message, by tag. No message has more than one oneof. */
type Schema = readonly (FieldSchema | undefined)[];

/** `fields`: by field number. A test compares them with proto/. */
function message(fields: Readonly<Record<number, FieldDeclaration>>): () => Schema {
  const schema: FieldSchema[] = [];
  for (const [number, declared] of Object.entries(fields)) {
    const [type, label] = typeof declared === "object" ? declared : ([declared, "singular"] as const);
    const wireType = type === "bytes" || typeof type === "function" ? wireBytes : wireVarint;
    schema[Number(number) * 8 + wireType] = { type, label };
  }
  return () => schema;
}

const range = message({
  1: "bytes",
  2: "bytes",
  3: "int64",
  4: "int64",
  5: "enum",
  6: "enum",
  7: "bool",
  8: "bool",
  9: "bool",
  10: "int64",
  11: "int64",
  12: "int64",
  13: "int64",
});
const put = message({ 1: "bytes", 2: "bytes", 3: "int64", 4: "bool", 5: "bool", 6: "bool" });
const deleteRange = message({ 1: "bytes", 2: "bytes", 3: "bool" });
const compare = message({
  1: "enum",
  2: "enum",
  3: "bytes",
  4: ["int64", "oneof"],
  5: ["int64", "oneof"],
  6: ["int64", "oneof"],
  7: ["bytes", "oneof"],
  8: ["int64", "oneof"],
  64: "bytes",
});
const op: () => Schema = message({
  1: [range, "oneof"],
  2: [put, "oneof"],
  3: [deleteRange, "oneof"],
  4: [() => txn(), "oneof"],
});
const txn = message({ 1: [compare, "repeated"], 2: [op, "repeated"], 3: [op, "repeated"] });

const schemas = new Map<number, Schema>([
  [RequestField.Put, put()],
  [RequestField.DeleteRange, deleteRange()],
  [RequestField.Txn, txn()],
  [RequestField.Compaction, message({ 1: "int64", 2: "bool" })()],
]);

/** Each level of transactions is two levels of messages, and the last one has its operations. */
const depthMax = 2 * limits.txnDepthMax + 1;

/** Returns `body` itself if it is canonical, as it is from most clients. Throws ProtoError. */
export function canonicalRequest(field: number, body: Uint8Array): Uint8Array {
  const schema = schemas.get(field);
  if (schema === undefined || isCanonical(body, new ProtoReader(body), schema, 1)) return body;
  const writer = new ProtoWriter(body.length);
  rewrite(body, schema, writer, 1);
  return writer.finish();
}

/** `reader` reads a part of `bytes`. Neither keys nor values are touched. */
function isCanonical(bytes: Uint8Array, reader: ProtoReader, schema: Schema, depth: number): boolean {
  if (depth > depthMax) return false;
  let lastTag = 0;
  let hasOneof = false;
  while (reader.more) {
    const start = reader.position;
    const tag = reader.tag();
    const field = schema[tag];
    if (field === undefined || reader.position - start !== varintSize(tag)) return false;
    if (tag < lastTag || (tag === lastTag && field.label !== "repeated")) return false;
    if (field.label === "oneof" && hasOneof) return false;
    if (!isCanonicalValue(bytes, reader, field, depth)) return false;
    hasOneof ||= field.label === "oneof";
    lastTag = tag;
  }
  return true;
}

function isCanonicalValue(
  bytes: Uint8Array,
  reader: ProtoReader,
  { type, label }: FieldSchema,
  depth: number,
): boolean {
  const start = reader.position;
  if (label === "singular" && bytes[start] === 0) return false;
  if (type === "bool") return reader.uint32() === 1 && reader.position === start + 1;
  if (type === "enum") return reader.uint32() < 0x80 && reader.position === start + 1;
  if (type === "int64") {
    reader.skip(wireVarint);
    const size = reader.position - start;
    const last = bytes[reader.position - 1];
    // The tenth byte holds one bit.
    return size === 1 || (size === 10 ? last === 1 : last !== 0);
  }
  const content = reader.message();
  const length = reader.position - content.position;
  if (content.position - start !== varintSize(length)) return false;
  return type === "bytes" || isCanonical(bytes, content, type(), depth + 1);
}

function rewrite(bytes: Uint8Array, schema: Schema, writer: ProtoWriter, depth: number): void {
  if (depth > depthMax) throw new ProtoError("messages are nested too deeply");
  for (const { tag, type, label, value } of effectiveFields(bytes, schema)) {
    const isDefault = typeof value === "bigint" ? value === 0n : value.length === 0;
    if (isDefault && label === "singular") continue;
    if (typeof value === "bigint") writer.varint(tag).varintBig(value);
    else if (typeof type !== "function") writer.bytesFieldAlways(tag >>> 3, value);
    else writer.messageField(tag >>> 3, () => rewrite(value, type(), writer, depth + 1));
  }
}

interface FieldValue extends FieldSchema {
  readonly tag: number;
  readonly value: bigint | Uint8Array;
}

/** The known fields that no later one replaces, in ascending order. */
function effectiveFields(bytes: Uint8Array, schema: Schema): readonly FieldValue[] {
  const fields: FieldValue[] = [];
  const last = new Map<number | "oneof", FieldValue>();
  for (const reader = new ProtoReader(bytes); reader.more;) {
    const tag = reader.tag();
    const field = schema[tag];
    if (field === undefined) {
      reader.skip(tag);
      continue;
    }
    const { type, label } = field;
    const found = { tag, type, label, value: readValue(reader, type) };
    if (label === "repeated") fields.push(found);
    else last.set(label === "oneof" ? label : tag, found);
  }
  return [...fields, ...last.values()].sort((left, right) => left.tag - right.tag);
}

function readValue(reader: ProtoReader, type: FieldType): bigint | Uint8Array {
  if (type === "int64") return reader.uint64Big();
  if (type === "enum") return BigInt(reader.uint32() | 0);
  if (type === "bool") return reader.bool() ? 1n : 0n;
  return reader.slice();
}
