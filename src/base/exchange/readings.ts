/**
 * How the text in a file stands for bytes. An export names its reading in its first line. Any other file is text as it stands, but where
 * another reading is likely too, the user must choose.
 *
 *     bytes     text     base64     escaped       escaped-0.7
 *     =a        =a       PWE=       '=a           '=a
 *     007       007      MDA3       '007          007
 *     'a        'a       J2E=       ''a           'a
 *     0xff               /w==       base64:/w==   base64:/w==
 */
import { base64Text, utf8Bytes } from "../bytes.js";
import { readableText } from "../text/readable-text.js";
import { type Field, FormatError, fromBase64, isBase64, quotedExcerpt, type Reading } from "./format.js";

/** Completes "if the keys and values are". */
export const readingTexts: Readonly<Record<Reading, string>> = {
  text: "meant as they stand",
  base64: "base64",
  escaped: "copied from an exported table",
  "escaped-0.7": "from a table that 0.7.0 or earlier exported",
};

const bytesMark = "base64:";
const formulaOrMark = /^(?:[=+\-@\t\r']|base64:)/;
const truthValue = /^\s*(?:true|false)\s*$/i;
const numberOrTime =
  /^(?:[\d\s.,:/%()+\-\p{Sc}et]|[ap]m|(?:jan|feb|mar|apr|may|jun|jul|aug|sep|oct|nov|dec)[a-z]*(?![a-z]))+$/iu;
/** A spreadsheet saves it as it was. From twelve digits on, Excel writes an exponent. */
const shortInteger = /^(?:0|[1-9]\d{0,10})$/;
/** The largest number of a spreadsheet has 309 digits. */
const numberLengthMax = 400;

/** True if a spreadsheet would run the text, or save it in another form, or if it looks escaped itself. */
function needsApostrophe(text: string): boolean {
  if (formulaOrMark.test(text)) return true;
  if (text.length > numberLengthMax || shortInteger.test(text)) return false;
  return truthValue.test(text) || (/\d/.test(text) && numberOrTime.test(text));
}

/** The cell of an exported table. Spreadsheets and git change line ends, so a carriage return counts as binary. */
export function escapeCell(bytes: Uint8Array): string {
  const text = readableText(bytes);
  if (text === undefined || text.includes("\r")) return `${bytesMark}${base64Text(bytes)}`;
  return needsApostrophe(text) ? `'${text}` : text;
}

/** `what` names the field in an error. Errors: FormatError. */
export function bytesOf(field: Field, reading: Reading, what: string): Uint8Array {
  if (typeof field !== "string") return field;
  if (reading === "text") return utf8Bytes(field);
  if (reading === "base64") return fromBase64(field, `the ${what}`);
  if (field.startsWith(bytesMark))
    return fromBase64(field.slice(bytesMark.length), `what follows "${bytesMark}"`);
  if (reading === "escaped") return utf8Bytes(field.replace(/^'/, "").replaceAll("\r\n", "\n"));
  return utf8Bytes(field.replace(/^'(?='*[=+\-@\t\r])/, ""));
}

/**
 * Refuses a cell outside an export that looks escaped. It may be a password that begins so, or come from an export that has no mark: the
 * dashboard of 0.7.0 wrote none, and people copy rows. Errors: FormatError with choices.
 */
export function checkNotEscaped(cell: Field, what: string): void {
  if (typeof cell !== "string") return;
  const isEncoded = cell.startsWith(bytesMark) && isBase64(cell.slice(bytesMark.length));
  if (!isEncoded && !(cell.startsWith("'") && needsApostrophe(cell.slice(1)))) return;
  // Values are often secrets, so the message does not show them.
  throw new FormatError(
    `the ${what} begins with ${isEncoded ? `"${bytesMark}"` : "an apostrophe"}, like an escaped cell of an export, but the table is not marked as an export`,
    ["text", "escaped", "escaped-0.7"],
  );
}

/** True for padded base64 without white space, as JSON encoders write it. */
export function readsAsBase64(field: Field): field is string {
  return typeof field === "string" && field.length % 4 === 0 && !/\s/.test(field) && isBase64(field);
}

/** The error for a file of which all keys and values read as base64. `key` is one of them. */
export function base64Ambiguity(key: string): FormatError {
  const decoded = readableText(fromBase64(key, "the key"));
  return new FormatError(
    `All keys and values also read as base64, which etcd's JSON uses: the key ${quotedExcerpt(key)} could stand for ${decoded === undefined ? "binary data" : quotedExcerpt(decoded)}`,
    ["text", "base64"],
  );
}
