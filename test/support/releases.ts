/** The releases of quorate. Each test and check that needs an earlier one derives it from this list. */
import { readFileSync } from "node:fs";

export interface Release {
  readonly version: string;
  readonly commit: string;
  /** The disk format that this commit defines. Every later version must read it. */
  readonly format?: number;
}

/**
 * Oldest first. Only the commit identifies a release, because some have the version of the one before. Before `oldestUpgradableMinor`, the
 * list has only the builds whose data directories a test opens.
 */
export const releases: readonly Release[] = [
  { version: "0.1.0", commit: "c572e562", format: 1 },
  { version: "0.1.0", commit: "f0e1c4a4" },
  { version: "0.1.0", commit: "c6811559" },
  { version: "0.1.0", commit: "c430cf51" },
  { version: "0.2.0", commit: "ddf69b98" },
  { version: "0.3.0", commit: "27c75c9b" },
  { version: "0.4.0", commit: "e078aa20" },
  { version: "0.5.0", commit: "9ad1996c" },
  { version: "0.6.0", commit: "ab49259e" },
  { version: "0.7.0", commit: "18badcc3", format: 2 },
  { version: "0.7.0", commit: "699cd941" },
];

/** The oldest minor version from which the changelog allows a rolling upgrade to this checkout. */
const oldestUpgradableMinor = "0.7";

/** "0.5" for "0.5.1". */
export const minorOf = (version: string): string => version.split(".", 2).join(".");

export const compareVersions = (a: string, b: string): number => a.localeCompare(b, "en", { numeric: true });

export const ownVersion: string = JSON.parse(
  readFileSync(new URL("../../package.json", import.meta.url), "utf8"),
).version;

export const lastRelease = releases.at(-1)!;

/** Users upgrade from these straight to this checkout, so their members must work in one cluster with its members. */
export const upgradableReleases = releases.filter(
  ({ version }) => compareVersions(minorOf(version), oldestUpgradableMinor) >= 0,
);

export const formatReleases = releases.filter(({ format }) => format !== undefined);
