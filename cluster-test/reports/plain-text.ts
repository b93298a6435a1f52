/** Values of a history as text for the report. */

export function escapeText(plain: string): string {
  return plain.replace(/[&<>"]/g, (letter) => `&#${letter.charCodeAt(0)};`);
}

/** Moments of performance.now in a record; other fields with ms are durations. */
const moment = /^(asked|answered|confirmed|renewed|at|started|ended)Ms$/;

/** Like JSON, but without quotes, and with moments as seconds since `startedMs`. */
export function describeValue(value: unknown, startedMs: number): string {
  if (value instanceof Map) return describeValue(Object.fromEntries(value), startedMs);
  if (Array.isArray(value)) return `[${value.map((one) => describeValue(one, startedMs)).join(", ")}]`;
  if (typeof value !== "object" || value === null) return String(value);
  const fields = Object.entries(value).map(([name, field]: [string, unknown]) => {
    const isMoment = moment.test(name) && typeof field === "number";
    return isMoment
      ? `${name.slice(0, -2)} ${((field - startedMs) / 1_000).toFixed(3)} s`
      : `${name} ${describeValue(field, startedMs)}`;
  });
  return `{${fields.join(", ")}}`;
}
