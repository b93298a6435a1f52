/**
 * Reads objects that Kubernetes has stored: "k8s", a zero byte, and the protobuf message runtime.Unknown with the kind of the object
 * (field 1) and its content (field 2). A message does not contain the names of its fields. Those that all kinds share, and those of
 * the most common kinds, are in kubernetes-names.ts; the others keep their numbers.
 */
import { readableText } from "../api/bytes.js";
import { type FieldNames, kinds, metadata } from "./kubernetes-names.js";

interface KubernetesObject {
  readonly apiVersion: string;
  readonly kind: string;
  readonly fields: readonly ObjectField[];
}

export interface ObjectField {
  readonly name: string;
  readonly value: string | readonly ObjectField[];
}

/** The fields that every list shows of a Kubernetes object, whether it is stored as protobuf or as JSON. */
export interface ObjectHead {
  readonly kind: string;
  readonly apiVersion: string;
  readonly name: string;
  readonly namespace: string;
  readonly labels: readonly (readonly [name: string, value: string])[];
}

type WireField = readonly [number: number, value: Uint8Array | bigint];

const magic = [0x6b, 0x38, 0x73, 0x00];
/** Deeper messages are shown as bytes. */
const depthMax = 30;
const lineFeed = 0x0a;

/** Undefined if the value is no such object. */
export function readKubernetesObject(value: Uint8Array): KubernetesObject | undefined {
  if (!magic.every((byte, at) => value[at] === byte)) return undefined;
  const unknown = messageOf(value.subarray(magic.length));
  const type = messageOf(bytesIn(unknown, 1)) ?? [];
  const content = messageOf(bytesIn(unknown, 2));
  if (content === undefined) return undefined;
  const kind = textIn(type, 2);
  const names = { 1: metadata, ...kinds[kind] };
  return { apiVersion: textIn(type, 1), kind, fields: shownFields(content, names, 0) };
}

/** The kind of encryption, if the API server has encrypted the value: "k8s:enc:aescbc:v1:<key>:" and the secret bytes. */
export function encryptionOf(value: Uint8Array): string | undefined {
  const start = String.fromCharCode(...value.subarray(0, 40));
  return /^k8s:enc:(\w+):/.exec(start)?.[1];
}

/** Undefined if the value is no object of Kubernetes. */
export function headOf(value: Uint8Array): ObjectHead | undefined {
  const object = readKubernetesObject(value);
  if (object === undefined) return headOfJson(readableText(value));
  const meta = childrenIn(object.fields, "metadata");
  const text = (name: string): string => {
    const found = meta.find((field) => field.name === name)?.value;
    return typeof found === "string" ? found : "";
  };
  const labels = childrenIn(meta, "labels").map(({ name, value }) => [name, String(value)] as const);
  return { ...object, name: text("name"), namespace: text("namespace"), labels };
}

