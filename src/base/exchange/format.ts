/**
 * The files of export and import, for the commands and the dashboard. They have one JSON object a line, with the key and the value as
 * text, or as base64 where they are none:
 *
 *     {"export":"begin","prefix":"app/"}
 *     {"key":"app/config","value":"fast"}
 *     {"key":"app/lock","valueBase64":"/w==","lease":"694d7b2c1f0e3a05"}
 *     {"export":"end","checksum":"crc32c:73c39823"}
 *
 * The first line says that the file has all keys of a prefix, and the last that it was neither cut off nor changed (checksum.ts). Neither
 * has a time or a revision, so the same keys give the same file. Other files need neither line. A file can also be a table for
 * spreadsheets (rows.ts).
 *
 * An export of chosen keys, such as the results of a search, begins with {"export":"chosen"}. It is complete for no prefix.
 */
import { base64Bytes, base64Text } from "../bytes.js";
import { escapeControls } from "../text/printed-text.js";
import { readableText } from "../text/readable-text.js";

export interface ExchangedPair {
  readonly key: Uint8Array;
  readonly value: Uint8Array;
  /** 0: none. */
  readonly lease: bigint;
}

/** How the text of a key or a value stands for its bytes (readings.ts). */
export const readings = ["text", "base64", "escaped", "escaped-0.7"] as const;
export type Reading = (typeof readings)[number];

/** Bytes if the line itself says how it is encoded. Otherwise the text, whose bytes depend on the reading. */
export type Field = string | Uint8Array;

export type Line =
  | { readonly kind: "begin"; readonly prefix: Field | undefined; readonly reading: Reading }
  | { readonly kind: "pair"; readonly key: Field; readonly value: Field; readonly lease: bigint }
  | { readonly kind: "end"; readonly checksum: string | undefined };

/** A file is invalid, or ambiguous. */
export class FormatError extends Error {
  override readonly name = "FormatError";

  /** `choices`: the readings of an ambiguous file, of which the user must name one. */
  constructor(
    message: string,
    readonly choices: readonly Reading[] = [],
  ) {
    super(message);
  }
}

export const expectedFormatText =
  'A file to import has one JSON object a line, such as {"key":"a","value":"1"}, or is a table whose first row names the columns key and value. Base64 belongs in keyBase64 and valueBase64 instead.';

/** The text of an export, without line ends. */
export interface ExportFormat {
  /** `prefix`: undefined for chosen keys. */
  begin(prefix: Uint8Array | undefined): string;
  pair(pair: ExchangedPair): string;
  end(checksum: string): string;
}

export const jsonFormat: ExportFormat = {
  begin: (prefix) => (prefix ? `{"export":"begin",${field("prefix", prefix)}}` : '{"export":"chosen"}'),
  pair({ key, value, lease }) {
    const leaseField = lease === 0n ? "" : `,"lease":"${leaseText(lease)}"`;
    return `{${field("key", key)},${field("value", value)}${leaseField}}`;
  },
  end: (checksum) => `{"export":"end","checksum":"${checksum}"}`,
};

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

const fieldNames = {
  begin: ["export", "prefix", "prefixBase64"],
  chosen: ["export"],
  pair: ["key", "value", "keyBase64", "valueBase64", "lease"],
  end: ["export", "checksum"],
} as const;

/** Errors: FormatError. */
export function fromLine(line: string): Line {
  const object = objectOf(line);
  const kind = (["begin", "chosen", "end"] as const).find((mark) => mark === object.export) ?? "pair";
  const names = Object.keys(object);
  checkNames("field", names, fieldNames[kind]);
  const parsed = lineOf(kind, object);
  // JSON.parse keeps only the last of two equal names. Inside a string, a quotation mark follows a backslash, so none matches there.
  if ((line.match(/[{,]\s*"\w+"\s*:/g)?.length ?? 0) > names.length)
    throw new FormatError("it has a field twice. Give each key its own line");
  return parsed;
}

function lineOf(kind: keyof typeof fieldNames, object: Readonly<Record<string, unknown>>): Line {
  switch (kind) {
    case "begin":
      return { kind, prefix: fieldOf("prefix", object), reading: "text" };
    case "chosen":
      return { kind: "begin", prefix: undefined, reading: "text" };
    case "pair":
      return {
        kind,
        key: fieldOf("key", object),
        value: fieldOf("value", object),
        lease: leaseOf(object.lease),
      };
    case "end":
      return { kind, checksum: String(object.checksum ?? "") || undefined };
  }
}

/** An unknown name may say that the value is encoded, or that the key expires. Errors: FormatError. */
export function checkNames(
  what: "field" | "column",
  names: readonly string[],
  known: readonly string[],
): void {
  const unknown = names.find((name) => !known.includes(name));
  if (unknown === undefined) return;
  throw new FormatError(
    `the ${what} ${quotedExcerpt(unknown)} is unknown, and may change what the others mean. Keep only ${known.join(", ")}, and check whether the file's keys or values are base64`,
  );
}

const shownLengthMax = 80;

/** Quotes the start of `text` for an error message. */
export function quotedExcerpt(text: string): string {
  return JSON.stringify(text.length > shownLengthMax ? `${text.slice(0, shownLengthMax)}…` : text);
}

function objectOf(line: string): Readonly<Record<string, unknown>> {
  try {
    if (line.startsWith("{")) return JSON.parse(line);
  } catch {}
  throw new FormatError(`this is no complete JSON object. ${expectedFormatText}`);
}

function fieldOf(name: string, object: Readonly<Record<string, unknown>>): Field {
  const [text, base64] = [object[name] ?? undefined, object[`${name}Base64`] ?? undefined];
  if (text !== undefined && base64 !== undefined)
    throw new FormatError(`it has both ${name} and ${name}Base64`);
  if (typeof base64 === "string") return fromBase64(base64, `${name}Base64`);
  if (typeof text === "string") {
    // An encoder would write U+FFFD in its place.
    if (!text.isWellFormed()) throw new FormatError(`the ${name} has half of a surrogate pair`);
    return text;
  }
  if (text === undefined && base64 === undefined)
    throw new FormatError(`it has no ${name}${name === "value" ? '. An empty one is ""' : ""}`);
  const json = JSON.stringify(text ?? base64);
  const example = json.length > shownLengthMax ? "" : `: ${JSON.stringify(json)}, not ${json}`;
  throw new FormatError(`the ${name} must be a text in quotation marks${example}`);
}

/** Accepts what a browser's `atob` does. Node.js would skip all other characters. */
export function fromBase64(text: string, what: string): Uint8Array {
  try {
    const bytes = base64Bytes(text);
    // The first check is many times faster, and nearly always enough.
    if (base64Text(bytes) === text || isBase64(text)) return bytes;
  } catch {}
  throw new FormatError(`${what} is no base64`);
}

/** The padding is optional, and white space is skipped. */
export function isBase64(text: string): boolean {
  const digits = text.replace(/[ \t\r\n]/g, "");
  const rest = digits.length % 4;
  return /^[A-Za-z0-9+/]*={0,2}$/.test(digits) && (digits.endsWith("=") ? rest === 0 : rest !== 1);
}

export function leaseOf(id: unknown): bigint {
  if (id === undefined || id === null || id === 0) return 0n;
  if (typeof id === "string" && /^[\da-f]{1,16}$/i.test(id)) return BigInt.asIntN(64, BigInt(`0x${id}`));
  throw new FormatError("the lease must be a hexadecimal ID in quotation marks");
}
