/**
 * The lines of the audit log (--audit-log). Each is a JSON object. No field has a value, a password, a token or a hash.
 *
 *   {"time":"2026-01-02T15:04:05.000042Z","user":"ann","from":"192.0.2.1:40110","way":"grpc",
 *    "call":"/etcdserverpb.KV/Put","keys":["config/a"],"revision":7}
 */

import type { Revision } from "../../base/brand.js";
import { base64Text, utf8Text } from "../../base/bytes.js";
import type { KeySpan } from "../../base/collections/key-interval.js";

/** Text if the bytes are UTF-8. */
export type BytesText = string | { readonly base64: string };
/** The log can be limited to the beginning of long keys. */
export type KeyText = BytesText | { readonly startsWith: BytesText };
/** `to` is excluded; without it, the range has all keys from `from` on. */
type RangeText = { readonly from: KeyText; readonly to?: KeyText };
/** One key or a range. */
export type KeysText = KeyText | RangeText;

/** What a call was about, other than the keys that it read or changed: a user, a role, a permission, a lease, a member. */
export type Subject = Readonly<Record<string, string | KeysText>>;

export interface AuditLine {
  readonly time: string;
  /** Absent while authentication is off, and for a caller without a valid token. */
  readonly user?: string;
  /** Common name of the client's certificate. */
  readonly certificate?: string;
  readonly from?: string;
  /** "inside": the member acted by itself, for example because a lease ended. */
  readonly way: "grpc" | "json" | "peer" | "inside";
  readonly call: string;
  readonly about?: Subject;
  /** The changed keys; of a call that failed, also those that it would have changed. */
  readonly keys?: readonly KeysText[];
  readonly reads?: readonly KeysText[];
  /** Number of keys that are not in `keys` and `reads`, because one line names only so many. */
  readonly moreKeys?: number;
  readonly revision?: Revision;
  readonly error?: string;
}

export type LineFields = { readonly [Name in keyof AuditLine]: AuditLine[Name] | undefined };

/** The JSON of a line. One JSON.stringify for the whole takes half as long again. */
export function lineText(fields: LineFields): string {
  const { user, certificate, from, about, keys, reads, moreKeys, revision, error } = fields;
  let text = `{"time":"${fields.time}"`;
  if (user !== undefined) text += `,"user":${JSON.stringify(user)}`;
  if (certificate !== undefined) text += `,"certificate":${JSON.stringify(certificate)}`;
  if (from !== undefined) text += `,"from":"${from}"`;
  text += `,"way":"${fields.way}","call":"${fields.call}"`;
  if (about !== undefined) text += `,"about":${JSON.stringify(about)}`;
  if (keys !== undefined) text += `,"keys":${JSON.stringify(keys)}`;
  if (reads !== undefined) text += `,"reads":${JSON.stringify(reads)}`;
  if (moreKeys !== undefined) text += `,"moreKeys":${moreKeys}`;
  if (revision !== undefined) text += `,"revision":${revision}`;
  if (error !== undefined) text += `,"error":${JSON.stringify(error)}`;
  return `${text}}\n`;
}

/** Stands in the log where lines are missing, because the disk was too slow or full. */
export interface GapLine {
  readonly time: string;
  readonly missing: number;
}

/** `keyBytesMax`: longer keys are cut. */
export function keysText({ key, rangeEnd }: KeySpan, keyBytesMax: number): KeysText {
  const from = keyText(key, keyBytesMax);
  if (rangeEnd.length === 0) return from;
  const isOpen = rangeEnd.length === 1 && rangeEnd[0] === 0;
  return isOpen ? { from } : { from, to: keyText(rangeEnd, keyBytesMax) };
}

function keyText(bytes: Uint8Array, bytesMax: number): KeyText {
  if (bytes.length <= bytesMax) return bytesText(bytes);
  let end = bytesMax;
  // Cut between two characters, so that the rest is still text.
  while (end > bytesMax - 3 && end > 0 && isInsideCharacter(bytes[end]!)) end--;
  return { startsWith: bytesText(bytes.subarray(0, end)) };
}

function isInsideCharacter(byte: number): boolean {
  return (byte & 0xc0) === 0x80;
}

/** The decoder puts this character in place of bytes that are not UTF-8. */
const replacement = "\ufffd";

function bytesText(bytes: Uint8Array): BytesText {
  const text = utf8Text(bytes);
  return text.includes(replacement) ? { base64: base64Text(bytes) } : text;
}
