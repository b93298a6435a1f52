/** The keys of a watch, for people. */
import { compareBytes, prefixEnd } from "../bytes.js";
import { bytesAsText } from "./printed-text.js";

/** "key a", "prefix a/", "keys from a", "keys from a to b" or "all keys". */
export function rangeText({
  key,
  rangeEnd,
}: {
  readonly key: Uint8Array;
  readonly rangeEnd: Uint8Array;
}): string {
  const first = bytesAsText(key);
  if (rangeEnd.length === 0) return `key ${first}`;
  if (isZeroByte(rangeEnd)) return isZeroByte(key) ? "all keys" : `keys from ${first}`;
  const isPrefix = compareBytes(rangeEnd, prefixEnd(key)) === 0;
  return isPrefix ? `prefix ${first}` : `keys from ${first} to ${bytesAsText(rangeEnd)}`;
}

function isZeroByte(bytes: Uint8Array): boolean {
  return bytes.length === 1 && bytes[0] === 0;
}
