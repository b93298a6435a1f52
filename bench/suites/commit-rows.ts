/** Commit latency among three members, by their distance and by the member that the client asks. */

import type { Target } from "../report/metrics.js";
import type { LoadRow } from "./row.js";

/** Round trips between members: one host, data centres of one region, and regions. The rate lets each put end before the next is due. */
const distances = [
  { apartMs: 0, rate: 80, followerBound: 0.9 },
  { apartMs: 2, rate: 80, followerBound: 0.75 },
  { apartMs: 20, rate: 15, followerBound: 0.6 },
] as const;
const seconds = 5;

export const commitRows: readonly LoadRow[] = distances.flatMap(({ apartMs, rate, followerBound }) => {
  const row = (id: string, title: string, bound: number, more: Partial<LoadRow>): LoadRow => {
    const targets: Target[] = [{ metric: "p50", bound }];
    return {
      ...{ kind: "load", members: 3, valueBytes: 256, keys: 10_000, limit: 0, workload: "put" },
      ...{ clients: 1, connections: 1, rate, requests: rate * seconds, targets },
      ...(apartMs === 0 ? {} : { linkDelayMs: apartMs / 2 }),
      id: `commit-${apartMs}ms-${id}`,
      title: `${title}, 3 members with a round trip of ${apartMs} ms`,
      ...more,
    };
  };
  return [
    row("leader", "put at the leader", 1, {}),
    row("follower", "put at a follower", followerBound, { atFollower: true }),
    row("all", "put at each member in turn", 0.9, { clients: 3, connections: 3 }),
    row("event", "put to event at a follower", followerBound, {
      atFollower: true,
      workload: "watch-latency",
    }),
  ];
});
