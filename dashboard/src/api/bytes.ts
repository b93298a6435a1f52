/** Keys and values are bytes. The JSON API has them as base64. */

/** `ignoreBOM` keeps a byte-order mark in the text. */
const decoder = new TextDecoder("utf-8", { fatal: true, ignoreBOM: true });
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

/** The text, or undefined if the bytes are none that a person can read and write back unchanged. */
export function readableText(bytes: Uint8Array): string | undefined {
  try {
    const text = decoder.decode(bytes);
    // biome-ignore lint/suspicious/noControlCharactersInRegex: these are what makes a value unreadable.
    return /[\u0000-\u0008\u000b\u000c\u000e-\u001f\u007f]/.test(text) ? undefined : text;
  } catch {
    return undefined;
  }
}

/** For a list: bytes that are no readable text appear as \x1f. Different keys always look different. */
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

export function joined(...parts: readonly Uint8Array[]): Uint8Array {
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
