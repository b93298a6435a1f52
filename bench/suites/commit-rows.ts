/** Commit latency among three members, by their distance and by the member that the client asks. */

import type { Load } from "../harness/generator.js";
import { atMost, type SteadyRow } from "./steady-rows.js";

/** Round trips between members: one host, data centres of one region, and regions. The rate lets most puts end before the next is due. */
const distances = [
  { apartMs: 0, rate: 80, followerBound: 0.9 },
  { apartMs: 2, rate: 80, followerBound: 0.75 },
  { apartMs: 20, rate: 15, followerBound: 0.6 },
] as const;

export const commitRows: readonly SteadyRow[] = distances.flatMap(({ apartMs, rate, followerBound }) => {
  const row = (id: string, title: string, bound: number, load: Partial<Load>): SteadyRow => ({
    ...{ kind: "steady", state: "burst", store: [], targets: atMost(bound, "p50") },
    setup: { members: 3, ...(apartMs === 0 ? {} : { linkDelayMs: apartMs / 2 }) },
    loads: [{ workload: "put", rate, clients: 1 + apartMs, ...load }],
    id: `commit-${apartMs}ms-${id}`,
    title: `${title}, 3 members with a round trip of ${apartMs} ms`,
  });
  return [
    row("leader", "put at the leader", 1, {}),
    row("follower", "put at a follower", followerBound, { atFollower: true }),
    row("all", "put at each member in turn", 0.9, { connections: 3 }),
    row("event", "put to event at a follower", followerBound, {
      ...{ workload: "watch-latency", atFollower: true, connections: 2 },
    }),
  ];
});
