/** Rounded sizes and times for people, in the commands and the dashboard. Go's exact durations are in go/values.ts. */

const byteUnits = ["B", "kB", "MB", "GB", "TB", "PB", "EB"] as const;

/** A size in powers of 1000, exactly as etcdctl prints it: "25 kB", "2.1 GB". */
export function bytesText(bytes: number | bigint): string {
  const size = Math.round(Number(bytes));
  if (size < 10) return `${size} B`;
  const exponent = Math.floor(Math.log(size) / Math.log(1000));
  const value = Math.floor((size / 1000 ** exponent) * 10 + 0.5) / 10;
  return `${value < 10 ? value.toFixed(1) : roundHalfEven(value)} ${byteUnits[exponent]}`;
}

/** Rounds like Go's %.0f, with halves to even: 20.5 becomes 20, and 21.5 becomes 22. */
function roundHalfEven(value: number): number {
  const whole = Math.floor(value);
  const isHalf = value - whole === 0.5;
  return isHalf ? whole + (whole % 2) : Math.round(value);
}

/** "0.42 ms", "4.2 s", "9 min 58 s", "10 min", "5 h 12 min", "3.2 days". A negative duration counts as none. */
export function durationText(ms: number): string {
  if (ms <= 0) return "0 s";
  // The unit follows from the rounded value, so 59.6 s is "1 min" and not "60 s".
  if (Math.round(ms) < 1_000) return `${countText(ms)} ms`;
  const seconds = Math.round(ms / 1_000);
  if (seconds < 60) return `${countText(ms / 1_000)} s`;
  if (seconds < 3_600) return sixtiethsText(seconds, "min", "s");
  const minutes = Math.round(seconds / 60);
  return minutes < 48 * 60 ? sixtiethsText(minutes, "h", "min") : `${countText(seconds / 86_400)} days`;
}

function sixtiethsText(count: number, largeUnit: string, smallUnit: string): string {
  const large = `${Math.floor(count / 60)} ${largeUnit}`;
  return count % 60 === 0 ? large : `${large} ${count % 60} ${smallUnit}`;
}

/** Whole numbers from 10 on, and two digits below. */
export function countText(count: number): string {
  return count >= 9.95
    ? Math.round(count).toLocaleString("en")
    : count.toLocaleString("en", { maximumSignificantDigits: 2 });
}

/** In UTC, to the second: "2026-03-01T12:00:00Z". */
export function timestampText(epochMs: number): string {
  return new Date(epochMs).toISOString().replace(/\.\d+Z$/, "Z");
}
