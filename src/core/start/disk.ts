/** What a data directory holds before a start, and the rules by which a cluster may take the place of its data. */
import type { ClusterId, MemberId } from "../../base/brand.js";
import { hasJoined, kinshipOf } from "../identity/origin.js";
import type { MemberRecord } from "../membership/member-record.js";
import type { ClusterDirectory } from "../ports/peer-rpcs.js";
import type { Origin } from "../timelines/identity.js";

/** A field is absent if it was not read, or cannot be. */
export interface Disk {
  /** "empty": no entry of a leader, and no backup. "intact": until a member has found out otherwise. */
  readonly kind: "empty" | "intact" | "removed" | "damaged" | "rolledBack";
  /** An empty disk can have the files of an interrupted start, or of a member that was removed before it got data. */
  readonly hasFiles: boolean;
  readonly own?: { readonly clusterId: ClusterId; readonly memberId: MemberId } | undefined;
  readonly dataId?: string | undefined;
  /** A removed member lacks this only if it was restored and has never had a leader. */
  readonly origin?: Origin | undefined;
  readonly hasAuth?: boolean;
  /** What is wrong with the data, and the advice for a member that does not rebuild itself. */
  readonly damage?: string;
}

export const emptyDisk: Disk = { kind: "empty", hasFiles: false };

/** What happens to old files. "replace": they are deleted once the new member has a vote. "keep": until --discard-data names them. */
export type Disposal = "delete" | "replace" | "keep";

/** The learner that an operator has added at this process's URL. One that has started before may have acknowledged entries. */
export function addedLearner(
  { members }: ClusterDirectory,
  isOwnUrl: (url: string) => boolean,
  formerId?: MemberId,
): MemberRecord | undefined {
  return members.find(
    (one) => one.isLearner && !hasJoined(one) && one.id !== formerId && one.peerUrls.some(isOwnUrl),
  );
}

/** Only their own cluster displaces data. Data that do not show their cluster yield only to `member repair`. */
export function mayDisplace(cluster: ClusterDirectory, disk: Disk, isRepaired: boolean): boolean {
  const kinship = kinshipOf(cluster.origin, disk.origin);
  if (kinship === "foreign") return false;
  if (disk.own === undefined) return kinship !== "unknown" || isRepaired;
  // A restore derives the cluster id from flags, and that of a self-managed cluster is random.
  const isRestoredAlone = disk.kind === "removed" && disk.origin === undefined;
  return disk.own.clusterId === cluster.clusterId || (isRestoredAlone && isRepaired);
}

/** Intact data are kept even beside their own cluster: its members may have come back on old volumes, which have the same ids. */
export function disposalOf(disk: Disk, clusters: readonly ClusterDirectory[]): Disposal | undefined {
  if (disk.kind === "empty") return disk.hasFiles ? "delete" : undefined;
  const kinships = clusters.map(({ origin }) => kinshipOf(origin, disk.origin));
  const isContinued = kinships.includes("own") && !kinships.includes("forced");
  return disk.kind === "damaged" && isContinued ? "replace" : "keep";
}
