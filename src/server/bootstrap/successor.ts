/**
 * `member repair` removes a member, and adds a learner with its peer URLs. The process of the removed member comes back as this
 * learner, with a new id and without data.
 */

import type { ClusterDirectory } from "../../core/ports/peer-rpcs.js";
import type { MemberIdentity } from "../../member/settings.js";
import { isOneOf, loggedUrls, type ServerUrl } from "../flags/urls.js";

export interface Predecessor {
  readonly peerUrls: readonly ServerUrl[];
  /** Undefined if its log can not be read. */
  readonly own: MemberIdentity | undefined;
}

/**
 * The learner with a URL of the predecessor, if one of the members that answered knows it: another may not have applied yet what
 * that one has. It must not have started yet, because then it may have acknowledged entries.
 */
export function findSuccessor(
  { peerUrls, own }: Predecessor,
  answers: readonly ClusterDirectory[],
): MemberIdentity | undefined {
  const isOwn = isOneOf(peerUrls);
  for (const { clusterId, members } of answers) {
    if (own !== undefined && own.clusterId !== clusterId) continue;
    const successor = members.find(
      ({ id, isLearner, clientUrls, peerUrls: urls }) =>
        isLearner && clientUrls.length === 0 && id !== own?.memberId && loggedUrls(urls).some(isOwn),
    );
    if (successor !== undefined) return { clusterId, memberId: successor.id };
  }
  return undefined;
}
