/**
 * mvccpb.KeyValue as bytes. A pair is encoded once, at the put, and then stored and sent as it is. Fields are
 * in the order of their numbers and zeros are left out, as in Go's protobuf, because the bytes go into the
 * hash that members compare.
 *
 * Example: key "a", created at 2, modified at 3, version 2, value "x", no lease:
 * 0a 01 61 | 10 02 | 18 03 | 20 02 | 2a 01 78
 */
import type { LeaseId, Revision } from "../../base/brand.js";
import { allocatePooledBytes, bytesToLatin1, emptyBytes } from "../../base/bytes.js";
import { crc32c } from "../../base/crc32c.js";
import { field, messageReader } from "../../base/protobuf/message-reader.js";
import {
  bytesFieldSize,
  int64FieldSize,
  ProtoError,
  ProtoReader,
  ProtoWriter,
  varintBigSize,
} from "../../base/protobuf/protowire.js";

/** All fields of a stored pair. Key and value share memory with the bytes that they were read from. */
export interface KeyValue {
  readonly key: Uint8Array;
  readonly createRevision: Revision;
  readonly modRevision: Revision;
  readonly version: number;
  readonly value: Uint8Array;
  /** 0: no lease. */
  readonly lease: LeaseId;
}

const keyTag = 0x0a;
const createTag = 0x10;
const modTag = 0x18;
const versionTag = 0x20;
const valueTag = 0x2a;
const leaseTag = 0x30;
/** This tag occurs only in the head of a pair. */
const valueBytesTag = 0x38;
const checksumTag = 0x40;

interface PairMemory {
  allocate(sizeBytes: number): Uint8Array;
}
const pooledMemory: PairMemory = { allocate: allocatePooledBytes };

/** Returns the protobuf bytes, in `memory`. */
export function encodeKeyValue(pair: KeyValue, memory = pooledMemory): Uint8Array {
  const { key, createRevision, modRevision, version, value, lease } = pair;
  const size =
    (key.length === 0 ? 0 : bytesFieldSize(key.length)) +
    int64FieldSize(createRevision) +
    int64FieldSize(modRevision) +
    int64FieldSize(version) +
    (value.length === 0 ? 0 : bytesFieldSize(value.length)) +
    (lease === 0n ? 0 : 1 + varintBigSize(lease));
  return new ProtoWriter(memory.allocate(size))
    .bytesField(1, key)
    .int64Field(2, createRevision)
    .int64Field(3, modRevision)
    .int64Field(4, version)
    .bytesField(5, value)
    .bigField(6, lease)
    .finish();
}

/** Returns the stored bytes of a delete: only the key. */
export function encodeTombstone(key: Uint8Array): Uint8Array {
  return new ProtoWriter(allocatePooledBytes(bytesFieldSize(key.length))).bytesField(1, key).finish();
}

/** The length of `encodeTombstone` for a key of this length. */
export function tombstoneBytes(length: number): number {
  return length === 0 ? 0 : bytesFieldSize(length);
}

/** Returns the pair of a delete event: the key, and the revision of the delete. */
export function encodeDeleted(key: Uint8Array, modRevision: Revision): Uint8Array {
  return encodeKeyValue({ key, createRevision: 0, modRevision, version: 0, value: emptyBytes, lease: 0n });
}

const readKeyValue = messageReader<KeyValue>({
  key: field.bytes(1),
  createRevision: field.int64(2),
  modRevision: field.int64(3),
  version: field.int64(4),
  value: field.bytes(5),
  lease: field.int64Big(6),
});

/** Reads all fields. Errors: ProtoError. */
export function decodeKeyValue(bytes: Uint8Array): KeyValue {
  return readKeyValue(new ProtoReader(bytes));
}

/**
 * Returns the key as a latin1 string. In bytes from `encodeKeyValue` it is the first field, so no other field
 * is read.
 */
export function storedKey(bytes: Uint8Array): string {
  return bytesToLatin1(storedKeyBytes(bytes));
}

/** Returns the key. It shares memory with `bytes`. */
export function storedKeyBytes(bytes: Uint8Array): Uint8Array {
  return sliceField(bytes, keyTag);
}

/** Returns the value, empty if there is none. It shares memory with `bytes`. */
export function storedValue(bytes: Uint8Array): Uint8Array {
  return sliceField(bytes, valueTag);
}

/** Returns the lease; 0 if there is none. */
export function storedLease(bytes: Uint8Array): LeaseId {
  return decodeKeyValue(bytes).lease;
}

