/** What `quorate why` says where the members of one list have the data of two clusters. Both sides use the same words. */
import type { MemberId } from "../../base/brand.js";
import { shell } from "../../base/printed-text.js";
import type { MemberRecord } from "../membership/member-record.js";
import type { Origin } from "../replication/identity.js";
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

/** `dataId`: undefined if the member does not tell it. */
export function foreignConflict({ id, name, peerUrls }: MemberRecord, dataId: string | undefined): Conflict {
  const shown = name || `the member at ${peerUrls.join()}`;
  const discard = dataId === undefined ? "empty its --data-dir" : discardAdvice(shown, dataId);
  return {
    kind: "foreign",
    member: id,
    text: `The data of ${shown} belong to another cluster than those of its peers, and are kept`,
    advice:
      `They may be the only copy. To serve them as a separate cluster: restart ${shown} once with --force-new-cluster. ` +
      `To delete them, so that it can be rebuilt: ${discard}`,
  };
}

export function discardAdvice(who: string, dataIds: string): string {
  return `restart ${who} with ${shell`--discard-data=${dataIds}`}`;
}
