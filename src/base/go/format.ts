/** Formats text like Go's fmt, encoding/json and go-humanize. */
import { isUtf8 } from "node:buffer";
import { escapedCharacters } from "./values.js";

const printable = /^[\p{L}\p{M}\p{N}\p{P}\p{S} ]$/u;
const escaped = /["\\]|[^\p{L}\p{M}\p{N}\p{P}\p{S} ]/gu;

/** Formats bytes as a Go string literal, like `%q`. Invalid UTF-8 becomes \x.., invisible characters \u.... */
export function quoteBytes(bytes: Uint8Array): string {
  // Ten times as fast, which counts for values of a megabyte.
  if (isUtf8(bytes)) return `"${Buffer.from(bytes).toString("utf8").replace(escaped, quoteCharacter)}"`;
  let quoted = '"';
  let at = 0;
  while (at < bytes.length) {
    const length = utf8Length(bytes, at);
    if (length === 0) {
      quoted += `\\x${bytes[at]!.toString(16).padStart(2, "0")}`;
      at++;
      continue;
    }
    quoted += quoteCharacter(Buffer.from(bytes.subarray(at, at + length)).toString("utf8"));
    at += length;
  }
  return `${quoted}"`;
}

export function quoteText(text: string): string {
  return quoteBytes(Buffer.from(text, "utf8"));
}

function quoteCharacter(character: string): string {
  const escaped = escapedCharacters[character];
  if (escaped !== undefined) return escaped;
  if (printable.test(character)) return character;
  const code = character.codePointAt(0)!;
  if (code < 0x20 || code === 0x7f) return `\\x${code.toString(16).padStart(2, "0")}`;
  if (code < 0x10000) return `\\u${code.toString(16).padStart(4, "0")}`;
  return `\\U${code.toString(16).padStart(8, "0")}`;
}

/** Returns the length in bytes of the UTF-8 character at `at`, or 0 if it is invalid (RFC 3629 section 4). */
export function utf8Length(bytes: Uint8Array, at: number): number {
  const first = bytes[at]!;
  if (first < 0x80) return 1;
  const length = first >= 0xf0 ? 4 : first >= 0xe0 ? 3 : 2;
  if (first < 0xc2 || first > 0xf4 || at + length > bytes.length) return 0;
  for (let offset = 1; offset < length; offset++) if ((bytes[at + offset]! & 0xc0) !== 0x80) return 0;
  const second = bytes[at + 1]!;
  const overlong = (first === 0xe0 && second < 0xa0) || (first === 0xf0 && second < 0x90);
  const surrogate = first === 0xed && second > 0x9f;
  const tooHigh = first === 0xf4 && second > 0x8f;
  return overlong || surrogate || tooHigh ? 0 : length;
}

const jsonUnsafe = /[<>&\u2028\u2029]/g;

/** Formats a JSON string like Go's encoder, which also escapes <, >, & and the two line separators. */
export function jsonText(text: string): string {
  const escapeUnsafe = (character: string): string =>
    `\\u${character.charCodeAt(0).toString(16).padStart(4, "0")}`;
  return JSON.stringify(text).replace(jsonUnsafe, escapeUnsafe);
}

/** Formats a 64-bit id in hexadecimal, with leading zeros up to `digits`. */
export function hexId(id: bigint, digits = 0): string {
  return BigInt.asUintN(64, id).toString(16).padStart(digits, "0");
}

/** Names from clients could hold control characters for the terminal. */
export function printableName(name: Uint8Array | string): string {
  return quoteBytes(typeof name === "string" ? Buffer.from(name) : name).slice(1, -1);
}

/** Formats a list like Go's %q. */
export function goList(texts: readonly string[]): string {
  return `[${texts.map((text) => JSON.stringify(text)).join(" ")}]`;
}
