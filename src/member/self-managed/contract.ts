/** What the services may ask of self-managed membership. */
import type { Caller } from "../../core/auth/caller.js";
import type { MemberRecord } from "../../core/membership/member-record.js";
import type { MembershipReport, SharedFlags } from "../../gen/trouble.js";

/** Errors: FailedPrecondition with the reason, also without --initial-cluster-state=auto. */
export interface SelfManaged {
  /** Resolves when the log has the size. Members come and go later. */
  scale(size: number, caller: Caller): Promise<void>;
  /** Restarts this member as the only one of its cluster, if it has these data and no quorum. */
  force(dataId: string): Promise<void>;
  /** Undefined without that flag. */
  report(): MembershipReport | undefined;
  /** The flags for the one of `members` that was just added. Undefined if it must start with the state `existing`. */
  sharedFlags(members: readonly MemberRecord[]): SharedFlags | undefined;
}