/** Custom resources are stored as JSON. */
function headOfJson(text: string | undefined): ObjectHead | undefined {
  if (text === undefined || !/^\s*{/.test(text) || !text.includes('"apiVersion"')) return undefined;
  try {
    const {
      kind,
      apiVersion,
      metadata: meta,
    } = JSON.parse(text) as {
      kind?: string;
      apiVersion?: string;
      metadata?: { name?: string; namespace?: string; labels?: Record<string, string> };
    };
    if (kind === undefined || apiVersion === undefined || meta?.name === undefined) return undefined;
    const labels = Object.entries(meta.labels ?? {}).map(([name, value]) => [name, String(value)] as const);
    return { kind, apiVersion, name: meta.name, namespace: meta.namespace ?? "", labels };
  } catch {
    return undefined;
  }
}

function childrenIn(fields: readonly ObjectField[], name: string): readonly ObjectField[] {
  const value = fields.find((field) => field.name === name)?.value ?? [];
  return typeof value === "string" ? [] : value;
}

/** The fields as a tree for people. Entries of a map come together, with their keys as names. */
function shownFields(
  message: readonly WireField[],
  names: FieldNames,
  depth: number,
): readonly ObjectField[] {
  const byNumber = new Map<number, (Uint8Array | bigint)[]>();
  for (const [number, value] of message) byNumber.set(number, [...(byNumber.get(number) ?? []), value]);
  return [...byNumber].flatMap(([number, values]): readonly ObjectField[] => {
    const known = names[number];
    const inner = typeof known === "object" ? known : undefined;
    const name = typeof known === "string" ? known : (inner?.name ?? String(number));
    const pairs = inner === undefined ? values.map(pairOf) : [];
    if (pairs.length > 0 && pairs.every((pair) => pair !== undefined))
      return [
        { name, value: pairs.map(([key, value]) => ({ name: key, value: shown(value, undefined, depth) })) },
      ];
    return values.map((value) => ({ name, value: shown(value, inner, depth) }));
  });
}

/** `names`: of the fields of a value that is known to be a message. */
function shown(
  value: Uint8Array | bigint,
  names: FieldNames | undefined,
  depth: number,
): string | readonly ObjectField[] {
  if (typeof value === "bigint") return String(value);
  const text = readableText(value);
  // A message often begins with field 1, which looks like a line feed. Few texts do.
  if (text !== undefined && names === undefined && value[0] !== lineFeed) return text;
  const message = depth < depthMax ? messageOf(value) : undefined;
  if (message === undefined) return text ?? `${value.length} bytes`;
  return names?.isTime ? timeOf(message) : shownFields(message, names ?? {}, depth + 1);
}

function timeOf(message: readonly WireField[]): string {
  const seconds = message.find(([number]) => number === 1)?.[1] ?? 0n;
  const date = new Date(Number(seconds) * 1_000);
  return Number.isNaN(date.getTime()) ? String(seconds) : date.toISOString().replace(".000", "");
}

/** An entry of a map is a message with the key as field 1 and the value as field 2. */
function pairOf(value: Uint8Array | bigint): readonly [key: string, value: Uint8Array | bigint] | undefined {
  if (typeof value === "bigint" || value[0] !== lineFeed) return undefined;
  const message = messageOf(value);
  if (message?.length !== 2 || message[0]![0] !== 1 || message[1]![0] !== 2) return undefined;
  const key = message[0]![1];
  const name = typeof key === "bigint" ? undefined : readableText(key);
  return name === undefined || name === "" ? undefined : [name, message[1]![1]];
}

function bytesIn(message: readonly WireField[] | undefined, wanted: number): Uint8Array {
  const value = message?.find(([number]) => number === wanted)?.[1];
  return value instanceof Uint8Array ? value : new Uint8Array();
}

function textIn(message: readonly WireField[], wanted: number): string {
  return readableText(bytesIn(message, wanted)) ?? "";
}

/** Splits a protobuf message into its fields; undefined if the bytes are not a message. */
function messageOf(bytes: Uint8Array): readonly WireField[] | undefined {
  const view = new DataView(bytes.buffer, bytes.byteOffset, bytes.length);
  const fields: WireField[] = [];
  let at = 0;
  const varint = (): bigint => {
    let value = 0n;
    for (let shift = 0n; shift < 70n; shift += 7n) {
      const byte = view.getUint8(at++);
      value |= BigInt(byte & 0x7f) << shift;
      if (byte < 0x80) return BigInt.asIntN(64, value);
    }
    throw new RangeError("no number has so many bytes");
  };
  try {
    while (at < bytes.length) {
      const tag = Number(varint());
      const number = Math.floor(tag / 8);
      if (number < 1) return undefined;
      if (tag % 8 === 0) fields.push([number, varint()]);
      else if (tag % 8 === 1) {
        fields.push([number, view.getBigInt64(at, true)]);
        at += 8;
      } else if (tag % 8 === 5) {
        fields.push([number, BigInt(view.getInt32(at, true))]);
        at += 4;
      } else if (tag % 8 === 2) {
        const length = Number(varint());
        if (length < 0 || at + length > bytes.length) return undefined;
        fields.push([number, bytes.subarray(at, at + length)]);
        at += length;
      } else return undefined;
    }
  } catch {
    // The message is cut.
    return undefined;
  }
  return fields;
}
