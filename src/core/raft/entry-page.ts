/**
 * Sizes of entries, and pages of entries that are limited by size. Every page has at least one entry, because an entry
 * above the limit could otherwise never be sent.
 */
import { limits } from "../../base/limits.js";
import { entrySizeBytes } from "./codec.js";
import type { Entry } from "./types.js";

/** The end (exclusive, at most `end`) of the page that starts at position `start` of `entries`. */
export function pageEnd(entries: readonly Entry[], start: number, end: number, bytesMax: number): number {
  if (start >= end) return start;
  let bytes = entrySizeBytes(entries[start]!);
  let at = start + 1;
  for (; at < end; at++) {
    bytes += entrySizeBytes(entries[at]!);
    if (bytes > bytesMax) break;
  }
  return at;
}

/** Size of the entries as they are stored and sent. */
export function entriesSizeBytes(entries: readonly Entry[]): number {
  let bytes = 0;
  for (const entry of entries) bytes += entrySizeBytes(entry);
  return bytes;
}

/**
 * True if an entry is so large that its data stays in the memory in which it came. The log is then an owner of that memory, from where
 * the entry is appended until it is dropped (memory/buffer-pool.ts).
 */
export function staysInPlace({ data }: Pick<Entry, "data">): boolean {
  return data.length >= limits.entryBufferBytesMin;
}

/** Size of the data alone; an entry without data counts as 0. */
export function dataBytes(entries: readonly Pick<Entry, "data">[]): number {
  let bytes = 0;
  for (const entry of entries) bytes += entry.data.length;
  return bytes;
}
