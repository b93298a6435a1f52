/** How a process that is no working member asks a running cluster to admit it (--initial-cluster-state=auto). */
import type { ClusterId, MemberId } from "../../base/brand.js";

/** "removed": intact data of a former member. "damaged": corrupt, or rolled back. */
export const joinerDisks = ["empty", "removed", "damaged"] as const;

export interface JoinRequest {
  /** The cluster that the process has chosen. No other one admits it. */
  readonly clusterId: ClusterId;
  /** Its --initial-cluster-token. */
  readonly token: string;
  readonly name: string;
  readonly peerUrls: readonly string[];
  readonly disk: (typeof joinerDisks)[number];
  /** The member that its data belong to; 0 if it has none, or cannot read that. */
  readonly formerId: MemberId;
  /** A random value for each process. The leader calls back with it, to see that the peer URLs lead to this process. */
  readonly nonce: string;
}

export type JoinAnswer =
  /** The process starts without data as this learner. Until it has, a repeated request gets the same id. */
  | { readonly kind: "admitted"; readonly memberId: MemberId }
  | { readonly kind: "wait"; readonly reason: string }
  /** `leaderUrls`: peer URLs; none if the answering member has no leader. */
  | { readonly kind: "notLeader"; readonly leaderUrls: readonly string[] };
