/** Rounded times for people, in the dashboard and in `quorate why`. */

/** Formats an age in one unit: 40 s, 40 min, 1.5 h, 3 days. */
export function ageText(seconds: number): string {
  if (seconds < 60) return `${Math.round(seconds)} s`;
  if (seconds < 3_600) return `${Math.round(seconds / 60)} min`;
  return seconds < 2 * 86_400 ? `${digits(seconds / 3_600)} h` : `${digits(seconds / 86_400)} days`;
}

/** Whole numbers from 10 on, and two digits below. */
export function digits(value: number): string {
  return value >= 9.95
    ? Math.round(value).toLocaleString("en")
    : value.toLocaleString("en", { maximumSignificantDigits: 2 });
}
