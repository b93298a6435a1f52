/** The HTTP routes outside the JSON API: which ports have each, and what its callers get there. As in etcd, few ask for a user. */
import type { HttpRequest } from "./callers.js";
import type { Way } from "./ways.js";

export type Port = Way["port"];

export interface Route extends HttpRequest {
  /** The status at each port that has the route. No other port may have it. */
  readonly at: Partial<Record<Port, number>>;
  /** The status for root's token, if it differs. */
  readonly forRoot?: number;
  /** Follows the path. */
  readonly rest?: string;
}

const get = (at: Route["at"], more: Partial<Route> = {}): Route => ({ method: "GET", at, ...more });
const post = (at: Route["at"], more: Partial<Route> = {}): Route => ({ method: "POST", at, ...more });
const monitored = { client: 200, metrics: 200, fleetLock: 200 };
const [monitoring, page] = [get(monitored), get({ client: 200 })];
/** It acts as --fleetlock-user, never as its caller. The member has none. */
const fleetLock = (port: Port): Route =>
  post(
    { [port]: 403 },
    {
      headers: { "fleet-lock-protocol": "true" },
      body: JSON.stringify({ client_params: { id: "host", group: "default" } }),
    },
  );

export const routes: Readonly<Record<string, Route>> = {
  "/health": get({ ...monitored, proxy: 200 }),
  "/metrics": get({ ...monitored, proxy: 200 }),
  "/livez": monitoring,
  "/livez/serializable_read": monitoring,
  "/readyz": monitoring,
  "/readyz/serializable_read": monitoring,
  "/readyz/data_corruption": monitoring,
  "/readyz/linearizable_read": monitoring,
  "/readyz/non_learner": monitoring,
  "/readyz/takes_writes": monitoring,
  "/readyz/peer_links": monitoring,
  "/readyz/not_degraded": monitoring,
  "/version": get({ client: 200, peer: 200 }),
  "/proxy/health": get({ proxy: 200 }),
  "/proxy/metrics": get({ proxy: 200 }),

  "/debug/vars": page,
  "/debug/pprof/": page,
  "/debug/pprof/profile": { ...page, rest: "?seconds=0.001" },
  "/debug/pprof/heap": page,
  "/debug/pprof/allocs": page,
  "/debug/pprof/goroutine": page,
  "/debug/pprof/cmdline": page,

  "/dashboard": get({ client: 301 }),
  "/dashboard/": page,
  "/dashboard/app.js": page,
  "/dashboard/worker.js": page,
  "/dashboard/style.css": page,
  "/dashboard/settings": page,
  "/dashboard/load": page,

  "/fleetlock/v1/pre-reboot": fleetLock("client"),
  "/fleetlock/v1/steady-state": fleetLock("client"),
  "/v1/pre-reboot": fleetLock("fleetLock"),
  "/v1/steady-state": fleetLock("fleetLock"),
  "/-/healthy": get({ fleetLock: 200 }),

  // etcd's peer protocol. Raft's routes refuse a caller that does not name the cluster.
  "/raft": post({ peer: 412 }),
  "/raft/snapshot": post({ peer: 412 }),
  "/raft/stream/": get({ peer: 412 }, { rest: "message/1" }),
  "/raft/probing": get({ peer: 200 }),
  "/members": get({ peer: 200 }),
  "/members/hashkv": get({ peer: 200 }, { body: "{}", headers: { "content-length": "2" } }),
  // There is no such learner.
  "/members/promote/": post({ peer: 400 }, { rest: "1", forRoot: 404 }),
  // There is no such lease.
  "/leases": post({ peer: 404 }),
  "/leases/internal": post({ peer: 404 }),
  "/downgrade/enabled": get({ peer: 200 }),
};
