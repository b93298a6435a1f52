/** Compares and copies parts of keys. A loop is faster than a native call for the usual few bytes, and far slower for a megabyte. */
import { bytesToLatin1, writeLatin1 } from "../../../base/bytes.js";

const loopBytesMax = 64;
const chunkBytes = 1024;

/** Returns in how many of the `length` bytes from `start` on `bytes` agrees with `key` from `from` on. */
export function commonLength(
  key: string,
  from: number,
  bytes: Uint8Array,
  start: number,
  length: number,
): number {
  const limit = Math.min(length, key.length - from);
  let common = limit > chunkBytes ? commonChunks(key, from, bytes, start, limit) : 0;
  while (common < limit && key.charCodeAt(from + common) === bytes[start + common]) common++;
  return common;
}

function commonChunks(key: string, from: number, bytes: Uint8Array, start: number, length: number): number {
  let at = 0;
  for (let end = chunkBytes; end <= length; at = end, end += chunkBytes)
    if (bytesToLatin1(bytes, start + at, start + end) !== key.slice(from + at, from + end)) break;
  return at;
}

/** Negative if `key` from `from` on comes before these bytes, 0 if it equals them. */
export function compareKey(
  key: string,
  from: number,
  bytes: Uint8Array,
  start: number,
  length: number,
): number {
  const common = commonLength(key, from, bytes, start, length);
  if (common === length || from + common === key.length) return key.length - from - length;
  return key.charCodeAt(from + common) - bytes[start + common]!;
}

/** Writes `key` from `from` on. */
export function writeKey(key: string, from: number, target: Uint8Array, at: number): void {
  if (key.length - from > loopBytesMax) writeLatin1(key.slice(from), target, at);
  else for (let next = from; next < key.length; next++) target[at + next - from] = key.charCodeAt(next);
}

/** Returns the end in `target`. */
export function copyPart(
  source: Uint8Array,
  start: number,
  end: number,
  target: Uint8Array,
  at: number,
): number {
  if (end - start > loopBytesMax) target.set(source.subarray(start, end), at);
  else for (let next = start; next < end; next++) target[at + next - start] = source[next]!;
  return at + end - start;
}
