/** What `quorate why` says where the members of one list have the data of two clusters. Both sides use the same words. */
import type { MemberId } from "../../base/brand.js";
import { shell } from "../../base/printed-text.js";
import type { MemberRecord } from "../membership/member-record.js";
import type { MemberOrigin } from "../ports/peer-rpcs.js";
import { type Origin, relationOf } from "../replication/identity.js";
import { hasJoined } from "./origin.js";

export interface Conflict {
  readonly kind: "survivor" | "foreign";
  readonly member: MemberId;
  readonly text: string;
  readonly advice: string;
}

/** `members`, `origin`: of the new cluster. */
export function survivorConflict(
  { id, name }: MemberRecord,
  members: readonly MemberRecord[],
  origin: Origin,
): Conflict {
  const joined = members.filter(hasJoined).toSorted((a, b) => (a.name < b.name ? -1 : 1));
  const names = joined.map((member) => member.name).join(", ");
  const endpoints = joined.flatMap(({ clientUrls }) => clientUrls).join();
  const dataIds = joined.flatMap((member) => origin.dataIds[member.id.toString(16)] ?? []).join();
  return {
    kind: "survivor",
    member: id,
    text: `${name} has the data of an earlier cluster, so the new cluster of ${names} has stopped serving`,
    advice:
      `To continue with the data of ${name}: restart ${name} once with --force-new-cluster ` +
      "(unless it has a leader; of several survivors, only the most up-to-date one). " +
      `To continue without them: ${shell`quorate member remove ${id.toString(16)} --endpoints=${endpoints}`}. ` +
      `Neither deletes data. After the first, to delete the new cluster and reuse its hosts: ${discardAdvice(names, dataIds)}`,
  };
}

/** An origin is undefined if its member does not tell it. */
export function foreignConflict(
  { id, name, peerUrls }: MemberRecord,
  origin: MemberOrigin | undefined,
  ofPeers: Origin | undefined,
): Conflict {
  const shown = name || `the member at ${peerUrls.join()}`;
  const discard = origin === undefined ? "empty its --data-dir" : discardAdvice(shown, origin.dataId);
  const hasDiverged = origin && ofPeers && relationOf(origin, ofPeers) === "branch";
  const difference = hasDiverged
    ? "have diverged from those of its peers, as after a start on old volumes"
    : "belong to another cluster than those of its peers";
  // Peers with the same data ids believe a forced member that it has removed them.
  const purpose = hasDiverged
    ? "To continue with them instead, which stops its peers and gives up the writes that only those have"
    : "To serve them as a separate cluster";
  return {
    kind: "foreign",
    member: id,
    text: `The data of ${shown} ${difference}, and are kept`,
    advice:
      `They may be the only copy. ${purpose}: restart ${shown} once with --force-new-cluster. ` +
      `To delete them, so that it can be rebuilt: ${discard}`,
  };
}

export function discardAdvice(who: string, dataIds: string): string {
  return `restart ${who} with ${shell`--discard-data=${dataIds}`}`;
}
