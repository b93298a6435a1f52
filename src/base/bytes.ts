/**
 * Byte strings. Requests carry keys as `Uint8Array`. Indexes hold them as latin1 strings with one character for each
 * byte: then `<` compares them in byte order, and V8 stores each character in one byte.
 *
 * The functions use Node's Buffer, because its loops are native code. They declare only the parts that they need, so
 * that the pure layers compile without Node's type declarations.
 */

import { noteAllocation } from "./allocations.js";
import { limits } from "./limits.js";

interface NativeBytes extends Uint8Array {
  latin1Slice(start: number, end: number): string;
  base64Slice(start: number, end: number): string;
  latin1Write(text: string, offset: number, length: number): number;
  toString(encoding?: "utf8"): string;
}
interface NativeBuffers {
  readonly prototype: NativeBytes;
  from(text: string, encoding: "latin1" | "utf8" | "hex" | "base64"): NativeBytes;
  from(buffer: ArrayBufferLike, offset: number, length: number): NativeBytes;
  concat(parts: readonly Uint8Array[], totalBytes?: number): NativeBytes;
  compare(a: Uint8Array, b: Uint8Array): number;
  allocUnsafe(sizeBytes: number): NativeBytes;
  allocUnsafeSlow(sizeBytes: number): NativeBytes;
}

const native = (globalThis as unknown as { Buffer: NativeBuffers }).Buffer;
/** They work on any Uint8Array. */
const { base64Slice, latin1Slice, latin1Write } = native.prototype;

export const emptyBytes: Uint8Array = new Uint8Array(0);

/** A single zero byte. As a range end it means "all keys from this one on"; as a key it is the smallest key. */
export const zeroByte: Uint8Array = new Uint8Array(1);

/**
 * Returns the smallest key above all keys that start with `prefix`: the last byte below 0xff is incremented
 * and the bytes after it are removed. "a" → "b", "a\xff" → "b". For "\xff" no such key exists; the result is
 * `\0`, which means no upper limit.
 */
export function prefixEnd(prefix: Uint8Array): Uint8Array {
  let last = prefix.length - 1;
  while (last >= 0 && prefix[last] === 0xff) last--;
  if (last < 0) return zeroByte;
  const end = copyBytes(prefix.subarray(0, last + 1));
  end[last] = end[last]! + 1;
  return end;
}

/** The bytes from `start` to `end` as a latin1 string: each character code is one byte. */
export function bytesToLatin1(bytes: Uint8Array, start = 0, end = bytes.length): string {
  noteAllocation(end - start);
  return latin1Slice.call(bytes, start, end);
}

/**
 * Decodes like `bytesToLatin1`, for records that a member keeps. The text lies in the heap, whose measurement decides whether more is
 * accepted.
 */
export function keptLatin1(bytes: Uint8Array, start = 0, end = bytes.length): string {
  const split = start + limits.heapTextBytesMax;
  if (end <= split) return bytesToLatin1(bytes, start, end);
  return bytesToLatin1(bytes, start, split) + keptLatin1(bytes, split, end);
}

/** The bytes of a latin1 string (see `bytesToLatin1`). */
export function latin1ToBytes(text: string): Uint8Array {
  noteAllocation(text.length);
  return native.from(text, "latin1");
}

/** The same into `target`, from `offset` on. */
export function writeLatin1(text: string, target: Uint8Array, offset: number): void {
  latin1Write.call(target, text, offset, text.length);
}

export function utf8Bytes(text: string): Uint8Array {
  noteAllocation(text.length);
  return native.from(text, "utf8");
}

export function utf8Text(bytes: Uint8Array): string {
  noteAllocation(bytes.length);
  return native.from(bytes.buffer, bytes.byteOffset, bytes.length).toString("utf8");
}

const wholeBase64 = /^(?:[A-Za-z0-9+/]{4})*(?:[A-Za-z0-9+/]{2}==|[A-Za-z0-9+/]{3}=)?$/;

/** True if Go's base64.StdEncoding reads the text, which may have line ends. */
export function isBase64(text: string): boolean {
  return wholeBase64.test(text.replace(/[\r\n]/g, ""));
}

/** The bytes of a base64 text; characters outside of base64 are skipped. */
export function base64Bytes(text: string): Uint8Array {
  return native.from(text, "base64");
}

export function base64Text(bytes: Uint8Array): string {
  return base64OfPart(bytes, 0, bytes.length);
}

export function base64OfPart(bytes: Uint8Array, start: number, end: number): string {
  return base64Slice.call(bytes, start, end);
}

/** The concatenation of all parts, in a new buffer. */
export function concatBytes(parts: readonly Uint8Array[]): Uint8Array {
  const sizeBytes = partsBytes(parts);
  noteAllocation(sizeBytes);
  return native.concat(parts, sizeBytes);
}

/** Size of an encoded message, which has one part or several. */
export function partsBytes(parts: Uint8Array | readonly Uint8Array[]): number {
  if (parts instanceof Uint8Array) return parts.length;
  let bytes = 0;
  for (let i = 0; i < parts.length; i++) bytes += parts[i]!.length;
  return bytes;
}

/** Compares in byte order: negative if `a` comes first, 0 if equal, positive if `b` comes first. */
export function compareBytes(a: Uint8Array, b: Uint8Array): number {
  return native.compare(a, b);
}

/** Same length and same bytes. */
export function equalBytes(a: Uint8Array, b: Uint8Array): boolean {
  return a.length === b.length && native.compare(a, b) === 0;
}

/**
 * Memory with undefined content, for bytes that are freed soon or together. Small pieces share Node's pool
 * (`Buffer.poolSize`, raised in server/run-server.ts), because a separate ArrayBuffer costs more than filling it.
 */
export function allocatePooledBytes(sizeBytes: number): Uint8Array {
  noteAllocation(sizeBytes);
  return native.allocUnsafe(sizeBytes);
}

/** Memory with undefined content in a separate ArrayBuffer, not in the shared pool. */
export function allocateBytes(sizeBytes: number): Uint8Array {
  noteAllocation(sizeBytes);
  return native.allocUnsafeSlow(sizeBytes);
}

/** A copy in the shared pool, for bytes that are freed soon. */
export function copyPooledBytes(bytes: Uint8Array): Uint8Array {
  const copy = allocatePooledBytes(bytes.length);
  copy.set(bytes);
  return copy;
}

/** A copy in a separate ArrayBuffer. It does not keep the original memory alive. */
export function copyBytes(bytes: Uint8Array): Uint8Array {
  const copy = allocateBytes(bytes.length);
  copy.set(bytes);
  return copy;
}

/** True for bytes that keep a much larger block of other bytes in memory. */
export function isInLargerBlock(bytes: Uint8Array): boolean {
  return bytes.length * 2 < bytes.buffer.byteLength;
}

export function withoutBlock(bytes: Uint8Array): Uint8Array {
  return isInLargerBlock(bytes) ? copyBytes(bytes) : bytes;
}

export function viewOf(bytes: Uint8Array): DataView {
  return new DataView(bytes.buffer, bytes.byteOffset, bytes.byteLength);
}

/** Reads a big-endian number, without the allocation of a view. */
export function uint32At(bytes: Uint8Array, at: number): number {
  return ((bytes[at]! << 24) | (bytes[at + 1]! << 16) | (bytes[at + 2]! << 8) | bytes[at + 3]!) >>> 0;
}
