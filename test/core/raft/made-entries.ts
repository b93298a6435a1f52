/** Entries whose data follows from their position, so that a test finds each changed byte. */
import { type Entry, EntryType } from "../../../src/core/raft/types.js";

export function payload(index: number, term: number, sizeBytes: number): Uint8Array {
  return new Uint8Array(sizeBytes).fill((index * 7 + term) & 0xff);
}

export function entryOf(index: number, term: number, sizeBytes: number): Entry {
  const type = index % 5 === 0 ? EntryType.ConfChangeV2 : EntryType.Normal;
  return { index, term, type, data: payload(index, term, sizeBytes) };
}

export function same(a: Entry, b: Entry): boolean {
  return (
    a.term === b.term && a.index === b.index && a.type === b.type && Buffer.compare(a.data, b.data) === 0
  );
}
