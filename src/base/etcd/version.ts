/** The versions that this program reports. This file imports nothing, so that `--version` answers fast. */

/** The etcd release whose protocol and behaviour this program offers. */
export const etcdVersion = "3.7.1";
/** The same release with patch 0. The members of a cluster agree on this version. */
export const clusterVersion = "3.7.0";
/** A version below all releases that can be members. An etcd that leads a new cluster sets it until it has heard all members. */
export const oldestClusterVersion = "3.0.0";
/** Version of the stored data, in etcd's numbering. */
export const storageVersion = "3.7.0";
/** The release of quorate. Its source is package.json: test/reference/generated.test.ts copies it here. */
export const quorateVersion = "0.7.0";
/** The oldest release of quorate whose members ours work with. An upgrade from an earlier one installs it first. */
export const oldestPeerRelease = "0.7.0";
/** Its feature version (core/apply/request-table.ts). Every member of quorate has at least this one, or the others refuse it. */
export const oldestFeatureVersion = 5;

/** "0.2.0 (4efd198f3b21)". The commit can be unknown. */
export function releaseText(version: string, commit: string | undefined): string {
  return commit === undefined || commit === "" ? version : `${version} (${commit})`;
}

/** The releases of etcd whose members ours can work with. Another one may write entries that this program does not know. */
const testedEtcds = ["3.5", "3.6", "3.7"];

/** `version` is as a member of etcd says it: "3.6.14". */
export function isTestedEtcd(version: string): boolean {
  return testedEtcds.includes(version.split(".", 2).join("."));
}
