/** What the answer of a process at a peer URL says about its cluster, and whether that is the own one. */
import type { ClusterId } from "../../base/brand.js";
import type { MemberRecord } from "../membership/member-record.js";
import type { ClusterDirectory, MemberOrigin } from "../ports/peer-rpcs.js";
import { type Origin, relationOf } from "../timelines/identity.js";

/**
 * "own": the same Raft log. "forced": that log after `--force-new-cluster`, which may have lost writes. "foreign": another cluster, whatever
 * its ids, or a log that has diverged. "unknown": nothing can be compared, as with etcd.
 */
export type Kinship = "own" | "forced" | "foreign" | "unknown";

export function kinshipOf(other: Origin | undefined, own: Origin | undefined): Kinship {
  if (other === undefined || own === undefined) return "unknown";
  const relation = relationOf(other, own);
  if (relation === "same") return "own";
  if (relation === "branch") return other.forcedId === own.forcedId ? "foreign" : "forced";
  return Object.keys(own.dataIds).some((member) => member in other.dataIds) ? "foreign" : "unknown";
}

/** A member publishes its client URLs as soon as it has a leader. Initial members have their names before that. */
export function hasJoined(member: MemberRecord | undefined): boolean {
  return member !== undefined && member.clientUrls.length > 0;
}

/** True for an initial member that has never joined. One that was added later has no name until it joins. */
export function isAwaited(member: MemberRecord): boolean {
  return member.name !== "" && !hasJoined(member);
}

/** False for a member that still waits for its first leader, and has no data. */
export function hasCluster({ members, origin }: ClusterDirectory): boolean {
  return members.some(hasJoined) || origin?.isRestored === true;
}

/** True if `answer`, from the peer URL of an awaited `member`, may have the data of a cluster that was there before the own one. */
export function maySurvive(
  member: MemberRecord,
  answer: ClusterDirectory,
  { clusterId, origin }: { readonly clusterId: ClusterId; readonly origin: MemberOrigin },
): boolean {
  if (origin.isRestored || !isAwaited(member) || !hasCluster(answer)) return false;
  // An outdated DNS record can lead to a member of any cluster.
  const ownsUrl = answer.members.some((listed) => sharesUrl(listed, member));
  return ownsUrl && isEarlier(answer, { clusterId, sinceMs: origin.sinceMs });
}

/**
 * True if the other cluster was bootstrapped before the own one, so that a member which is started alone by mistake stops nobody. If neither
 * knows when, the same flags are the sign of a second bootstrap.
 */
function isEarlier(other: ClusterDirectory, own: { clusterId: ClusterId; sinceMs: number }): boolean {
  const sinceMs = other.origin?.sinceMs ?? 0;
  return sinceMs === own.sinceMs ? other.clusterId === own.clusterId : sinceMs < own.sinceMs;
}

/** True if the answering member has stopped serving, because others have gone further. */
export function isOnOldVolume(answer: Pick<ClusterDirectory, "isOutdated" | "isRolledBack">): boolean {
  return answer.isOutdated === true || answer.isRolledBack === true;
}

/** What tells one process of a member from another. */
export type ProcessIdentity = Pick<MemberOrigin, "dataId" | "forcedId" | "processId">;

/** True if two processes run as one member, on copies of its data directory. A copy that was forced has left that cluster. */
export function isTwin(other: ProcessIdentity | undefined, own: ProcessIdentity): boolean {
  return other?.dataId === own.dataId && other.forcedId === own.forcedId && !isSameProcess(other, own);
}

export function isSameProcess(other: ProcessIdentity | undefined, own: ProcessIdentity): boolean {
  return other?.dataId === own.dataId && other.processId === own.processId;
}

export function sharesUrl(
  one: Pick<MemberRecord, "peerUrls">,
  other: Pick<MemberRecord, "peerUrls">,
): boolean {
  return one.peerUrls.some((url) => other.peerUrls.includes(url));
}

/** The member that has given this answer, as its own list has it. */
export function answeringMember({
  members,
  origin,
}: Pick<ClusterDirectory, "members" | "origin">): MemberRecord | undefined {
  return origin && members.find(({ id }) => origin.dataIds[id.toString(16)] === origin.dataId);
}
