/**
 * Rotation of a file, for the server log and the audit log: "server.log" becomes "server-2006-01-02T15-04-05.000.log". The names are
 * the same as with etcd, and their order is that of their times. Errors: those of the file system.
 *
 * Each log writes its own lines, because they fail differently. The server log drops what it cannot write, and writes synchronously
 * before an exit. The audit log reports each failure, so that the missing lines are counted.
 */
import { readdir, rename, rm } from "node:fs/promises";
import { basename, dirname, join } from "node:path";

export const compressedEnding = ".gz";
const stampPattern = /^\d{4}-\d\d-\d\dT\d\d-\d\d-\d\d\.\d{3}$/;

export interface RotatedFile {
  readonly path: string;
  /** The time of its rotation, as in its name. */
  readonly stamp: string;
}

/** The files that were rotated from `path`, the oldest first. A log that compresses nothing must leave compressed ones to the user. */
export async function rotatedFiles(
  path: string,
  { withCompressed }: { readonly withCompressed: boolean },
): Promise<readonly RotatedFile[]> {
  const folder = dirname(path);
  const [start, ending] = partsOf(path);
  return (await readdir(folder)).sort().flatMap((name) => {
    const plain = withCompressed ? basename(name, compressedEnding) : name;
    const stamp = plain.slice(start.length, plain.length - ending.length);
    const isRotated = plain.startsWith(start) && plain.endsWith(ending) && stampPattern.test(stamp);
    return isRotated ? [{ path: join(folder, name), stamp }] : [];
  });
}

/**
 * Renames the file at `path`. It comes after the `earlier` ones also after a correction of the clock, or in the same millisecond.
 * Otherwise the newest file would be removed as the oldest one.
 */
export async function rotate(path: string, earlier: readonly RotatedFile[], epochMs: number): Promise<void> {
  const newest = earlier.at(-1);
  const newestMs = newest === undefined ? 0 : timeOf(newest.stamp, "utc");
  const stamp = stampOf(newestMs >= epochMs ? newestMs + 1 : epochMs);
  const [start, ending] = partsOf(path);
  await rename(path, join(dirname(path), `${start}${stamp}${ending}`));
}

/** Removes all but the newest `keptMax` of `files`, and the expired ones. */
export async function removeOld(
  files: readonly RotatedFile[],
  keptMax: number,
  isExpired: (stamp: string) => boolean = () => false,
): Promise<void> {
  // A crash during a compression leaves the file in both forms. They count as one.
  const kept = [...new Set(files.map(({ stamp }) => stamp))].reverse().slice(0, keptMax);
  const old = files.filter(({ stamp }) => !kept.includes(stamp) || isExpired(stamp));
  // One at a time, so that a stalled disk takes one thread of the pool. A file that cannot be removed does not keep the others.
  const failures: unknown[] = [];
  for (const { path } of old) await rm(path, { force: true }).catch((error) => failures.push(error));
  if (failures.length > 0) throw failures[0];
}

/** The time stamp for a file name, in UTC. */
export function stampOf(epochMs: number): string {
  return new Date(epochMs).toISOString().slice(0, -1).replaceAll(":", "-");
}

/** NaN if `stamp` is no date, as in a name that somebody else has given. */
export function timeOf(stamp: string, zone: "utc" | "local"): number {
  const text = stamp.replace(/T(\d\d)-(\d\d)-/, "T$1:$2:");
  return Date.parse(zone === "utc" ? `${text}Z` : text);
}

/** What stands before and after the stamp in a name. A name such as ".log" has no extension. */
function partsOf(path: string): readonly [start: string, ending: string] {
  const name = basename(path);
  const dot = name.lastIndexOf(".");
  return dot <= 0 ? [`${name}-`, ""] : [`${name.slice(0, dot)}-`, name.slice(dot)];
}
