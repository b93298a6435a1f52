/**
 * Orders two member lists of one cluster. An id is a learner, then a voter, then removed, and never goes back. So the lists of one log
 * have an order that needs no index.
 *
 * Example: m0 and m1 start on volumes from before m3 and m4 were added. They are a quorum of their list of three, while m2, m3 and m4 have
 * the later list of five.
 */
import { assert } from "../../base/assert.js";
import type { MemberId } from "../../base/brand.js";
import { type MemberRecord, votersOf } from "../membership/member-record.js";
import type { ClusterDirectory } from "../ports/peer-rpcs.js";
import { relationOf } from "../timelines/identity.js";

type MemberList = Pick<ClusterDirectory, "clusterId" | "members" | "removed" | "origin">;

export interface OwnList extends MemberList {
  /** The forced ids that this member has replaced by forcing. */
  readonly formerForcedIds: readonly string[];
}

/** True if `other` has all changes of the voters that `own` has, and more. Never for a cluster that `own` was restored or forced from. */
export function isLater(other: MemberList, own: OwnList): boolean {
  assert(own.origin !== undefined, "a member knows the origin of its own data");
  if (other.origin === undefined || other.clusterId !== own.clusterId) return false;
  if (relationOf(other.origin, own.origin) === "unrelated") return false;
  const { forcedId } = other.origin;
  if (forcedId !== own.origin.forcedId && ["", ...own.formerForcedIds].includes(forcedId)) return false;
  const voters = votersOf([...own.members, ...other.members]).map(({ id }) => id);
  const leads = [...voters, ...(own.removed ?? [])].map((id) => stageIn(other, id) - stageIn(own, id));
  return leads.every((lead) => lead >= 0) && leads.some((lead) => lead > 0);
}

function stageIn({ members, removed }: MemberList, id: MemberId): number {
  return removed?.includes(id) ? 2 : Number(votersOf(members).some((voter) => voter.id === id));
}

/**
 * True if `other` lists the member `own` as it is here. A cluster that has grown from a copy of it, as for staging, still has its
 * peer URLs, and so calls it too. But the copy has published its own client URLs.
 */
export function hasGrownFrom({ members }: Pick<MemberList, "members">, own: MemberRecord): boolean {
  return members.some(({ id, clientUrls }) => id === own.id && clientUrls.join() === own.clientUrls.join());
}
