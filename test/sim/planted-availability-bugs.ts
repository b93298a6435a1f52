/** Planted bugs about degraded members, used like those of planted-bugs.ts. */
import { decide } from "../../src/net/api/routing/decide.js";
import type { Sabotage } from "./sabotage.js";

export const plantedAvailabilityBugs = [
  "apply-waits-for-own-disk",
  "degradation-ignored",
  "dead-leader-awaited",
  "store-ahead-of-log",
  "proposed-write-redirected",
  "forwarding-loop",
] as const;

export const availabilitySabotages: Readonly<
  Record<(typeof plantedAvailabilityBugs)[number], Partial<Sabotage>>
> = {
  /** A member applies only what its own log has durably, as etcd does. */
  "apply-waits-for-own-disk": {
    core: ({ raft }) => void Object.assign(raft.state.log, { unsyncedBytesMax: 0 }),
  },

  /** A member that cannot serve keeps its calls. */
  "degradation-ignored": { decide: () => "serve" },

  /** Followers wait for the election timeout although their leader's port is closed. */
  "dead-leader-awaited": {
    core: (core) => {
      const step = core.step.bind(core);
      core.step = (event) => {
        if (event.type !== "forgetLeader") step(event);
      };
    },
  },

  /** The store writes what is applied without waiting for the log. */
  "store-ahead-of-log": {
    openedStore: (store) => {
      const flush = store.flush.bind(store);
      store.flush = () => flush();
      return store;
    },
  },

  /** A write is passed on although it may be in the log. */
  "proposed-write-redirected": {
    decide: (obstacle, call) => decide(obstacle, { ...call, mayHaveEffect: false }),
  },

  /** A forwarded call is forwarded again. */
  "forwarding-loop": {
    decide: (obstacle, call) => decide(obstacle, { ...call, isForwarded: false }),
  },
};
