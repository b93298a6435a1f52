/**
 * Decides whether a segment that cannot be read to its end is torn or damaged.
 *
 * A segment only grows. So a crash, a write in progress and a copy in progress all leave a prefix of it, and perhaps zeros from the
 * beginning of a record or of a sector to the end of the file. That is a torn end. Everything else is damage: a valid record after
 * the bad one, or a complete last record that does not match its checksum.
 *
 * A client's value can contain a valid record. So the records after damage only show how far the log went, and are never replayed. A torn
 * record with such a value counts as damage, which is the safe side.
 */
import type { Steps } from "../../../base/async/steps.js";
import type { EpochMs, Revision } from "../../../base/brand.js";
import { crc32c } from "../../../base/crc32c.js";
import { ProtoError } from "../../../base/protobuf/protowire.js";
import { usedEnd } from "../../../storage/wal/record.js";
import { sectorBytes } from "../../../storage/wal/tail.js";
import {
  type Batch,
  batchFirstByte,
  decodeBatch,
  decodeRecordHead,
  type EntryId,
  fileHeadBytes,
  idOf,
  recordHeadBytes,
} from "./segment-format.js";

/** Where the valid records after the damage end. The numbers are 0 without such a record. */
export interface SegmentDamage {
  readonly last: EntryId | undefined;
  readonly revision: Revision;
  readonly timeMs: EpochMs;
}

/** The bytes searched in one step, which takes about half a millisecond. */
const stepBytes = 128 * 1024;

/** `rest`: the file from its first bad record on, which is at `offset`. Undefined for a torn end. */
export function* damageIn(rest: Uint8Array, offset: number): Steps<SegmentDamage | undefined> {
  const usedBytes = usedEnd(rest);
  if (usedBytes === 0) return undefined;
  const written = rest.subarray(0, Math.ceil((offset + usedBytes) / sectorBytes) * sectorBytes - offset);
  const isTorn = offset === 0 ? written.length < fileHeadBytes : isCut(written);
  // The head of the segment would pass for a batch.
  const after = yield* recordsIn(rest, offset === 0 ? fileHeadBytes + 1 : 1, usedBytes);
  return after ?? (isTorn ? undefined : { last: undefined, revision: 0, timeMs: 0 });
}

/** A record whose checksum matches is complete, whatever its length says. */
function isCut(record: Uint8Array): boolean {
  if (record.length <= recordHeadBytes) return true;
  const { length, checksum } = decodeRecordHead(record);
  return recordHeadBytes + length > record.length && crc32c(record, 0, recordHeadBytes) !== checksum;
}

/** Scans for valid records; undefined if no valid batch begins between `from` and `end`. */
function* recordsIn(bytes: Uint8Array, from: number, end: number): Steps<SegmentDamage | undefined> {
  let found: SegmentDamage | undefined;
  let seenBytes = 0;
  for (let at = from; at < end; at++) {
    if (++seenBytes >= stepBytes) {
      yield;
      seenBytes = 0;
    }
    const start = at + recordHeadBytes;
    if (bytes[start] !== batchFirstByte) continue;
    const { length, checksum } = decodeRecordHead(bytes.subarray(at, start));
    if (length === 0 || start + length > bytes.length) continue;
    seenBytes += length;
    const content = bytes.subarray(start, start + length);
    const batch = crc32c(content) === checksum ? batchOf(content) : undefined;
    if (batch === undefined) continue;
    const { entries, revision = found?.revision ?? 0, timeMs } = batch;
    found = { last: entries.length > 0 ? idOf(entries.at(-1)!) : found?.last, revision, timeMs };
    at = start + length - 1;
  }
  return found;
}

function batchOf(content: Uint8Array): Batch | undefined {
  try {
    return decodeBatch(content);
  } catch (error) {
    if (error instanceof ProtoError) return undefined;
    throw error;
  }
}
