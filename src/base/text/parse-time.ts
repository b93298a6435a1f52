import type { EpochMs } from "../brand.js";

/** Reads a time like 2026-12-19T18:04:05Z. Undefined for anything else, also without a zone: hosts differ in theirs. */
export function parseTime(text: string): EpochMs | undefined {
  const timeMs = /^[^T]*T.*(Z|[+-]\d\d:\d\d)$/.test(text) ? Date.parse(text) : Number.NaN;
  return Number.isNaN(timeMs) ? undefined : timeMs;
}
