/**
 * CRC32C (Castagnoli, polynomial 0x1EDC6F41 reflected), as used by iSCSI (RFC 3720, section 12.1) and by etcd's log.
 *
 * WebAssembly computes it in steps of 16 bytes. It reads its own memory only, so the bytes are copied there. A loop in JavaScript takes
 * the bytes after the last step, and short input: 16 bytes cost 0.04 µs there and 63 bytes 0.17 µs, 64 bytes cost 0.12 µs in
 * WebAssembly, and 4 KB cost 2.5 µs. Native code needs 28 µs for 100 KB, and WebAssembly 70 µs. It comes from outside
 * (`offerNativeCrc32c`), and some platforms have none.
 */
import { crc32cModule, slices, tableBytes } from "./crc32c-module.js";

const polynomial = 0x82f63b78;
/** Shorter input is faster in JavaScript. */
const moduleBytesMin = 64;
/** Shorter input is faster in WebAssembly. */
const nativeBytesMin = 1024;
const stepBytes = 16;
/** Signed, because V8 would handle unsigned values above 2^31 as floating-point numbers in the loop below. */
const tables = new Int32Array(slices * 256);

for (let byte = 0; byte < 256; byte++) {
  let crc = byte;
  for (let bit = 0; bit < 8; bit++) crc = (crc & 1) === 1 ? (crc >>> 1) ^ polynomial : crc >>> 1;
  tables[byte] = crc;
}
for (let byte = 0; byte < 256; byte++) {
  for (let slice = 1; slice < slices; slice++) {
    const previous = tables[(slice - 1) * 256 + byte]!;
    tables[slice * 256 + byte] = (previous >>> 8) ^ tables[previous & 0xff]!;
  }
}

interface Compiled {
  /** Empty without WebAssembly. */
  readonly room: Uint8Array;
  /** Continues `crc` over the bytes from `at` to `end` of the memory: a multiple of `stepBytes`. */
  readonly update: (crc: number, at: number, end: number) => number;
}

/** Declared here, because the pure layers compile without the types of any platform. */
interface WebAssemblyApi {
  readonly Module: new (bytes: Uint8Array) => object;
  readonly Instance: new (
    module: object,
  ) => {
    readonly exports: {
      readonly memory: { readonly buffer: ArrayBuffer };
      readonly update: Compiled["update"];
    };
  };
}

let compiled: Compiled | undefined;

/** Takes 0.5 ms. WebAssembly can be switched off, or find no address space (`ulimit -v`). */
function compile(): Compiled {
  try {
    const { Module, Instance } = (globalThis as unknown as { WebAssembly: WebAssemblyApi }).WebAssembly;
    const { memory, update } = new Instance(new Module(crc32cModule())).exports;
    const numbers = new DataView(memory.buffer);
    for (let at = 0; at < tables.length; at++) numbers.setInt32(4 * at, tables[at]!, true);
    return { room: new Uint8Array(memory.buffer, tableBytes), update };
  } catch {
    return { room: new Uint8Array(0), update: (crc) => crc };
  }
}

export function hasWebAssemblyCrc32c(): boolean {
  compiled ??= compile();
  return compiled.room.length > 0;
}

/** Computes the same as `crc32c(bytes, previous)`. */
export type NativeCrc32c = (bytes: Uint8Array, previous: number) => number;

let native: NativeCrc32c | undefined;

/** `load` throws if this platform has no native code. */
export function offerNativeCrc32c(load: () => NativeCrc32c): void {
  native ??= load();
}

/**
 * The checksum of `bytes` from `start` to `end`. `previous` is the checksum of the preceding bytes, or 0 if there are
 * none: `crc32c(b, crc32c(a)) === crc32c(ab)`.
 */
export function crc32c(bytes: Uint8Array, previous = 0, start = 0, end = bytes.length): number {
  if (end - start >= nativeBytesMin && native !== undefined)
    return native(bytes.subarray(start, end), previous);
  let crc = ~previous;
  let at = start;
  if (end - start >= moduleBytesMin) {
    compiled ??= compile();
    const { room, update } = compiled;
    for (;;) {
      const length = Math.min(room.length, end - at) & -stepBytes;
      if (length === 0) break;
      room.set(bytes.subarray(at, at + length));
      crc = update(crc, tableBytes, tableBytes + length);
      at += length;
    }
  }
  for (; at < end; at++) crc = (crc >>> 8) ^ tables[(crc ^ bytes[at]!) & 0xff]!;
  return ~crc >>> 0;
}

/** Overwrites the last four bytes, so that `crc32c(bytes)` is `checksum`. It runs the 32 shifts of those bytes backwards. */
export function forceCrc32c(bytes: Uint8Array, checksum: number): void {
  const at = bytes.length - 4;
  let crc = ~checksum;
  for (let bit = 0; bit < 32; bit++) crc = crc < 0 ? ((crc ^ polynomial) << 1) | 1 : crc << 1;
  new DataView(bytes.buffer, bytes.byteOffset).setInt32(at, crc ^ ~crc32c(bytes, 0, 0, at), true);
}

/** x^(8 · 2^k) modulo the polynomial, by k. The highest bit of a number is the coefficient of x^0. */
const powers = new Int32Array(32);
powers[0] = 1 << 23;
for (let k = 1; k < powers.length; k++) powers[k] = product(powers[k - 1]!, powers[k - 1]!);
/** The last factors for lengths, because most parts of a store have one of a few lengths. */
const knownFactors = 1_024;
const factorLengths = new Float64Array(knownFactors);
const factors = new Int32Array(knownFactors).fill(1 << 31);

/**
 * The checksum of two parts from their own checksums: `joinCrc32c(crc32c(a), crc32c(b), b.length) === crc32c(ab)`. It takes some
 * 50 ns, whatever the length. To append n bytes multiplies a checksum by x^8n (Mark Adler's `crc32_combine` in zlib).
 */
export function joinCrc32c(first: number, second: number, secondBytes: number): number {
  const slot = secondBytes % knownFactors;
  if (factorLengths[slot] !== secondBytes) {
    factorLengths[slot] = secondBytes;
    factors[slot] = factorOf(secondBytes);
  }
  return (product(factors[slot]!, first) ^ second) >>> 0;
}

function factorOf(bytes: number): number {
  let factor = 1 << 31;
  for (let left = bytes, k = 0; left > 0; left = Math.floor(left / 2), k++)
    if (left % 2 === 1) factor = product(powers[k]!, factor);
  return factor;
}

/** Multiplies modulo the polynomial. */
function product(a: number, b: number): number {
  let result = 0;
  for (let left = a, shifted = b; left !== 0; left <<= 1) {
    if (left < 0) result ^= shifted;
    shifted = (shifted & 1) === 1 ? (shifted >>> 1) ^ polynomial : shifted >>> 1;
  }
  return result;
}
