/** The times that flags take. */
import type { EpochMs } from "../brand.js";
import { parseDurationMs } from "../go/values.js";

export const timeExamples = '2026-12-19T18:04:05Z or "10m ago"';

/** Reads one of `timeExamples`. Undefined for anything else, also for a time without a zone: hosts differ in theirs. */
export function parseTime(text: string, nowMs: EpochMs): EpochMs | undefined {
  if (text.endsWith(" ago")) return timeAgo(text.slice(0, -" ago".length), nowMs);
  const timeMs = /^[^T]*T.*(Z|[+-]\d\d:\d\d)$/.test(text) ? Date.parse(text) : Number.NaN;
  return Number.isNaN(timeMs) ? undefined : timeMs;
}

/** For `--since`, which also takes "10m" alone. */
export function parseSince(text: string, nowMs: EpochMs): EpochMs | undefined {
  return parseTime(text, nowMs) ?? timeAgo(text, nowMs);
}

function timeAgo(duration: string, nowMs: EpochMs): EpochMs | undefined {
  try {
    const agoMs = parseDurationMs(duration);
    return agoMs < 0 ? undefined : Math.floor(nowMs - agoMs);
  } catch {
    return undefined;
  }
}
