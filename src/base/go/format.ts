/** Formats text like Go's fmt, encoding/json and go-humanize. */
import { viewOf } from "../bytes.js";
import { escapedCharacters } from "./values.js";

/** `\xff` for one byte. No escape of a longer character takes more for each of its bytes. */
const quotedBytesMax = 4;

/** How each byte is quoted if it is no part of a longer character: up to four bytes as a little-endian number, and their count. */
let singleBytes: { readonly words: Uint32Array; readonly lengths: Uint8Array } | undefined;
/** By code point: 1 if it is printable, −1 if it is not, and 0 until that is first asked. */
let printableCodes: Int8Array | undefined;

function quoteSingleBytes(): NonNullable<typeof singleBytes> {
  const texts = Array.from({ length: 256 }, (_, byte) => {
    const character = String.fromCharCode(byte);
    const isPlain = byte >= 0x20 && byte < 0x7f;
    return escapedCharacters[character] ?? (isPlain ? character : `\\x${byte.toString(16).padStart(2, "0")}`);
  });
  return {
    words: Uint32Array.from(texts, (text) => Buffer.from(text.padEnd(quotedBytesMax)).readUInt32LE()),
    lengths: Uint8Array.from(texts, (text) => text.length),
  };
}

/** `code` is not ASCII. At the top of the module, the pattern would cost each command 1 ms. */
function isPrintable(code: number): boolean {
  printableCodes ??= new Int8Array(0x110000);
  printableCodes[code] ||= /^[\p{L}\p{M}\p{N}\p{P}\p{S}]$/u.test(String.fromCodePoint(code)) ? 1 : -1;
  return printableCodes[code] === 1;
}

/** Formats bytes as a Go string literal, like `%q`. Invalid UTF-8 becomes \x.., invisible characters \u.... */
export class Quoter {
  private memory: Buffer = Buffer.alloc(0);
  private view = viewOf(this.memory);

  /** Returns the literal as UTF-8. The next call overwrites it. */
  quote(bytes: Uint8Array): Buffer {
    const bytesMax = quotedBytesMax * bytes.length + 2;
    if (this.memory.length < bytesMax) {
      this.memory = Buffer.allocUnsafe(bytesMax);
      this.view = viewOf(this.memory);
    }
    singleBytes ??= quoteSingleBytes();
    const { words, lengths } = singleBytes;
    const { memory, view } = this;
    memory[0] = 0x22;
    let end = 1;
    for (let at = 0; at < bytes.length; at++) {
      const byte = bytes[at]!;
      const length = byte < 0xc2 ? 0 : utf8Length(bytes, at);
      if (length === 0) {
        view.setUint32(end, words[byte]!, true);
        end += lengths[byte]!;
      } else {
        end = this.writeCharacter(bytes, at, length, end);
        at += length - 1;
      }
    }
    memory[end] = 0x22;
    return memory.subarray(0, end + 1);
  }

  /** Writes a character of several bytes at `start`, and returns where it ends. */
  private writeCharacter(bytes: Uint8Array, at: number, length: number, start: number): number {
    const { memory } = this;
    let code = bytes[at]! & (0x7f >> length);
    for (let offset = 1; offset < length; offset++) code = (code << 6) | (bytes[at + offset]! & 0x3f);
    if (isPrintable(code)) {
      for (let offset = 0; offset < length; offset++) memory[start + offset] = bytes[at + offset]!;
      return start + length;
    }
    const digits = code.toString(16);
    const escaped = code < 0x10000 ? `\\u${digits.padStart(4, "0")}` : `\\U${digits.padStart(8, "0")}`;
    return start + memory.write(escaped, start, "latin1");
  }
}

export function quoteBytes(bytes: Uint8Array): string {
  return new Quoter().quote(bytes).toString();
}

export function quoteText(text: string): string {
  return quoteBytes(Buffer.from(text, "utf8"));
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
