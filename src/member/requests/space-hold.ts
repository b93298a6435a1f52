/** Holds a put, or a transaction that adds data, while the writes under way may need all free disk space. Other writes pass it. */
import { RequestField } from "../../core/apply/raft-request.js";
import { EntryType } from "../../core/raft/types.js";
import { addsData } from "../../core/timelines/adds-data.js";
import type { QuorumSpace } from "../space/quorum-space.js";
import type { Proposal } from "./proposal.js";

export interface SpaceHoldDeps {
  readonly space: Pick<QuorumSpace, "admit" | "shortage">;
  /** The write has its space now. */
  readonly passed: (proposal: Proposal) => void;
  /** The disks have turned out to be full. Must call `remove`. */
  readonly refuse: (proposal: Proposal, shortage: string) => void;
}

export class SpaceHold {
  /** Oldest first. */
  private readonly held = new Set<Proposal>();
  /** The size of the writes that have their space, and no outcome yet. */
  passedBytes = 0;
  heldBytes = 0;

  constructor(private readonly deps: SpaceHoldDeps) {}

  /** False if the write has its space at once. */
  holds(proposal: Proposal): boolean {
    const { field, bytes, data } = proposal;
    // A lease takes next to no space, and entries from another cluster must keep their order.
    const mayHold = field === RequestField.Put || field === RequestField.Txn;
    const hasSpace = !mayHold || (this.held.size === 0 && this.deps.space.admit(bytes));
    if (hasSpace || !addsData({ type: EntryType.Normal, data: data! })) {
      this.passedBytes += bytes;
      return false;
    }
    this.held.add(proposal);
    this.heldBytes += bytes;
    return true;
  }

  /** The write has an outcome, or was given up. */
  remove(proposal: Proposal): void {
    if (this.held.size > 0 && this.held.delete(proposal)) this.heldBytes -= proposal.bytes;
    else this.passedBytes -= proposal.bytes;
  }

  advance(): void {
    if (this.held.size === 0) return;
    const { space, passed, refuse } = this.deps;
    for (const proposal of this.held) {
      const shortage = space.shortage(proposal.bytes);
      if (shortage !== undefined) refuse(proposal, shortage);
      else if (space.admit(proposal.bytes)) {
        this.remove(proposal);
        this.passedBytes += proposal.bytes;
        passed(proposal);
      } else return;
    }
  }
}
