/** More rows at a moderate load: single clients, new connections, mixed work, and events. */

import { atMost, type SteadyRow } from "./steady-rows.js";

const afterBurst = { kind: "steady", state: "burst", setup: { members: 1 } } as const;
const plain = { keys: 10_000 } as const;
/** So few that writing them does not warm a member. */
const few = { keys: 50 } as const;

const usual = { store: [plain], targets: [...atMost(0.9, "p50"), ...atMost(1, "p99")] };
const states = [
  { id: "new", title: "first 15 s", state: { firstMs: 15_000 }, store: [few], targets: atMost(1.2, "p50") },
  { id: "burst", title: "after a burst", ...usual },
  { id: "busy", title: "on a busy machine", busyLoops: 8, ...usual },
];

/** One client that sends few requests, as in most clusters. */
const singleRows = [1, 3].flatMap((members) =>
  states.flatMap((state) =>
    ["put", "get"].map(
      (workload): SteadyRow => ({
        ...{
          ...afterBurst,
          ...state,
          setup: { members },
          loads: [{ workload, rate: 80, ...state.store[0] }],
        },
        id: `${workload}-ordinary-${members}m-${state.id}`,
        title: `${workload}, 80 a second, ${members} member${members === 1 ? "" : "s"}, ${state.title}`,
      }),
    ),
  ),
);

const connectRows = (["tls", "mutual-tls"] as const).map(
  (security): SteadyRow => ({
    ...{ ...afterBurst, setup: { members: 1, security }, store: [plain], targets: atMost(1, "p50", "p99") },
    loads: [{ workload: "get", rate: 1_000, clients: 4, reconnect: true }],
    id: `connect-${security}`,
    title: `get on a new connection with ${security === "tls" ? "TLS" : "mutual TLS"}, 1,000 a second`,
  }),
);

const objects = { keys: 10_000, valueBytes: 2_000 } as const;
/** A list of 500 objects of 2 KB has a megabyte. */
const list = { ...objects, workload: "page", connections: 2, limit: 500 } as const;

const mixRows: readonly SteadyRow[] = [
  {
    // A control plane with 200 nodes: three API servers, and most requests renew a lease of a node or change a pod.
    ...{ ...afterBurst, setup: { members: 3 }, store: [objects], watchers: 3, targets: atMost(0.5, "cpu") },
    loads: [
      { ...objects, workload: "compare-and-put", connections: 3, rate: 180 },
      { ...objects, workload: "get", connections: 3, rate: 100 },
      { workload: "grant-any", connections: 3, rate: 18 },
      { ...list, rate: 2 },
    ],
    id: "kubernetes-300",
    title:
      "300 requests a second: compare-and-put of 2 KB objects, lists, gets, watches and leases, 3 members",
  },
  {
    ...{ ...afterBurst, store: [objects], targets: atMost(1, "p50", "p99") },
    loads: [
      { ...objects, workload: "get", connections: 5, rate: 2_000 },
      { ...list, rate: 50 },
    ],
    id: "get-beside-lists",
    title: "2,000 gets a second beside 50 lists of 1 MB a second",
  },
];

/** 100 watches of a key each on ten connections, and four connections that put. */
const events = { streams: 10, watches: 10, connections: 14, clients: 4 } as const;

const eventRows: readonly SteadyRow[] = [
  ...[500, 2_000, 5_000].map(
    (rate): SteadyRow => ({
      ...{ ...afterBurst, store: [], loads: [{ ...events, workload: "watch-latency", rate }] },
      id: `watch-latency-${rate}`,
      title: `put to event, ${rate.toLocaleString("en")} puts a second`,
      targets: atMost(0.7, "p50", "p99"),
    }),
  ),
  {
    ...{ ...afterBurst, store: [], loads: [{ ...events, workload: "watch-bursts", rate: 500 }], targets: [] },
    id: "watch-bursts",
    title: "put to event, 500 puts a second in bursts of four",
  },
];

export const ordinaryRows: readonly SteadyRow[] = [...singleRows, ...connectRows, ...mixRows, ...eventRows];
