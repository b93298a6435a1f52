/**
 * `member repair` removes a member, and adds a learner with its peer URLs. The process of the removed member comes back as this
 * learner, with a new id and without data.
 */

import type { OwnData } from "../../core/identity/lineage.js";
import { kinshipOf } from "../../core/identity/origin.js";
import type { ClusterDirectory } from "../../core/ports/peer-rpcs.js";
import type { MemberIdentity } from "../../member/settings.js";
import { isOneOf, loggedUrls, type ServerUrl } from "../flags/urls.js";

export interface Predecessor {
  readonly peerUrls: readonly ServerUrl[];
  /** Undefined if its log can not be read. */
  readonly own: MemberIdentity | undefined;
  readonly data: OwnData;
  /** True if no member can start on its data. */
  readonly isDamaged: boolean;
}

export interface Successor {
  readonly identity: MemberIdentity;
  /**
   * "damaged": and their own cluster replaces them. Intact data are "unproven" even then: the other members may have come back on old
   * volumes, which have the same ids.
   */
  readonly oldData: "empty" | "damaged" | "unproven";
}

/**
 * The learner with a URL of the predecessor, if one of the members that answered knows it: another may not have applied yet what
 * that one has. It must not have started yet, because then it may have acknowledged entries. Another cluster has no say.
 */
export function findSuccessor(
  { peerUrls, own, data, isDamaged }: Predecessor,
  answers: readonly ClusterDirectory[],
): Successor | undefined {
  const isOwn = isOneOf(peerUrls);
  for (const { clusterId, members, origin } of answers) {
    if (own !== undefined && own.clusterId !== clusterId) continue;
    const kinship = data === "empty" ? undefined : kinshipOf(origin, data);
    if (kinship === "foreign") continue;
    const successor = members.find(
      ({ id, isLearner, clientUrls, peerUrls: urls }) =>
        isLearner && clientUrls.length === 0 && id !== own?.memberId && loggedUrls(urls).some(isOwn),
    );
    if (successor === undefined) continue;
    const identity = { clusterId, memberId: successor.id };
    if (data === "empty") return { identity, oldData: "empty" };
    return { identity, oldData: isDamaged && kinship === "own" ? "damaged" : "unproven" };
  }
  return undefined;
}
