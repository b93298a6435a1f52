/**
 * The files of export and import, for the commands and the dashboard. They have one JSON object a line, with the key and the value as
 * text, or as base64 where they are none:
 *
 *     {"export":"begin","prefix":"app/"}
 *     {"key":"app/a","value":"1"}
 *     {"key":"app/b","valueBase64":"/w==","lease":"694d7b2c1f0e3a05"}
 *     {"export":"end"}
 *
 * The first line says that the file has all keys of a prefix, and the last that it was not cut off. Neither has a count or a revision, so
 * people can edit the lines between them, and the same keys give the same file. Other files need neither line. A file can also be a
 * table for spreadsheets (rows.ts).
 */
import { base64Bytes, base64Text, utf8Bytes } from "../bytes.js";
import { escapeControls } from "../text/printed-text.js";
import { readableText } from "../text/readable-text.js";
import { otherObjectText, otherPairText } from "./other-formats.js";

export interface ExchangedPair {
  readonly key: Uint8Array;
  readonly value: Uint8Array;
  /** 0: none. */
  readonly lease: bigint;
}

export type Line =
  | { readonly kind: "begin"; readonly prefix: Uint8Array }
  | { readonly kind: "pair"; readonly pair: ExchangedPair }
  | { readonly kind: "end" };

/** A file is invalid. */
export class FormatError extends Error {
  override readonly name = "FormatError";
}

export const wantedText =
  'A file to import has one JSON object a line, such as {"key":"a","value":"1"}, or is a table whose first row names the columns key and value. Base64 belongs in keyBase64 and valueBase64 instead: etcdctl -w json encodes both, and Consul the value.';

/** The text of an export, without line ends. */
export interface ExportFormat {
  begin(prefix: Uint8Array): string;
  pair(pair: ExchangedPair): string;
  readonly end: string;
}

export function beginLine(prefix: Uint8Array): string {
  return `{"export":"begin",${field("prefix", prefix)}}`;
}

export const endLine = '{"export":"end"}';

export function toLine({ key, value, lease }: ExchangedPair): string {
  const leaseField = lease === 0n ? "" : `,"lease":"${leaseText(lease)}"`;
  return `{${field("key", key)},${field("value", value)}${leaseField}}`;
}

export const jsonFormat: ExportFormat = { begin: beginLine, pair: toLine, end: endLine };

export function leaseText(lease: bigint): string {
  return BigInt.asUintN(64, lease).toString(16);
}

function field(name: string, bytes: Uint8Array): string {
  const text = readableText(bytes);
  if (text === undefined) return `"${name}Base64":"${base64Text(bytes)}"`;
  const json = JSON.stringify(text);
  // Beyond ASCII, JSON leaves characters as they are that control a terminal, or that some editors take for line ends.
  return `"${name}":${text.length === bytes.length ? json : escapeControls(json)}`;
}

/** Ignores unknown fields, unless they show that another program wrote the line. Errors: FormatError. */
export function fromLine(line: string): Line {
  const object = objectOf(line);
  if (object.key === undefined && object.keyBase64 === undefined) {
    if (object.export === "begin")
      return { kind: "begin", prefix: bytesOf("prefix", object.prefix, object.prefixBase64) };
    if (object.export === "end") return { kind: "end" };
    throw new FormatError(otherObjectText(Object.keys(object)) ?? `it has no key. ${wantedText}`);
  }
  if (object.key !== undefined || object.value !== undefined) {
    // Consul's flags are a number, and it encodes only values. People's own files may use the word for something else.
    const hasConsulFlags = typeof object.flags === "number" && object.value !== undefined;
    const names = Object.keys(object).filter((name) => name !== "flags" || hasConsulFlags);
    const refusal = otherPairText(names);
    if (refusal !== undefined) throw new FormatError(refusal);
  }
  const key = bytesOf("key", object.key, object.keyBase64);
  if (key.length === 0) throw new FormatError("it has no key");
  const value = bytesOf("value", object.value, object.valueBase64);
  return { kind: "pair", pair: { key, value, lease: leaseOf(object.lease) } };
}

function objectOf(line: string): Readonly<Record<string, unknown>> {
  try {
    if (line.startsWith("{")) return JSON.parse(line);
  } catch {}
  throw new FormatError(`this is no complete JSON object. ${wantedText}`);
}

function bytesOf(name: string, text: unknown, base64: unknown): Uint8Array {
  if (typeof base64 === "string") {
    if (typeof text === "string") throw new FormatError(`it has both ${name} and ${name}Base64`);
    return fromBase64(base64, `${name}Base64`);
  }
  if (typeof text === "string") {
    // An encoder would write U+FFFD in its place.
    if (/\p{Surrogate}/u.test(text)) throw new FormatError(`the ${name} has half of a surrogate pair`);
    return utf8Bytes(text);
  }
  if (text === undefined) throw new FormatError(`it has no ${name}`);
  const shown = JSON.stringify(text);
  const example = shown.length > exampleLengthMax ? "" : `: ${JSON.stringify(shown)}, not ${shown}`;
  throw new FormatError(`the ${name} must be a text in quotation marks${example}`);
}

const exampleLengthMax = 80;

/** Accepts what a browser's `atob` does. Node.js would skip all other characters. */
export function fromBase64(text: string, what: string): Uint8Array {
  try {
    const bytes = base64Bytes(text);
    // The first check is many times faster, and nearly always enough.
    if (base64Text(bytes) === text || isBase64(text.replace(/[ \t\r\n]/g, ""))) return bytes;
  } catch {}
  throw new FormatError(`${what} is no base64`);
}

/** The padding is optional. */
function isBase64(digits: string): boolean {
  const rest = digits.length % 4;
  return /^[A-Za-z0-9+/]*={0,2}$/.test(digits) && (digits.endsWith("=") ? rest === 0 : rest !== 1);
}

export function leaseOf(id: unknown): bigint {
  if (id === undefined || id === null || id === 0) return 0n;
  if (typeof id === "string" && /^[\da-f]{1,16}$/i.test(id)) return BigInt.asIntN(64, BigInt(`0x${id}`));
  throw new FormatError("the lease must be a hexadecimal ID in quotation marks");
}
