/** Planted bugs about commits at a follower (src/core/raft/early-commit.ts), used like those of planted-bugs.ts. */
import { announceDurable } from "../../../src/core/raft/early-commit.js";
import type { RaftState } from "../../../src/core/raft/state.js";
import type { Sabotage } from "./sabotage.js";

export const plantedCommitBugs = [
  "read-ignores-announced",
  "keep-alive-ignores-announced",
  "announced-before-sync",
  "read-ignores-reports",
  "old-report-bounds-read",
  "announced-to-lagging-follower",
  "list-ignores-announced",
] as const;

/** Runs `action` as if the leader's commit index were the newest state of the cluster. */
function ignoringAnnounced<Result>(state: RaftState, action: () => Result): Result {
  Object.defineProperty(state, "commitBound", { configurable: true, get: () => state.log.committed });
  try {
    return action();
  } finally {
    Reflect.deleteProperty(state, "commitBound");
  }
}

export const commitSabotages: Readonly<Record<(typeof plantedCommitBugs)[number], Partial<Sabotage>>> = {
  /** A leader answers ReadIndex requests with its commit index, and so misses writes that a follower has answered. */
  "read-ignores-announced": {
    core: ({ raft }) => {
      const [step, readIndex] = [raft.step.bind(raft), raft.readIndex.bind(raft)];
      raft.readIndex = (context) => ignoringAnnounced(raft.state, () => readIndex(context));
      raft.step = (message) =>
        message.type === "MsgReadIndex" ? ignoringAnnounced(raft.state, () => step(message)) : step(message);
    },
  },

  /** A leader answers a keep-alive without the grants and revokes that only a follower has applied. */
  "keep-alive-ignores-announced": {
    core: (core) => {
      const renewAtOnce = core.renewAtOnce.bind(core);
      core.renewAtOnce = (...args) => ignoringAnnounced(core.raft.state, () => renewAtOnce(...args));
    },
  },

  /** A leader announces entries as soon as it has appended them in memory. */
  "announced-before-sync": {
    core: ({ raft }) => {
      const ready = raft.ready.bind(raft);
      raft.ready = () => {
        const { state } = raft;
        if (state.role === "leader") announceDurable(state, state.log.lastIndex());
        return ready();
      };
    },
  },

  /** Reads wait for all that was announced to a follower, although it reports that it lacks the entries. */
  "read-ignores-reports": {
    core: ({ raft }) => {
      raft.state.reads.durableAt = () => undefined;
    },
  },

  /** What a follower has reported for an earlier read counts for a later one, which then misses the writes between them. */
  "old-report-bounds-read": {
    core: ({ raft }) => {
      const { reads } = raft.state;
      const durableAt = reads.durableAt.bind(reads);
      reads.durableAt = (id, read) => durableAt(id, { ...read, position: 0 });
    },
  },

  /** A leader announces to followers that lag or are silent, so reads wait for them. */
  "announced-to-lagging-follower": {
    core: ({ raft }) => {
      const tick = raft.tick.bind(raft);
      raft.tick = () => {
        for (const progress of raft.state.tracker.progress.values()) progress.noteTick = () => {};
        tick();
      };
    },
  },

  /** `applyAnnounced` does nothing, so the leader's list of leases, hashes and snapshots lack writes that a follower has answered. */
  "list-ignores-announced": {
    parts: ({ requests }) => {
      requests.applyAnnounced = async () => {};
    },
  },
};
