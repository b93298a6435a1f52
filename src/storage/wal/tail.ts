/**
 * Decides whether a bad record at the end of the log is a write that a crash left incomplete, or damage to
 * acknowledged data.
 *
 * What a crash can do. An append is one write into space that reads as zeros, followed by one fdatasync, and it is
 * acknowledged only after that. A crash in between leaves any subset of the write's sectors on the disk (512 bytes,
 * which a disk writes completely or not at all), in any order: the first record may be lost while the last one is
 * there. A lost sector still has its old content: zeros, or, where the write began inside a used sector, older
 * records and zeros after them. Earlier writes without a sync (of a commit index alone) can be lost in the same way, and so can the
 * write before this one, if the disk was still syncing it. Everything before the last completed fdatasync is there.
 *
 * So a bad record is treated as an incomplete write, and truncated, only if all of this holds:
 * 1. It is in the last segment. A segment gets its name only after it and all older ones were synced.
 * 2. No sync marker follows. If everything before one of our writes is durable, the write begins with a Crc record.
 *    Such a record after the bad one proves that the bad one was synced, and so may have been acknowledged. Also, no
 *    valid record lies inside the bad one. A length that spans other records was never written there; the disk put
 *    that sector in the wrong place. (A client's value that contains a copy of a log looks the same. The start is
 *    then refused without need, which is the safe side.)
 * 3. A lost sector explains it, in one of these ways:
 *    - the length reads as zero, and so does the rest of its sector; or
 *    - the length is valid, the readable part of the record matches it, and a whole sector of the record, other than
 *      the one with the length, is zero; or
 *    - the file ends inside the record: its size was not durable (etcd's own segments may grow past their
 *      preallocated size, and its repair truncates them).
 *
 * Everything else is damage and stops the start: a flipped bit in a length, a type, a checksum or data. This also
 * applies to the last record, because it may have been acknowledged.
 *
 * One kind of damage can not be detected: the last write was acknowledged, and then the disk loses one of its sectors
 * or reads it as zeros, or bits flip in data that itself contains a whole aligned sector of zeros. This looks like an
 * incomplete write. The next marker removes the ambiguity. It comes with the next write, or after at most sixteen that were written while
 * the disk synced the one before.
 */
import {
  type FrameRead,
  frameHeaderBytes,
  isZero,
  readFrame,
  recordPrefixBytesMax,
  usedEnd,
} from "./record.js";

/** The unit that a disk writes completely or not at all. Larger units are multiples of it. */
export const sectorBytes = 512;

/** The reason why reading stopped: an invalid frame, or a complete one whose checksum does not match. */
type BadRecord = Exclude<FrameRead, { kind: "frame" }> | { readonly kind: "checksum"; readonly end: number };

/**
 * Judges the position `at` in the last segment, where reading stopped. Undefined: an incomplete write, which was
 * never acknowledged, begins there and may be truncated. A string: the reason why it is damage.
 */
export function judgeTail(bytes: Uint8Array, at: number, bad: BadRecord): string | undefined {
  switch (bad.kind) {
    case "zero": {
      const sectorEnd = Math.min(endOfSector(at), bytes.length);
      if (usedEnd(bytes, at) === at) return undefined;
      if (!isZero(bytes, at, sectorEnd)) return "the length of the record is zero, but data follows";
      return markerAfter(bytes, sectorEnd);
    }
    case "short":
      return recordInside(bytes, at, bytes.length);
    case "impossible":
      return bad.reason;
    case "garbled":
      if (!hasLostSector(bytes, at, Math.min(bad.end, at + frameHeaderBytes + recordPrefixBytesMax)))
        return bad.reason;
      return recordInside(bytes, at, bad.end) ?? markerAfter(bytes, bad.end);
    case "checksum":
      if (!hasLostSector(bytes, at, bad.end)) return "the checksum does not match";
      return recordInside(bytes, at, bad.end) ?? markerAfter(bytes, bad.end);
  }
}

function endOfSector(at: number): number {
  return at - (at % sectorBytes) + sectorBytes;
}

/** True if a sector that begins after `at` and before `end` is all zero. */
function hasLostSector(bytes: Uint8Array, at: number, end: number): boolean {
  for (let start = endOfSector(at); start < end; start += sectorBytes) {
    if (isZero(bytes, start, Math.min(start + sectorBytes, bytes.length))) return true;
  }
  return false;
}

/** Looks for a sync marker at or after `start`. It proves that a bad record before `start` is damage. */
function markerAfter(bytes: Uint8Array, start: number): string | undefined {
  const end = usedEnd(bytes, start);
  for (let at = Math.ceil(start / 8) * 8; at < end; at += 8)
    if (isMarker(bytes, at)) return durableBefore(at);
  return undefined;
}

/** Looks for a valid record inside the bad one from `from` to `to`. It proves that the bad one is damage. */
function recordInside(bytes: Uint8Array, from: number, to: number): string | undefined {
  const end = Math.min(to, usedEnd(bytes, from));
  for (let at = from + frameHeaderBytes; at < end; at += 8) {
    if (readFrame(bytes, at).kind === "frame") return `it contains another complete record, at byte ${at}`;
  }
  return undefined;
}

/** True if there is a Crc record at `at`, as we write it. */
function isMarker(bytes: Uint8Array, at: number): boolean {
  if (bytes[at] !== 8 || bytes[at + 8] !== 0x08 || bytes[at + 9] !== 4 || bytes[at + 10] !== 0x10)
    return false;
  return isZero(bytes, at + 1, at + frameHeaderBytes);
}

function durableBefore(at: number): string {
  return `the record is incomplete, but it was durable before the write at byte ${at} began`;
}
