/**
 * A member that begins with data from a backup, or with none, knows nothing of its cluster until it has applied the first entry of a
 * leader. The others may have gone on without it since the backup. So it serves no data until then.
 */

import type { KnownPeers } from "../../core/identity/lineage.js";
import type { MemberCore } from "../../core/member/core.js";

export class JoinProgress {
  private hasJoined = false;

  constructor(
    private readonly core: Pick<MemberCore, "applied" | "appliedTermAt" | "state">,
    private readonly knownPeers: Pick<KnownPeers, "backupId" | "refusal">,
  ) {}

  /** Why this member serves no data; undefined if it does. */
  get waitReason(): string | undefined {
    if (this.hasJoined) return undefined;
    const { core, knownPeers } = this;
    // The log of a restored member begins after the entries of the initial members, which have the first term.
    if ((core.appliedTermAt(core.applied) ?? 0) > 1) this.hasJoined = true;
    const { backupId, refusal } = knownPeers;
    if (this.hasJoined || core.state.membership.members().length < 2) return undefined;
    if (refusal !== undefined) return `the other members refuse its data: ${refusal}`;
    return backupId
      ? "it was restored from a backup, and has not met a majority of the members yet"
      : undefined;
  }
}
