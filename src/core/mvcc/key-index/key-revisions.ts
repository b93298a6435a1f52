/**
 * The revisions of one key. Each has five numbers: main, sub, create, version, and the size of key and value, so that the bytes of a
 * range are known without its values.
 *
 * Worked example: put k at 4.0, put k at 6.1, delete k at 7.0, put k at 9.0. Without their sizes, the revisions of k are
 *   4,0,4,1 | 6,1,4,2 | 7,0,0,0 | 9,0,9,1
 * Version 0 marks a tombstone. A tombstone ends a generation, and the next put begins a new one at version 1.
 * A read at revision 6 sees version 2, a read at 7 or 8 sees no key, and a read at 9 sees version 1.
 *
 * A compaction at 6 drops the first revision. One at 7 drops the second too; the tombstone stays as long as 7 is the compacted
 * revision. A compaction at 8 leaves only the last.
 *
 * The recent revisions follow the key in its page, as varints, newest first. A key that is written often moves the others to its history (key-history.ts).
 */
import type { Revision } from "../../../base/brand.js";

export interface KeyRevision {
  readonly main: Revision;
  readonly sub: number;
  /** The revision that began the generation; 0 for a tombstone. */
  readonly create: Revision;
  /** 1 for the first revision of a generation; 0 for a tombstone. */
  readonly version: number;
}

export interface SizedRevision extends KeyRevision {
  /** The size of key and value; 0 for a tombstone. */
  readonly sizeBytes: number;
}

/** Five varints. */
export const revisionBytesMax = 50;

/** Returns the end. A tombstone has only its first three numbers, and `create` takes one byte where it equals `main`. */
export function writeRevision(
  bytes: Uint8Array,
  { main, sub, create, version, sizeBytes }: SizedRevision,
): number {
  let at = writeNumber(bytes, 0, version);
  at = writeNumber(bytes, at, main);
  at = writeNumber(bytes, at, sub);
  if (version === 0) return at;
  at = writeNumber(bytes, at, create === main ? 0 : create + 1);
  return writeNumber(bytes, at, sizeBytes);
}

function writeNumber(bytes: Uint8Array, start: number, number: number): number {
  let at = start;
  let rest = number;
  for (; rest >= 0x80; rest = Math.floor(rest / 0x80)) bytes[at++] = rest | 0x80;
  bytes[at] = rest;
  return at + 1;
}

/** The revision that was read last. A scan creates no object for a revision that it passes over. */
export class RevisionReader implements SizedRevision {
  main: Revision = 0;
  sub = 0;
  create: Revision = 0;
  version = 0;
  sizeBytes = 0;
  /** Where the next older revision begins. */
  end = 0;

  read(bytes: Uint8Array, start: number): void {
    this.end = start;
    this.version = this.number(bytes);
    this.main = this.number(bytes);
    this.sub = this.number(bytes);
    const create = this.version === 0 ? 1 : this.number(bytes);
    this.create = create === 0 ? this.main : create - 1;
    this.sizeBytes = this.version === 0 ? 0 : this.number(bytes);
  }

  isBefore(main: Revision, sub: number): boolean {
    return this.main < main || (this.main === main && this.sub < sub);
  }

  /** True if it is the newest revision up to `compacted`, and that compaction drops it all the same. */
  isTombstoneBelow(compacted: Revision): boolean {
    return this.version === 0 && this.main < compacted;
  }

  copy(): KeyRevision {
    return { main: this.main, sub: this.sub, create: this.create, version: this.version };
  }

  private number(bytes: Uint8Array): number {
    let at = this.end;
    let byte = bytes[at++]!;
    let number = byte & 0x7f;
    for (let scale = 0x80; byte >= 0x80; scale *= 0x80) {
      byte = bytes[at++]!;
      number += (byte & 0x7f) * scale;
    }
    this.end = at;
    return number;
  }
}
