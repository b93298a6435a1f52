/** Processes that are killed or paused. */
import { setTimeout as delay } from "node:timers/promises";
import { allMembers, type FaultKind, findLeader, freeMember, type OfMember } from "./kind.js";

export const kill: FaultKind<OfMember> = {
  name: "kill",
  withEtcd: true,
  draw: freeMember,
  async begin({ member }, { cluster }) {
    await cluster.kill(member);
    return () => cluster.restart(member);
  },
};

export const killAll: FaultKind = {
  name: "kill-all",
  withEtcd: true,
  draw: allMembers,
  async begin(_, { cluster }) {
    await cluster.killAll();
    return () => {
      for (let at = 0; at < cluster.count; at++) cluster.restart(at);
    };
  },
};

export const pause: FaultKind<OfMember> = {
  name: "pause",
  withEtcd: true,
  draw: freeMember,
  async begin({ member }, { cluster }) {
    cluster.signal(member, "SIGSTOP");
    return () => cluster.signal(member, "SIGCONT");
  },
};

/** A paused leader goes on for so long before it hears of the others: less than the time after which it gives up by itself. */
const aloneMs = 800;
/** Other faults may keep the rest from electing a leader. */
const takeoverMsMax = 10_000;

/**
 * Another member takes over meanwhile. When the old leader goes on, it still takes itself for the leader, and requests wait for it:
 * it must not answer reads from its old data. It goes on as soon as another one leads, because the users' tokens end after seconds, and
 * it refuses the requests without them.
 */
export const pauseLeader: FaultKind = {
  name: "pause-leader",
  withEtcd: true,
  draw: allMembers,
  async begin(_, { cluster, environment }) {
    const leader = await findLeader(cluster);
    if (leader === undefined) return undefined;
    const others = cluster.others(leader);
    const lift = environment.links.cut(others.map((other) => [other, leader]));
    cluster.signal(leader, "SIGSTOP");
    await cluster.leader(others, takeoverMsMax).catch(() => undefined);
    cluster.signal(leader, "SIGCONT");
    await delay(aloneMs);
    lift();
    return undefined;
  },
};
