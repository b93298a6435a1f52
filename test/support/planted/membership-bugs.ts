/** Planted bugs of a member that lags by several membership changes (change-faults.ts), used like those of planted-bugs.ts. */
import type { ApplyQueue } from "../../../src/core/member/apply-queue.js";
import type { Sabotage } from "./sabotage.js";

export const plantedMembershipBugs = [
  "election-in-old-configuration",
  "change-applied-over-snapshot",
] as const;

export const membershipSabotages: Readonly<
  Record<(typeof plantedMembershipBugs)[number], Partial<Sabotage>>
> = {
  /** A member trusts its stored commit index, and campaigns with any number of changes after it. */
  "election-in-old-configuration": {
    core: ({ raft }) => {
      raft.state.log.commitEarlierConfChanges = () => {};
    },
  },

  /** The turn in which a snapshot arrives still applies the entries that wait. The assertion against that sees no snapshot either. */
  "change-applied-over-snapshot": {
    core: (core) => {
      const { committed } = core as unknown as { readonly committed: ApplyQueue };
      const { memory } = core.raft.state.log;
      const apply = committed.apply.bind(committed);
      committed.apply = (effects) => {
        const { installing } = memory;
        memory.installing = undefined;
        const goesOn = apply(effects);
        memory.installing = installing;
        return goesOn;
      };
    },
  },
};
