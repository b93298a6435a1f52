/** Refuses entries of the log that a member could not apply, because it runs an older release of quorate, or etcd. */
import type { MemberId } from "../../base/brand.js";
import { StoreError } from "../../base/etcd/errors.js";
import { oldestFeatureVersion } from "../../base/etcd/version.js";
import type { MemberRecord } from "./member-record.js";
import type { Membership } from "./membership.js";

/** The advice for a member that needs a rebuild. */
export const besideEtcdAdvice =
  "Beside members of etcd, no repair works: remove it, and add it again with an empty data directory";

/**
 * Errors: FailedPrecondition unless all members have this feature version. `featureVersionOf`: undefined for a member that does not answer. `what` is the
 * subject of a sentence: "usage limits".
 */
export function requireFeatureVersion(
  featureVersion: number,
  membership: Pick<Membership, "members" | "featureVersion">,
  featureVersionOf: (member: MemberId) => number | undefined,
  what: string,
): void {
  // The log has it already, and no older member gets the log.
  if (membership.featureVersion >= featureVersion) return;
  // A voter that has not published its client URLs yet may run etcd.
  const assumed = ({ isLearner, clientUrls }: MemberRecord): number =>
    isLearner || clientUrls.length > 0 ? oldestFeatureVersion : 0;
  const others = membership
    .members()
    .filter((member) => Math.max(featureVersionOf(member.id) ?? 0, assumed(member)) < featureVersion);
  if (others.length === 0) return;
  const names = others.map(({ name, id }) => name || id.toString(16)).join(", ");
  const text = `etcdserver: ${what} need a cluster in which all members run this release of quorate; update or start ${names}`;
  throw new StoreError({ code: "Other", status: "FailedPrecondition", text });
}

/**
 * Errors: FailedPrecondition if a member runs etcd: the entry would stop it, again at each of its starts. `what`: as for `requireFeatureVersion`.
 */
export function requireOwnProgram(membership: Pick<Membership, "members" | "runsEtcd">, what: string): void {
  const others = membership.members().filter(({ id }) => membership.runsEtcd(id));
  if (others.length === 0) return;
  const names = others.map(({ name, id }) => name || id.toString(16)).join(", ");
  const text = `etcdserver: ${what} need a cluster in which all members run quorate, but etcd runs on ${names}`;
  throw new StoreError({ code: "Other", status: "FailedPrecondition", text });
}
