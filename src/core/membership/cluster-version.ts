/**
 * The version that a cluster works at, such as "3.7.0". Only major and minor count, the patch is always 0. It rises when all
 * members have a newer release, and falls only during a downgrade.
 */
const pattern = /^(\d+)\.(\d+)(?:\.\d+(?:-[0-9A-Za-z.-]+)?(?:\+[0-9A-Za-z.-]+)?)?$/;

/** Undefined if the text is no version. "3.6" and "3.6.12" both give "3.6.0". */
export function readClusterVersion(text: string): string | undefined {
  const match = pattern.exec(text);
  return match === null ? undefined : `${Number(match[1])}.${Number(match[2])}.0`;
}

/** The version as clients see it: "3.7". */
export function shortVersion(version: string): string {
  return version.split(".").slice(0, 2).join(".");
}

export function isVersionAbove(version: string, other: string): boolean {
  const [major, minor] = partsOf(version);
  const [otherMajor, otherMinor] = partsOf(other);
  return major > otherMajor || (major === otherMajor && minor > otherMinor);
}

/** The only version that a cluster can be downgraded to. */
export function versionBelow(version: string): string {
  const [major, minor] = partsOf(version);
  return `${major}.${minor - 1}.0`;
}

interface ClusterVersionInputs {
  readonly current: string;
  /** The releases of all members. */
  readonly releases: readonly string[];
  /** Undefined: no downgrade is under way. */
  readonly downgradeTarget: string | undefined;
}

/** The version that the leader must set now; undefined if the current one is right. */
export function nextClusterVersion({
  current,
  releases,
  downgradeTarget,
}: ClusterVersionInputs): string | undefined {
  if (downgradeTarget !== undefined) return downgradeTarget === current ? undefined : downgradeTarget;
  const lowest = releases.reduce((low, release) => (isVersionAbove(low, release) ? release : low));
  return isVersionAbove(lowest, current) ? lowest : undefined;
}

/**
 * The version that a member says it can work at. An etcd that leads lowers the cluster version while all members have a higher
 * release, and ends the downgrade when all have the lower one. Ours can work at both.
 */
export function offeredVersion(own: string, cluster: OfferedVersionInputs): string {
  const { hasEtcd, clusterVersion, downgradeTarget } = cluster;
  return hasEtcd && downgradeTarget !== undefined && clusterVersion === downgradeTarget
    ? downgradeTarget
    : own;
}

interface OfferedVersionInputs {
  readonly hasEtcd: boolean;
  readonly clusterVersion: string | undefined;
  /** Undefined: no downgrade is under way. */
  readonly downgradeTarget: string | undefined;
}

function partsOf(version: string): readonly [major: number, minor: number] {
  const [major, minor] = version.split(".").map(Number);
  return [major!, minor!];
}
