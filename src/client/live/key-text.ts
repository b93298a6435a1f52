/**
 * Keys and values in the memory of a live copy. They are kept as latin1 strings with one character for each byte. Such a string takes
 * less memory than a byte array, and does not keep the whole answer alive in which it came. Most keys and values are ASCII, and
 * then the program gets the same string.
 */
import { bytesToLatin1, latin1ToBytes, utf8Bytes, utf8Text } from "../../base/bytes.js";
import { strictText } from "../../base/text/readable-text.js";
import { type BytesLike, toBytes } from "../bytes.js";

const ascii = /^[\0-\x7f]*$/;
const otherBytes = /[\x80-\xff]/g;
/**
 * A key that is not UTF-8 gets a text too: each byte above 0x7f is one of these characters, which no UTF-8 text has. Python shows
 * names of files in the same way (PEP 383).
 */
const escaped = /[\udc80-\udcff]/g;
const escapedKey = /^[\0-\x7f\udc80-\udcff]*$/;
const escapeOffset = 0xdc00;

/** The text of a key or value. In a value, bytes that are not UTF-8 become U+FFFD. */
export function textOf(latin1: string): string {
  return ascii.test(latin1) ? latin1 : utf8Text(latin1ToBytes(latin1));
}

export function nameOfKey(key: string): string {
  if (ascii.test(key)) return key;
  const escapeByte = (byte: string): string => String.fromCharCode(escapeOffset + byte.charCodeAt(0));
  return strictText(latin1ToBytes(key)) ?? key.replace(otherBytes, escapeByte);
}

/** The opposite of `nameOfKey`. */
export function keyOfName(name: BytesLike): string {
  if (typeof name !== "string") return bytesToLatin1(toBytes(name));
  if (ascii.test(name)) return name;
  if (!escapedKey.test(name)) return bytesToLatin1(utf8Bytes(name));
  return name.replace(escaped, (byte) => String.fromCharCode(byte.charCodeAt(0) - escapeOffset));
}
