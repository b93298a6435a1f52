/**
 * All state records, kept in memory. They are few (members, users, leases, data about the store), and their readers
 * need them synchronously and in order, which LevelDB can not do.
 */

import { allocatePooledBytes, bytesToLatin1, keptLatin1, latin1ToBytes } from "../../base/bytes.js";
import { LargeMap } from "../../base/collections/large-map.js";
import { crc32c } from "../../base/crc32c.js";
import { damagedStore } from "./damage.js";
import { encodeStateKey } from "./keys.js";
import type { StoreEntry } from "./level/ordered-store.js";

interface StateRecord {
  /**
   * The last value set, as a latin1 string: for a lease this takes a tenth of the memory of a byte array. Undefined
   * if the record was removed but is still in LevelDB.
   */
  value: string | undefined;
  /**
   * The checksum of the record in LevelDB; undefined if it is not there. Stored as a signed number: V8 keeps those
   * inside the object, while a number above 2^31 takes another 16 bytes.
   */
  durableChecksum: number | undefined;
}

function recordBytes(key: string, value: string | undefined): number {
  return value === undefined ? 0 : key.length + value.length;
}

export class StateTable {
  private readonly records = new LargeMap<string, StateRecord>();
  private bytes = 0;

  /** Bytes of all keys and their last values. */
  get sizeBytes(): number {
    return this.bytes;
  }

  get(key: string): Uint8Array | undefined {
    const value = this.records.get(key)?.value;
    return value === undefined ? undefined : latin1ToBytes(value);
  }

  /** `value` is a latin1 string. The record in LevelDB counts as unchanged until `makeDurable`. */
  set(key: string, value: string | undefined): void {
    const record = this.records.get(key);
    this.bytes += recordBytes(key, value) - recordBytes(key, record?.value);
    if (record !== undefined) record.value = value;
    else if (value !== undefined) this.records.set(key, { value, durableChecksum: undefined });
  }

  /** Copies one value at a time: a start lists records that may fill most of the heap. Skips those that are removed meanwhile. */
  *list(prefix: string): Generator<readonly [key: string, value: Uint8Array]> {
    const keys: string[] = [];
    for (const key of this.records.keys()) if (key.startsWith(prefix)) keys.push(key);
    for (const key of keys.sort()) {
      const value = this.get(key);
      if (value !== undefined) yield [key, value];
    }
  }

  all(): (readonly [key: string, value: string])[] {
    const found: (readonly [key: string, value: string])[] = [];
    for (const [key, { value }] of this.records.entries()) if (value !== undefined) found.push([key, value]);
    return found;
  }

  free(): void {
    this.records.clear();
  }

  /** The checksum of the record in LevelDB; undefined if it is not there. */
  durableChecksum(key: string): number | undefined {
    const checksum = this.records.get(key)?.durableChecksum;
    return checksum === undefined ? undefined : checksum >>> 0;
  }

  /** Call when LevelDB holds `key` with this checksum, or (undefined) no longer holds it. */
  makeDurable(key: string, checksum: number | undefined): void {
    const record = this.records.get(key);
    if (record === undefined) return;
    record.durableChecksum = checksum === undefined ? undefined : checksum | 0;
    if (record.value === undefined && checksum === undefined) this.records.delete(key);
  }

  /** Adds a record that was read from LevelDB at start. */
  load(key: string, bytes: Uint8Array, checksum: number): void {
    const value = keptLatin1(bytes);
    this.bytes += recordBytes(key, value) - recordBytes(key, this.records.get(key)?.value);
    this.records.set(key, { value, durableChecksum: checksum | 0 });
  }
}

interface StoredState {
  readonly bytes: Uint8Array;
  readonly checksum: number;
}

/** The bytes of a state record in LevelDB: the crc32c over key and value, then the value. */
export function encodeState(key: string, value: Uint8Array): StoredState {
  const bytes = allocatePooledBytes(4 + value.length);
  bytes.set(value, 4);
  const checksum = stateChecksum(encodeStateKey(key), value);
  new DataView(bytes.buffer, bytes.byteOffset, 4).setUint32(0, checksum);
  return { bytes, checksum };
}

/** The records in slices of LevelDB. Errors: DamageError. */
export async function* stateRecords(
  location: string,
  slices: AsyncIterable<readonly StoreEntry[]>,
): AsyncGenerator<
  readonly { readonly key: string; readonly value: Uint8Array; readonly checksum: number }[]
> {
  for await (const slice of slices) {
    yield slice.map(([encodedKey, bytes]) => {
      const key = bytesToLatin1(encodedKey.subarray(1));
      const stored = decodeState(encodedKey, bytes);
      if (stored === undefined)
        throw damagedStore(location, `the state record ${JSON.stringify(key)} fails its checksum`);
      return { key, ...stored };
    });
  }
}

/** The value, which shares the memory of `bytes`, and the checksum. Undefined if the record is damaged. */
export function decodeState(
  encodedKey: Uint8Array,
  bytes: Uint8Array,
): { readonly value: Uint8Array; readonly checksum: number } | undefined {
  if (bytes.length < 4) return undefined;
  const checksum = new DataView(bytes.buffer, bytes.byteOffset, 4).getUint32(0);
  const value = bytes.subarray(4);
  if (stateChecksum(encodedKey, value) !== checksum) return undefined;
  return { value, checksum };
}

function stateChecksum(encodedKey: Uint8Array, value: Uint8Array): number {
  return crc32c(value, crc32c(encodedKey));
}
