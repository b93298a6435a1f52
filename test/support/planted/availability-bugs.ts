/** Planted bugs about degraded members, used like those of planted-bugs.ts. */

import { direct, type PeerRoute } from "../../../src/core/health/peer-route.js";
import type { ReadTable } from "../../../src/core/member/reads.js";
import type { Message } from "../../../src/core/raft/message.js";
import type { WaitingWrites } from "../../../src/member/requests/waiting-writes.js";
import { replaceMembers } from "./replace-method.js";
import type { Sabotage } from "./sabotage.js";

export const plantedAvailabilityBugs = [
  "apply-waits-for-own-disk",
  "degradation-ignored",
  "dead-leader-awaited",
  "silent-drop-not-relayed",
  "proposal-repeated-through-relay",
  "writes-resume-during-campaign",
  "overdue-read-answer-discarded",
  "round-trip-ignored",
  "store-ahead-of-log",
  "proposed-write-redirected",
  "forwarded-write-repeated",
  "forwarding-loop",
  "relayed-link-counted",
  "queue-taken-for-cut",
  "cancelled-write-proposed",
  "only-own-disk-counted",
  "full-follower-takes-all",
  "full-follower-blocks-quorum",
  "full-leader-stays",
] as const;

export const availabilitySabotages: Readonly<
  Record<(typeof plantedAvailabilityBugs)[number], Partial<Sabotage>>
> = {
  /** A member applies only what its own log has durably, as etcd does. */
  "apply-waits-for-own-disk": {
    core: ({ raft }) => void replaceMembers(raft.state.log, { shares: { unsyncedBytesMax: 0 } }),
  },

  /** A write that has waited for a leader is proposed although its client has gone. */
  "cancelled-write-proposed": {
    parts: ({ requests }) => void replaceMembers(requests, { givenUp: () => [] }),
  },

  /** A member admits puts as long as it has free space itself. */
  "only-own-disk-counted": {
    parts: ({ space }) => void replaceMembers(space, { commonRoom: () => Number.POSITIVE_INFINITY }),
  },

  /** A follower takes entries without a look at its disk. */
  "full-follower-takes-all": { parts: ({ intake }) => void replaceMembers(intake, { fits: () => true }) },

  /** A full follower ignores a put although nothing after it can be committed then. */
  "full-follower-blocks-quorum": {
    parts: ({ intake }) => void replaceMembers(intake, { isNeeded: () => false }),
  },

  /** The only member with a full disk keeps its leadership. */
  "full-leader-stays": { parts: ({ intake }) => void replaceMembers(intake, { leaveFullDisk() {} }) },

  /** The checks of a change take a relayed link for a sound one. */
  "relayed-link-counted": {
    decisions: (decisions) => void replaceMembers(decisions, { async checkLinks() {} }),
  },

  /** The first answer through a relay changes the route, however long it has queued itself. */
  "queue-taken-for-cut": {
    parts: ({ peers }) => {
      const links = peers as typeof peers & { route(peer: bigint): PeerRoute };
      const route = links.route.bind(links);
      links.route = (peer) => replaceMembers(route(peer), { distanceTicks: () => Number.POSITIVE_INFINITY });
    },
  },

  /** A member that cannot serve keeps its calls. */
  "degradation-ignored": {
    routing: ({ policy }) => void replaceMembers(policy, { routes: () => undefined }),
  },

  /** Followers wait for the election timeout although their leader's port is closed. */
  "dead-leader-awaited": {
    core: (core) => {
      const step = core.step.bind(core);
      core.step = (event) => {
        if (event.type !== "forgetLeader") step(event);
      };
    },
  },

  /** A leader gives up a transfer at the first tick after it has asked its successor to campaign. */
  "writes-resume-during-campaign": {
    core: (core) => {
      const step = core.step.bind(core);
      core.step = (event) => {
        const { role, leadership, id } = core.raft.state;
        if (event.type === "tick" && role === "leader" && leadership.isTransfereeAsked)
          step({ type: "transferLeadership", target: id });
        step(event);
      };
    },
  },

  /** A repeated ReadIndex request replaces the one before. */
  "overdue-read-answer-discarded": {
    core: (core) => {
      const { reads } = core as unknown as { readonly reads: ReadTable };
      const begin = reads.begin.bind(reads);
      reads.begin = () => {
        reads.forgetRequests();
        return begin();
      };
    },
  },

  /** A member expects answers as soon as on a fast network. */
  "round-trip-ignored": {
    parts: ({ peers }) => {
      const about = peers.about.bind(peers);
      peers.about = (id) => ({ ...about(id), roundTripMs: 0 });
    },
  },

  /** Only closed connections start a search for a relay, so a link that drops packets silently stays in use. */
  "silent-drop-not-relayed": {
    parts: ({ peers }) => {
      const links = peers as typeof peers & { route(peer: bigint): object };
      const route = links.route.bind(links);
      links.route = (peer) => replaceMembers(route(peer), { asked() {}, sent() {} });
    },
  },

  /** A member that changes to a relay sends its last proposal again, because the broken link may have lost it. */
  "proposal-repeated-through-relay": {
    parts: ({ peers }) => {
      const links = peers as typeof peers & { route(peer: bigint): PeerRoute };
      const send = links.send.bind(links);
      let last: Message | undefined;
      links.send = (messages) => {
        if (last !== undefined && links.route(last.to).current !== direct) send([last]);
        last = messages.findLast(({ type }) => type === "MsgProp") ?? last;
        if (last !== undefined)
          last = links.route(last.to).current === direct ? structuredClone(last) : undefined;
        send(messages);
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
    parts: ({ requests }) => {
      const withdraw = requests.withdraw.bind(requests);
      const { writes } = requests as unknown as { writes: WaitingWrites };
      requests.withdraw = (select, error) => {
        for (const proposal of writes.table.filter(({ caller }) => select(caller))) proposal.term = 0;
        withdraw(select, error);
      };
    },
  },

  /** A forwarded write is sent again after its connection broke. */
  "forwarded-write-repeated": {
    routing: ({ rows }) => {
      for (const row of rows) replaceMembers(row, { effect: "read" });
    },
  },

  /** A forwarded call is forwarded again. A member rarely chooses one that has just begun to lag, so here it never learns of that. */
  "forwarding-loop": {
    parts: ({ peers }) => {
      const ask = peers.ask.bind(peers);
      peers.ask = async (peer, rpc, ...rest) => {
        const answer = await ask(peer, rpc, ...rest);
        return rpc === "vitals" ? Object.assign(answer!, { degradation: undefined }) : answer;
      };
    },
    routing: ({ policy }) => {
      const routes = policy.routes.bind(policy);
      policy.routes = (routed) => routes(Object.assign(routed, { isForwarded: false }));
    },
  },
};
