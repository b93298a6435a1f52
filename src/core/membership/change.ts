/** A change of the members, as an operator asks for it. */
import type { MemberId } from "../../base/brand.js";
import { type AddressUrl, parseAddressUrl } from "../../base/go/url.js";
import { GoValueError } from "../../base/go/values.js";
import { shell } from "../../base/text/printed-text.js";
import type { LearnerPlan, MemberRecord } from "./member-record.js";

export type MemberChange =
  | {
      readonly kind: "add";
      readonly peerUrls: readonly string[];
      readonly isLearner: boolean;
      /** The plan of a learner; undefined: it waits for an operator. */
      readonly plan: LearnerPlan | undefined;
    }
  /** `mayReturn`: the leader removes it by itself, or for a repair. Any other member stays out until it is added again. */
  | { readonly kind: "remove"; readonly id: MemberId; readonly mayReturn?: true }
  | { readonly kind: "update"; readonly id: MemberId; readonly peerUrls: readonly string[] }
  /** Gives a learner a vote. */
  | {
      readonly kind: "promote";
      readonly id: MemberId;
      /** The client's, for a leader that runs etcd: it identifies the client itself. */
      readonly token?: string | undefined;
    }
  /**
   * Removes a member with wrong or damaged data, and adds a learner with its URLs, which gets its vote by itself. It is another
   * id, because the old one may have lost its vote, or entries that it acknowledged: with these, others were elected and writes
   * committed.
   */
  | { readonly kind: "repair"; readonly id: MemberId; readonly peerUrls: readonly string[] };

/** Why a change can be refused, with etcd's names. */
export const changeRefusals = [
  "MemberExist",
  "PeerURLExist",
  "MemberBadURLs",
  "MemberNotFound",
  "MemberNotLearner",
  "LearnerNotReady",
  "TooManyLearners",
  "MemberNotEnoughStarted",
  "Unhealthy",
] as const;

export type ChangeRefusal = (typeof changeRefusals)[number];

export interface ChangedMembers {
  /** The member that was added, removed, updated or promoted. */
  readonly id: MemberId;
  /** All members after the change, in ascending order of id. */
  readonly members: readonly MemberRecord[];
}

/**
 * Returns the URLs sorted and as they are stored. Undefined if there are none, or if one is neither `http(s)://host:port` without a
 * path, nor a unix socket.
 */
export function readPeerUrls(texts: readonly string[]): readonly string[] | undefined {
  try {
    const urls = texts.map(parseAddressUrl);
    return urls.length > 0 && urls.every(leadsToMember) ? urls.map(({ text }) => text).sort() : undefined;
  } catch (error) {
    if (error instanceof GoValueError) return undefined;
    throw error;
  }
}

/** The command, for advice, that adds a process as a learner, which then gets its vote by itself. */
export function addWords({ name, peerUrls }: Pick<MemberRecord, "name" | "peerUrls">): string {
  return shell`member add ${name} --learner --auto-promote --peer-urls=${peerUrls.join()}`;
}

function leadsToMember({ scheme, host, port }: AddressUrl): boolean {
  return host !== "" && (port > 0 || scheme === "unix" || scheme === "unixs");
}