function sliceField(bytes: Uint8Array, wanted: number): Uint8Array {
  const reader = new ProtoReader(bytes);
  while (reader.more) {
    const tag = reader.tag();
    if (tag === wanted) return reader.slice();
    reader.skip(tag);
  }
  return emptyBytes;
}

/**
 * The head of a pair: the pair without its value, for those who need no value, as the key index and hashes. Two fields tell of what is
 * missing: 7, the bytes of the value, and 8, the CRC32C of the whole pair.
 */
export function headOf(pair: Uint8Array): Uint8Array {
  const value = sliceField(pair, valueTag);
  const valueEnd = value.length === 0 ? pair.length : value.byteOffset - pair.byteOffset + value.length;
  const valueStart = value.length === 0 ? pair.length : valueEnd - bytesFieldSize(value.length);
  const checksum = crc32c(pair);
  const size =
    pair.length - (valueEnd - valueStart) + int64FieldSize(value.length) + int64FieldSize(checksum);
  return new ProtoWriter(size)
    .raw(pair.subarray(0, valueStart))
    .raw(pair.subarray(valueEnd))
    .int64Field(7, value.length)
    .int64Field(8, checksum)
    .finish();
}

/** What a hash needs to know of a stored pair. */
interface PairSum {
  readonly sizeBytes: number;
  readonly checksum: number;
}

/** Returns the sum of the whole pair whose head lies in `bytes` from `start` to `end`. */
export function sumInHead(bytes: Uint8Array, start = 0, end = bytes.length): PairSum {
  const reader = new ProtoReader(bytes, start, end);
  let valueBytes = 0;
  let checksum = 0;
  while (reader.more) {
    const tag = reader.tag();
    if (tag === valueBytesTag) valueBytes = reader.int64();
    else if (tag === checksumTag) checksum = reader.uint32();
    else reader.skip(tag);
  }
  const valueFieldBytes = valueBytes === 0 ? 0 : bytesFieldSize(valueBytes);
  const sizeBytes = end - start - int64FieldSize(valueBytes) - int64FieldSize(checksum) + valueFieldBytes;
  return { sizeBytes, checksum };
}

/**
 * Reads the fields that the index needs from stored bytes. A restart reads every record, so one reader serves
 * all of them and creates no object for each. The fields are the result of the last `read`.
 */
export class KeyValueHead {
  key = "";
  keyLength = 0;
  createRevision: Revision = 0;
  version = 0;
  lease: LeaseId = 0n;
  /** The size of key and value together. */
  sizeBytes = 0;

  /** Reads the pair, or the head of a pair. Errors: ProtoError. */
  read(bytes: Uint8Array): void {
    const keyStart = this.readNumbers(bytes, 0, bytes.length);
    this.key = bytesToLatin1(bytes, keyStart, keyStart + this.keyLength);
  }

  /** Reads the pair that lies from `start` to `end`, but leaves `key` as it is. Returns where the key begins. */
  readNumbers(bytes: Uint8Array, start: number, end: number): number {
    let keyStart = start;
    this.keyLength = 0;
    this.createRevision = 0;
    this.version = 0;
    this.lease = 0n;
    this.sizeBytes = 0;
    for (let at = start; at < end;) {
      const tag = bytes[at++]!;
      const numberAt = at;
      // Read a varint. The bytes may end in the middle of it; the check after the loop finds that.
      let byte = bytes[at++]!;
      let number = byte & 0x7f;
      for (let scale = 128; byte >= 0x80 && at < end; scale *= 128) {
        byte = bytes[at++]!;
        number += (byte & 0x7f) * scale;
      }
      if (tag === keyTag || tag === valueTag) {
        at += number;
        this.sizeBytes += number;
      }
      if (at > end || byte >= 0x80) throw new ProtoError("unexpected EOF");
      if (tag === keyTag) {
        keyStart = at - number;
        this.keyLength = number;
      } else if (tag === createTag) this.createRevision = number;
      else if (tag === versionTag) this.version = number;
      else if (tag === leaseTag) this.lease = new ProtoReader(bytes, numberAt, end).int64Big();
      else if (tag === valueBytesTag) this.sizeBytes += number;
      else if (tag !== modTag && tag !== valueTag && tag !== checksumTag) {
        throw new ProtoError(`a stored pair has no field ${tag >>> 3}`);
      }
    }
    return keyStart;
  }
}
