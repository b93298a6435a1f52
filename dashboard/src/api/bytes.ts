/** Keys and values are bytes. The JSON API has them as base64. */
import { readableText } from "../../../src/base/text/readable-text.js";

export { readableText };

const encoder = new TextEncoder();

export function toBase64(bytes: Uint8Array): string {
  let text = "";
  // A spread of a megabyte would be too many arguments.
  for (let at = 0; at < bytes.length; at += 8_192)
    text += String.fromCharCode(...bytes.subarray(at, at + 8_192));
  return btoa(text);
}

export function fromBase64(text: string | undefined): Uint8Array<ArrayBuffer> {
  return Uint8Array.from(atob(text ?? ""), (letter) => letter.charCodeAt(0));
}

export function utf8(text: string): Uint8Array {
  return encoder.encode(text);
}

/** Formats a key for a list. Bytes that are not readable text appear as \x1f. Different keys always look different. */
export function shownKey(bytes: Uint8Array): string {
  const text = readableText(bytes);
  if (text !== undefined && !/[\n\r\t\\\u200b-\u200f\u2028-\u202e\u2060-\u2069\ufeff]/.test(text))
    return text;
  return [...bytes]
    .map((byte) =>
      byte >= 0x20 && byte < 0x7f && byte !== 0x5c
        ? String.fromCharCode(byte)
        : `\\x${byte.toString(16).padStart(2, "0")}`,
    )
    .join("");
}

/** The end of the range of all keys that begin with `prefix`; a zero byte means all keys to the last. */
export function prefixEnd(prefix: Uint8Array): Uint8Array {
  const end = prefix.slice();
  for (let at = end.length - 1; at >= 0; at--) {
    if (end[at]! < 0xff) {
      end[at]!++;
      return end.subarray(0, at + 1);
    }
  }
  return Uint8Array.of(0);
}

export function joinBytes(...parts: readonly Uint8Array[]): Uint8Array {
  const all = new Uint8Array(parts.reduce((sum, part) => sum + part.length, 0));
  let at = 0;
  for (const part of parts) {
    all.set(part, at);
    at += part.length;
  }
  return all;
}

export function sameBytes(a: Uint8Array, b: Uint8Array): boolean {
  return a.length === b.length && a.every((byte, at) => byte === b[at]);
}
