import { sharesUrl } from "../identity/origin.js";
import { clustersIn, isSelf, type SurveyResult } from "./waiting.js";

/**
 * The peer URLs with which a process asks to join. A bootstrap stores the URLs of --initial-cluster, which may have a name where the process
 * advertises an address. So it claims those that its cluster knows it by. The leader's callback shows whether they lead to it.
 */
export function claimedUrls(
  peerUrls: readonly string[],
  isOwnUrl: (url: string) => boolean,
  { answers, self }: SurveyResult,
): readonly string[] {
  const members = clustersIn(answers).flatMap((cluster) => cluster.members);
  if (members.some((member) => sharesUrl(member, { peerUrls }))) return peerUrls;
  const stored = members.find((member) => member.peerUrls.some(isOwnUrl));
  if (stored !== undefined) return stored.peerUrls.filter(isOwnUrl);
  // An empty process finds a member only at a listed URL.
  const listed = answers.find((heard) => heard.name === self.name && isSelf(heard, self));
  return listed === undefined || peerUrls.includes(listed.at.url) ? peerUrls : [listed.at.url];
}

/** True if a call to `url` carries this `:authority`, a host and port. */
export function hasAuthority(url: string, authority: string | undefined): boolean {
  return authority !== undefined && url.toLowerCase().endsWith(`://${authority}`.toLowerCase());
}
