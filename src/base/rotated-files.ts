/**
 * The names of rotated files: "server.log" becomes "server-2006-01-02T15-04-05.000.log". They are the same as with etcd, and
 * their order is that of their times.
 */
const stampPattern = /^\d{4}-\d\d-\d\dT\d\d-\d\d-\d\d\.\d{3}$/;

/** `epochMs`: the time of the rotation, which becomes part of the name in UTC. `fileName`: without folder. */
export function rotatedName(fileName: string, epochMs: number): string {
  const [start, ending] = partsOf(fileName);
  const stamp = new Date(epochMs).toISOString().slice(0, -1).replaceAll(":", "-");
  return `${start}${stamp}${ending}`;
}

/**
 * The name of the file that is rotated now. It comes after those with `stamps` also after a correction of the clock, or in the same
 * millisecond. Otherwise the newest file would be removed as the oldest one.
 */
export function nextRotatedName(fileName: string, epochMs: number, stamps: readonly string[]): string {
  const newest = stamps.reduce((a, b) => (a > b ? a : b), "");
  return rotatedName(fileName, newest === "" ? epochMs : Math.max(epochMs, timeOf(newest) + 1));
}

/** The time in the name of a file that was rotated from `fileName`; undefined for other files. */
export function rotationStamp(fileName: string, rotated: string): string | undefined {
  const [start, ending] = partsOf(fileName);
  if (!rotated.startsWith(start) || !rotated.endsWith(ending)) return undefined;
  const stamp = rotated.slice(start.length, rotated.length - ending.length);
  return stampPattern.test(stamp) ? stamp : undefined;
}

function timeOf(stamp: string): number {
  const [date, time] = stamp.split("T") as [string, string];
  const parsed = Date.parse(`${date}T${time.replaceAll("-", ":")}Z`);
  // Somebody else has named this file.
  return Number.isNaN(parsed) ? 0 : parsed;
}

/** Splits a name at its extension. A name such as ".log" has none. */
function partsOf(fileName: string): readonly [start: string, ending: string] {
  const dot = fileName.lastIndexOf(".");
  return dot <= 0 ? [`${fileName}-`, ""] : [`${fileName.slice(0, dot)}-`, fileName.slice(dot)];
}
