/** Intervals of keys as latin1 strings. `<` compares such strings in byte order. */
import { bytesToLatin1, emptyBytes, latin1ToBytes, prefixEnd, zeroByte } from "../bytes.js";

/**
 * The keys of a request. `rangeEnd` empty: only `key`. `rangeEnd` "\0": all keys from `key` on. Otherwise:
 * all keys from `key` (included) to `rangeEnd` (excluded).
 */
export interface KeySpan {
  readonly key: Uint8Array;
  readonly rangeEnd: Uint8Array;
}

export function oneKey(key: Uint8Array): KeySpan {
  return { key, rangeEnd: emptyBytes };
}

/** All keys that begin with `prefix`. */
export function prefixSpan(prefix: Uint8Array): KeySpan {
  return { key: prefix.length === 0 ? zeroByte : prefix, rangeEnd: prefixEnd(prefix) };
}

/** Keys from `start` (included) to `end` (excluded; undefined: no end). */
export interface KeyInterval {
  readonly start: string;
  readonly end: string | undefined;
  /** If the bounds are costly to make: the same range for all shorter keys than `length`, with bounds of about that length. */
  cut?(length: number): KeyInterval;
}

/** `range`, as far as a comparison with one or two keys needs it. */
function cutFor(range: KeyInterval, key: string, other = ""): KeyInterval {
  // With one more, no end is cut to the single zero byte of an open one.
  return range.cut?.(Math.max(key.length, other.length) + 2) ?? range;
}

export function hasKey(range: KeyInterval, key: string): boolean {
  const { start, end } = cutFor(range, key);
  return start <= key && (end === undefined || key < end);
}

export const allKeys: KeyInterval = { start: "", end: undefined };

/** The same without the empty key, which no client can name (restore.ts). */
export const clientKeys: KeyInterval = { start: "\0", end: undefined };

/** True if a request names a single key. */
export function isSingleKey(span: KeySpan): boolean {
  return span.rangeEnd.length === 0;
}

/** Returns the interval of the keys that a request names (see KeySpan). */
export function intervalOf(span: KeySpan): KeyInterval {
  const start = bytesToLatin1(span.key);
  if (span.rangeEnd.length === 0) return { start, end: keyAfter(start) };
  if (isOpenEnd(span.rangeEnd)) return { start, end: undefined };
  return { start, end: bytesToLatin1(span.rangeEnd) };
}

/** Returns the smallest key greater than `key`. */
export function keyAfter(key: string): string {
  return `${key}\0`;
}

/**
 * The keys that a permission or the caller of a request needs. A request whose end is not above its key finds nothing; it counts as
 * one for the key alone.
 */
export function rangeOf(span: KeySpan): KeyInterval {
  const { start, end } = intervalOf(span);
  return end === undefined || end > start ? { start, end } : keyAlone(start);
}

/** The interval from the end to the key of a request whose end is below its key; undefined for all others. */
export function gapOf({ key, rangeEnd }: KeySpan): KeyInterval | undefined {
  if (rangeEnd.length === 0 || isOpenEnd(rangeEnd)) return undefined;
  const [start, end] = [bytesToLatin1(rangeEnd), bytesToLatin1(key)];
  return start < end ? { start, end } : undefined;
}

/** The range of one key, in latin1. */
export function keyAlone(key: string): KeyInterval {
  return { start: key, end: keyAfter(key) };
}

/** The range of all keys that start with `prefix`, in latin1. */
export function prefixRange(prefix: string): KeyInterval {
  const end = bytesToLatin1(prefixEnd(latin1ToBytes(prefix)));
  return { start: prefix === "" ? clientKeys.start : prefix, end: end === "\0" ? undefined : end };
}

/** Returns the keys that are in both; undefined if there are none. */
export function overlap(a: KeyInterval, b: KeyInterval): KeyInterval | undefined {
  const start = a.start > b.start ? a.start : b.start;
  const end = a.end === undefined || (b.end !== undefined && b.end < a.end) ? b.end : a.end;
  return end === undefined || start < end ? { start, end } : undefined;
}

/** True if a permission may have these bounds: they name a key, and an end is above it. */
export function isPermissionRange({ key, rangeEnd }: KeySpan): boolean {
  if (key.length === 0) return false;
  return rangeEnd.length === 0 || isOpenEnd(rangeEnd) || bytesToLatin1(rangeEnd) > bytesToLatin1(key);
}

function isOpenEnd(rangeEnd: Uint8Array): boolean {
  return rangeEnd.length === 1 && rangeEnd[0] === 0;
}

/** The union of ranges: [a, b) and [b, c) together hold [a, c). */
export class KeySet {
  /** The ranges in ascending order, with a gap between each two. */
  readonly ranges: readonly KeyInterval[];

  constructor(private readonly parts: readonly KeyInterval[]) {
    const merged: KeyInterval[] = [];
    for (const range of parts.toSorted((a, b) => (a.start < b.start ? -1 : a.start > b.start ? 1 : 0))) {
      const last = merged.at(-1);
      if (last === undefined || (last.end !== undefined && last.end < range.start)) merged.push(range);
      else if (endsLater(range, last)) merged[merged.length - 1] = joined(last, range);
    }
    this.ranges = merged;
  }

  /** True if every key of `range` is in the set. */
  holds(range: KeyInterval): boolean {
    let low = 0;
    let high = this.ranges.length;
    while (low < high) {
      const middle = (low + high) >>> 1;
      if (cutFor(this.ranges[middle]!, range.start).start <= range.start) low = middle + 1;
      else high = middle;
    }
    if (low === 0) return false;
    const { end } = cutFor(this.ranges[low - 1]!, range.start, range.end);
    return end === undefined || (range.end !== undefined && range.end <= end);
  }

  /** True if one of the ranges that the set was made of lies in `gap`. */
  hasPartIn(gap: KeyInterval): boolean {
    return this.parts.some((part) => {
      const { start, end } = cutFor(part, gap.start, gap.end);
      return start >= gap.start && end !== undefined && end <= gap.end!;
    });
  }
}

/** The interval from the start of one range to the end of another. */
function joined(first: KeyInterval, last: KeyInterval): KeyInterval {
  return first.cut || last.cut ? new JoinedRange(first, last) : { start: first.start, end: last.end };
}

/** It keeps no bounds, because a part makes its own on demand. */
class JoinedRange implements KeyInterval {
  private readonly first: KeyInterval;

  constructor(
    first: KeyInterval,
    private readonly last: KeyInterval,
  ) {
    this.first = first instanceof JoinedRange ? first.first : first;
  }

  get start(): string {
    return this.first.start;
  }

  get end(): string | undefined {
    return this.last.end;
  }

  cut(length: number): KeyInterval {
    const { first, last } = this;
    return { start: (first.cut?.(length) ?? first).start, end: (last.cut?.(length) ?? last).end };
  }
}

function endsLater(a: KeyInterval, b: KeyInterval): boolean {
  return b.end !== undefined && (a.end === undefined || a.end > b.end);
}
