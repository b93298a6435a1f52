/** The directories of a member. Each gets one spelling here, because their paths are compared, and get suffixes. */
import { join, resolve } from "node:path";
import type { FlagValues } from "../../base/flags/flag-values.js";

type Flags = Pick<FlagValues, "text">;

/** `--data-dir`, or its default, which has the name of the member. */
export function dataDirOf(values: Flags): string {
  // Unlike `normalize`, this also drops a trailing slash.
  return join(values.text("data-dir") || `${values.text("name")}.etcd`, ".");
}

/** `--wal-dir`; undefined if the log is at its usual place in the data directory. */
export function separateWalDirOf(values: Flags): string | undefined {
  const usual = resolve(usualWalDir(dataDirOf(values)));
  const path = resolve(values.text("wal-dir") || usual);
  return path === usual ? undefined : path;
}

export function usualWalDir(dataDir: string): string {
  return join(dataDir, "member", "wal");
}
